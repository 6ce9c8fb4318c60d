//! NewOrderList (E): its repeating groups, and its translation to a list endpoint of REST (fix-api.md, "Supported
//! Order List Types").

use binance_api::params::Params;
use fix::{Field, RejectReason, tag};
use gateway_core::error::ApiError;
use methods::Method;
use protocol::command::LISTED_ORDERS_MAX;
use protocol::number::parse_decimal;
use protocol::{OrderKind, OrderListKind};

use super::field_values;
use super::layout::Layout;
use super::new_order::{
    NewOrder, REQUIRED, invalid_component, order_fields, parameter, prefixed, value,
};
use super::reject::Reject;

const LIST: Layout = Layout {
    required: &[tag::CL_LIST_ID, tag::CONTINGENCY_TYPE, tag::NO_ORDERS],
    optional: &[tag::OPO],
};
const ORDER: Layout =
    Layout { required: REQUIRED, optional: order_fields!(tag::NO_LIST_TRIGGERING_INSTRUCTIONS) };
const INSTRUCTION: Layout = Layout {
    required: &[tag::LIST_TRIGGER_TYPE, tag::LIST_TRIGGER_TRIGGER_INDEX, tag::LIST_TRIGGER_ACTION],
    optional: &[],
};

const ACTIVATED: u8 = b'1';
const PARTIALLY_FILLED: u8 = b'2';
const FILLED: u8 = b'3';
const RELEASE: u8 = b'1';
const CANCEL: u8 = b'2';

/// An entry of ListTriggeringInstructions: the action on an order, when the order at `index` changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Instruction {
    pub(super) index: u64,
    pub(super) trigger: u8,
    pub(super) action: u8,
}

/// Returns the instructions of the order at `position`. `other` is the type of the other order of its pair.
pub(super) fn instructions(
    list: OrderListKind,
    position: usize,
    other: Option<OrderKind>,
) -> Vec<Instruction> {
    let mut all = Vec::new();
    if list.has_working_order() && position > 0 {
        // Binance's table has CANCEL for a pending pair, although the fill releases it.
        all.push(Instruction {
            index: 0,
            trigger: FILLED,
            action: if list.has_pair() { CANCEL } else { RELEASE },
        });
    }
    if let Some((index, other)) = other_of_pair(list, position).zip(other) {
        let trigger = if other == OrderKind::LimitMaker { PARTIALLY_FILLED } else { ACTIVATED };
        all.push(Instruction { index: index as u64, trigger, action: CANCEL });
    }
    all
}

/// Returns the position of the order that forms a pair with the one at `position`.
pub(super) fn other_of_pair(list: OrderListKind, position: usize) -> Option<usize> {
    let first = usize::from(list.has_working_order());
    (list.has_pair() && position >= first).then(|| 2 * first + 1 - position)
}

/// Adds the parameters of a NewOrderList. Returns the method of its endpoint.
pub(super) fn translate<'a>(body: &[Field<'a>], params: &mut Params<'a>) -> Result<Method, Reject> {
    let is_of_order = |tag| ORDER.has(tag) || INSTRUCTION.has(tag);
    let (own, entries) = split_group(body, tag::NO_ORDERS, tag::CL_ORD_ID, is_of_order)?;
    LIST.check(&own)?;
    let entries = entries.into_iter().map(split_order).collect::<Result<Vec<_>, _>>()?;
    field_values::check(body)?;
    let kind = list_kind(&own, entries.len())?;
    let orders = entries.iter().map(|it| NewOrder::read(&it.0)).collect::<Result<Vec<_>, _>>()?;
    for (position, (order, (_, sent))) in orders.iter().zip(&entries).enumerate() {
        let other = other_of_pair(kind, position).and_then(|it| orders.get(it)).map(|it| it.kind);
        check_instructions(order, sent, &instructions(kind, position, other))?;
    }
    params.add("listClientOrderId", value(&own, tag::CL_LIST_ID).unwrap_or(""));
    add_orders(kind, &orders, params)?;
    Ok(match kind {
        OrderListKind::Oco => Method::PlaceOco,
        OrderListKind::Oto => Method::PlaceOto,
        OrderListKind::Otoco => Method::PlaceOtoco,
        OrderListKind::Opo => Method::PlaceOpo,
        OrderListKind::Opoco => Method::PlaceOpoco,
    })
}

