//! The fields of one new order, and their translation to the parameters of REST.

use std::borrow::Cow;

use binance_api::params::Params;
use fix::{Field, RejectReason, tag};
use fix_sessions::time_in_force;
use protocol::{OrderKind, PegPrice, Side, StpMode, TimeInForce};

use super::reject::Reject;

/// Builds the optional fields of a new order, plus the extra ones of a specific message.
macro_rules! order_fields {
    ($($more:expr),* $(,)?) => {
        &[
            tag::ORDER_QTY,
            tag::PRICE,
            tag::TIME_IN_FORCE,
            tag::EXEC_INST,
            tag::SELF_TRADE_PREVENTION_MODE,
            tag::MAX_FLOOR,
            tag::CASH_ORDER_QTY,
            tag::QUOTE_NOTIONAL_LIMIT,
            tag::TARGET_STRATEGY,
            tag::STRATEGY_ID,
            tag::TRIGGER_TYPE,
            tag::TRIGGER_ACTION,
            tag::TRIGGER_PRICE,
            tag::TRIGGER_PRICE_TYPE,
            tag::TRIGGER_PRICE_DIRECTION,
            tag::TRIGGER_TRAILING_DELTA_BIPS,
            tag::PEG_OFFSET_VALUE,
            tag::PEG_PRICE_TYPE,
            tag::PEG_MOVE_TYPE,
            tag::PEG_OFFSET_TYPE,
            $($more,)*
        ]
    };
}
pub(super) use order_fields;

pub(super) const REQUIRED: &[u32] = &[tag::CL_ORD_ID, tag::ORD_TYPE, tag::SIDE, tag::SYMBOL];

/// The fields of an order whose layout and values have been checked.
#[derive(Debug, Clone, Copy)]
pub(super) struct NewOrder<'m, 'a> {
    pub(super) fields: &'m [Field<'a>],
    pub(super) side: Side,
    pub(super) kind: OrderKind,
}

impl<'m, 'a> NewOrder<'m, 'a> {
    /// Derives Binance's order type (fix-api.md, "Supported Order Types").
    pub(super) fn read(fields: &'m [Field<'a>]) -> Result<NewOrder<'m, 'a>, Reject> {
        let side = if value(fields, tag::SIDE) == Some("1") { Side::Buy } else { Side::Sell };
        let ord_type = value(fields, tag::ORD_TYPE).unwrap_or("");
        let has_trigger = fields.iter().any(|it| is_of_trigger(it.tag));
        let is_post_only = value(fields, tag::EXEC_INST).is_some();
        check_peg(fields, ord_type)?;
        let kind = match (ord_type, has_trigger) {
            ("1", false) => OrderKind::Market,
            ("2" | "P", false) if is_post_only => OrderKind::LimitMaker,
            ("2" | "P", false) => OrderKind::Limit,
            ("1" | "2", true) => {
                let name = if ord_type == "1" { "MARKET" } else { "LIMIT" };
                let advice = "use OrdType (40) 3 or 4, or remove the trigger fields";
                return Err(invalid_component("TriggeringInstruction", name, advice)
                    .at_value(tag::ORD_TYPE));
            }
            _ => match (is_stop_loss(fields, side)?, ord_type == "3") {
                (true, true) => OrderKind::StopLoss,
                (true, false) => OrderKind::StopLossLimit,
                (false, true) => OrderKind::TakeProfit,
                (false, false) => OrderKind::TakeProfitLimit,
            },
        };
        if is_post_only && kind != OrderKind::LimitMaker {
            return Err(
                Reject::new(-1014, "Unsupported order combination.").at_value(tag::EXEC_INST)
            );
        }
        Ok(NewOrder { fields, side, kind })
    }

    /// Adds the parameters of a single order.
    pub(super) fn add_to(&self, params: &mut Params<'a>) {
        params.add("side", self.side.as_str());
        params.add("type", self.kind.as_str());
        for (name, value) in self.fields.iter().filter_map(parameter) {
            params.add(name, value);
        }
    }

    /// Adds the parameters that each order of a list has for itself. Their names begin with `prefix`.
    pub(super) fn add_with_prefix(&self, prefix: &str, params: &mut Params<'a>) {
        params.add(prefixed(prefix, "type"), self.kind.as_str());
        for (name, value) in self.fields.iter().filter_map(parameter) {
            match name {
                "symbol" | "quantity" | "selfTradePreventionMode" => {}
                "newClientOrderId" => params.add(prefixed(prefix, "clientOrderId"), value),
                _ => params.add(prefixed(prefix, name), value),
            }
        }
    }
}

/// Returns the first value of a tag. It has been checked to be text.
pub(super) fn value<'a>(fields: &[Field<'a>], tag: u32) -> Option<&'a str> {
    str::from_utf8(fields.iter().find(|it| it.tag == tag)?.value).ok()
}