/// Fields outside of a repeating group, and the entries of that group.
type Split<'m, 'a> = (Vec<Field<'a>>, Vec<&'m [Field<'a>]>);

/// Takes a repeating group out of `fields`. Each entry begins with the tag `first`.
fn split_group<'m, 'a>(
    fields: &'m [Field<'a>],
    count_tag: u32,
    first: u32,
    is_member: fn(u32) -> bool,
) -> Result<Split<'m, 'a>, Reject> {
    let Some(at) = fields.iter().position(|it| it.tag == count_tag) else {
        return Ok((fields.to_vec(), Vec::new()));
    };
    let (before, rest) = fields.split_at(at + 1);
    let (group, after) = rest.split_at(rest.iter().take_while(|it| is_member(it.tag)).count());
    let is_outside = before.iter().chain(after).any(|it| is_member(it.tag));
    if is_outside || group.first().is_some_and(|it| it.tag != first) {
        let text = format!("Repeating group '{count_tag}' fields out of order.");
        return Err(
            Reject::new(-1173, text).at(count_tag, RejectReason::RepeatingGroupFieldsOutOfOrder)
        );
    }
    let entries: Vec<_> = group.chunk_by(|_, next| next.tag != first).collect();
    if before.last().and_then(|it| fix::parse_number(it.value)) != Some(entries.len() as u64) {
        let text = format!("Incorrect NumInGroup count for repeating group '{count_tag}'.");
        return Err(Reject::new(-1188, text).at(count_tag, RejectReason::IncorrectNumInGroupCount));
    }
    Ok(([before, after].concat(), entries))
}

fn split_order<'m, 'a>(entry: &'m [Field<'a>]) -> Result<Split<'m, 'a>, Reject> {
    let count_tag = tag::NO_LIST_TRIGGERING_INSTRUCTIONS;
    let (own, instructions) =
        split_group(entry, count_tag, tag::LIST_TRIGGER_TYPE, |it| INSTRUCTION.has(it))?;
    ORDER.check(&own)?;
    instructions.iter().try_for_each(|it| INSTRUCTION.check(it))?;
    Ok((own, instructions))
}

fn list_kind(own: &[Field<'_>], orders: usize) -> Result<OrderListKind, Reject> {
    let is_oco = value(own, tag::CONTINGENCY_TYPE) == Some("1");
    match (is_oco, value(own, tag::OPO) == Some("Y"), orders) {
        (true, true, _) => Err(Reject::value(tag::CONTINGENCY_TYPE, "2 for an OPO")),
        (true, false, 2) => Ok(OrderListKind::Oco),
        (true, false, _) => Err(Reject::value(tag::NO_ORDERS, "2 for an OCO")),
        (false, false, 2) => Ok(OrderListKind::Oto),
        (false, true, 2) => Ok(OrderListKind::Opo),
        (false, false, LISTED_ORDERS_MAX) => Ok(OrderListKind::Otoco),
        (false, true, LISTED_ORDERS_MAX) => Ok(OrderListKind::Opoco),
        (false, _, _) => Err(Reject::value(tag::NO_ORDERS, "2 or 3")),
    }
}

fn check_instructions(
    order: &NewOrder<'_, '_>,
    sent: &[&[Field<'_>]],
    expected: &[Instruction],
) -> Result<(), Reject> {
    let read = |fields: &&[Field<'_>]| {
        let code = |tag| value(fields, tag).and_then(|it| it.bytes().next()).unwrap_or(0);
        let index = value(fields, tag::LIST_TRIGGER_TRIGGER_INDEX).and_then(|it| it.parse().ok());
        let (trigger, action) = (code(tag::LIST_TRIGGER_TYPE), code(tag::LIST_TRIGGER_ACTION));
        Instruction { index: index.unwrap_or(u64::MAX), trigger, action }
    };
    let mut sent: Vec<Instruction> = sent.iter().map(read).collect();
    sent.sort_unstable();
    let is_same = |(sent, expected): (&Instruction, &Instruction)| {
        sent == expected
            || expected.trigger == FILLED && *sent == Instruction { action: RELEASE, ..*expected }
    };
    if sent.len() == expected.len() && sent.iter().zip(expected).all(is_same) {
        return Ok(());
    }
    let mut advice = format!("send 25010={}", expected.len());
    for Instruction { index, trigger, action } in expected {
        advice +=
            &format!(" 25011={} 25012={index} 25013={}", char::from(*trigger), char::from(*action));
    }
    let reject = invalid_component("ListTriggeringInstruction", order.kind.as_str(), &advice);
    Err(reject.at_value(tag::NO_LIST_TRIGGERING_INSTRUCTIONS))
}

fn add_orders<'a>(
    kind: OrderListKind,
    orders: &[NewOrder<'_, 'a>],
    params: &mut Params<'a>,
) -> Result<(), Reject> {
    if orders.iter().any(|it| value(it.fields, tag::CASH_ORDER_QTY).is_some()) {
        return Err(
            Reject::from(ApiError::not_required("quoteOrderQty")).at_value(tag::CASH_ORDER_QTY)
        );
    }
    add_shared(orders, tag::SYMBOL, "", params)?;
    add_shared(orders, tag::SELF_TRADE_PREVENTION_MODE, "", params)?;
    let prefixes: &[&str] = match (kind.has_working_order(), kind.has_pair()) {
        (false, _) => &["below", "above"],
        (true, false) => &["working", "pending"],
        (true, true) => &["working", "pendingBelow", "pendingAbove"],
    };
    orders.iter().zip(prefixes).for_each(|(order, prefix)| order.add_with_prefix(prefix, params));
    let (working, others) = orders.split_at(usize::from(kind.has_working_order()));
    for (prefix, group) in
        [("working", working), (if working.is_empty() { "" } else { "pending" }, others)]
    {
        let Some(first) = group.first() else { continue };
        if group.iter().any(|it| it.side != first.side) {
            return Err(differs(tag::SIDE));
        }
        params.add(prefixed(prefix, "side"), first.side.as_str());
        if group.iter().any(|it| value(it.fields, tag::ORDER_QTY).is_none())
            && !(kind.pays() && prefix == "pending")
        {
            return Err(Reject::missing(tag::ORDER_QTY));
        }
        add_shared(group, tag::ORDER_QTY, prefix, params)?;
    }
    Ok(())
}

/// Adds a parameter that REST has once for several orders. Those that have the field must agree.
fn add_shared<'a>(
    orders: &[NewOrder<'_, 'a>],
    tag: u32,
    prefix: &str,
    params: &mut Params<'a>,
) -> Result<(), Reject> {
    let fields = orders.iter().filter_map(|order| order.fields.iter().find(|it| it.tag == tag));
    let mut values = fields.filter_map(parameter);
    let Some((name, first)) = values.next() else { return Ok(()) };
    let is_same = |other: &str| match tag {
        tag::ORDER_QTY => parse_decimal(other) == parse_decimal(first),
        _ => other == first,
    };
    if !values.all(|(_, other)| is_same(other)) {
        return Err(differs(tag));
    }
    params.add(prefixed(prefix, name), first);
    Ok(())
}

fn differs(tag: u32) -> Reject {
    Reject::value(tag, "the same in these orders of a list")
}