pub(super) fn prefixed(prefix: &str, name: &'static str) -> Cow<'static, str> {
    match name.split_at_checked(1).filter(|_| !prefix.is_empty()) {
        Some((first, rest)) => format!("{prefix}{}{rest}", first.to_ascii_uppercase()).into(),
        None => name.into(),
    }
}

/// Returns the name and the value that a field has in REST, if it has a parameter of its own there.
pub(super) fn parameter<'a>(field: &Field<'a>) -> Option<(&'static str, &'a str)> {
    let text = str::from_utf8(field.value).ok()?;
    let code = *field.value.first()?;
    Some(match field.tag {
        tag::SYMBOL => ("symbol", text),
        tag::CL_ORD_ID => ("newClientOrderId", text),
        tag::ORDER_QTY => ("quantity", text),
        tag::CASH_ORDER_QTY => ("quoteOrderQty", text),
        tag::QUOTE_NOTIONAL_LIMIT => ("quoteNotionalLimit", text),
        tag::PRICE => ("price", text),
        tag::TRIGGER_PRICE => ("stopPrice", text),
        tag::TRIGGER_TRAILING_DELTA_BIPS => ("trailingDelta", text),
        tag::MAX_FLOOR => ("icebergQty", text),
        tag::STRATEGY_ID => ("strategyId", text),
        tag::TARGET_STRATEGY => ("strategyType", text),
        tag::PEG_OFFSET_TYPE => ("pegOffsetType", "PRICE_LEVEL"),
        // It is a decimal in FIX, and a whole number in REST.
        tag::PEG_OFFSET_VALUE => {
            let whole = text.split_once('.').filter(|it| it.1.bytes().all(|it| it == b'0'));
            ("pegOffsetValue", whole.map_or(text, |it| it.0))
        }
        tag::TIME_IN_FORCE => (
            "timeInForce",
            TimeInForce::BINANCE.iter().find(|it| time_in_force(**it) == code)?.as_str(),
        ),
        tag::SELF_TRADE_PREVENTION_MODE => (
            "selfTradePreventionMode",
            StpMode::ALL.iter().find(|it| stp_mode(**it) == code)?.as_str(),
        ),
        tag::PEG_PRICE_TYPE => (
            "pegPriceType",
            PegPrice::ALL.iter().find(|it| peg_price(**it) == Some(code))?.as_str(),
        ),
        _ => return None,
    })
}

/// Returns the tag of the order field that has this name in REST, with or without a list's prefix.
pub(super) fn tag_of_parameter(name: &str) -> Option<u32> {
    // Longer names come before those that they end with.
    const TAGS: [(&str, u32); 13] = [
        ("stopprice", tag::TRIGGER_PRICE),
        ("price", tag::PRICE),
        ("quoteorderqty", tag::CASH_ORDER_QTY),
        ("quotenotionallimit", tag::QUOTE_NOTIONAL_LIMIT),
        ("icebergqty", tag::MAX_FLOOR),
        ("newqty", tag::ORDER_QTY),
        ("quantity", tag::ORDER_QTY),
        ("timeinforce", tag::TIME_IN_FORCE),
        ("trailingdelta", tag::TRIGGER_TRAILING_DELTA_BIPS),
        ("strategytype", tag::TARGET_STRATEGY),
        ("pegoffsettype", tag::PEG_OFFSET_TYPE),
        ("pegoffsetvalue", tag::PEG_OFFSET_VALUE),
        ("orderid", tag::ORDER_ID),
    ];
    let name = name.to_ascii_lowercase();
    TAGS.iter().find(|it| name.ends_with(it.0)).map(|it| it.1)
}

pub(super) const fn stp_mode(value: StpMode) -> u8 {
    match value {
        StpMode::None => b'1',
        StpMode::ExpireTaker => b'2',
        StpMode::ExpireMaker => b'3',
        StpMode::ExpireBoth => b'4',
        StpMode::Decrement => b'5',
        StpMode::Transfer => b'6',
    }
}

pub(super) const fn peg_price(value: PegPrice) -> Option<u8> {
    match value {
        PegPrice::None => None,
        PegPrice::Market => Some(b'4'),
        PegPrice::Primary => Some(b'5'),
    }
}

const fn is_of_trigger(tag: u32) -> bool {
    matches!(
        tag,
        tag::TRIGGER_TYPE
            | tag::TRIGGER_ACTION
            | tag::TRIGGER_PRICE
            | tag::TRIGGER_PRICE_TYPE
            | tag::TRIGGER_PRICE_DIRECTION
            | tag::TRIGGER_TRAILING_DELTA_BIPS
    )
}

/// Checks the trigger's fields. A stop loss triggers when the price moves against the order's owner.
fn is_stop_loss(fields: &[Field<'_>], side: Side) -> Result<bool, Reject> {
    require(fields, &[tag::TRIGGER_TYPE, tag::TRIGGER_ACTION, tag::TRIGGER_PRICE_TYPE])?;
    match value(fields, tag::TRIGGER_PRICE_DIRECTION) {
        Some(direction) => Ok((direction == "U") == (side == Side::Buy)),
        // A take profit that trails from the start has no direction.
        None if value(fields, tag::TRIGGER_PRICE).is_none() => Ok(false),
        None => Err(Reject::missing(tag::TRIGGER_PRICE_DIRECTION)),
    }
}

fn check_peg(fields: &[Field<'_>], ord_type: &str) -> Result<(), Reject> {
    let is_of_peg = |it: &Field<'_>| matches!(it.tag, tag::PEG_PRICE_TYPE | tag::PEG_MOVE_TYPE);
    match ord_type == "P" || fields.iter().any(is_of_peg) {
        true => require(fields, &[tag::PEG_PRICE_TYPE, tag::PEG_MOVE_TYPE]),
        false => Ok(()),
    }
}

fn require(fields: &[Field<'_>], tags: &[u32]) -> Result<(), Reject> {
    tags.iter()
        .find(|tag| value(fields, **tag).is_none())
        .map_or(Ok(()), |tag| Err(Reject::missing(*tag)))
}

pub(super) fn invalid_component(component: &str, order: &str, advice: &str) -> Reject {
    let text = format!(
        "Component '{component}' is incorrectly populated on '{order}' order. Recommendation: '{advice}'"
    );
    Reject { reason: RejectReason::ValueIsIncorrect, ..Reject::new(-1174, text) }
}
