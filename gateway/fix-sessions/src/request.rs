//! Order requests: their form is checked here, and the gateway checks their values.

use std::borrow::Cow;

use accounts::Accounts;
use fix::{Message, Reject, RejectReason, Version, msg_type, tag};
use marketdata::Market;
use protocol::command::{CustomerAccount, OrderDetails, account_permission};
use protocol::fix_session::FixSessionAction;
use protocol::number::decimal as decimal_text;
use protocol::{
    AccountId, InstrumentId, OrderKind, Price, Quantity, SECOND_NS, ShortSale, Side, TimeInForce,
};

use crate::fix_4_2::{LIMIT_ON_CLOSE, MARKET_ON_CLOSE};
use crate::market_status::StatusRequest;
use crate::message::{ECHO_LENGTH_MAX, Outgoing, check_length};
use crate::modification::Modification;
use crate::rejection::Rejection;
use crate::reports::PARTICIPATE_DONT_INITIATE;
use crate::unsupported_fields;

/// A new order, a change or a mass cancel that is resent later than this is rejected: the market has moved on.
const RESENT_AGE_S_MAX: u64 = 60;

/// The tags that requests are read from. None is in a repeating group of these messages.
const READ_TAGS: [u32; 17] = [
    tag::ACCOUNT,
    tag::CL_ORD_ID,
    tag::EXEC_INST,
    tag::ORDER_ID,
    tag::ORDER_QTY,
    tag::ORD_TYPE,
    tag::ORIG_CL_ORD_ID,
    tag::PRICE,
    tag::SIDE,
    tag::SYMBOL,
    tag::TIME_IN_FORCE,
    tag::STOP_PX,
    tag::MAX_FLOOR,
    tag::CASH_ORDER_QTY,
    tag::MASS_CANCEL_REQUEST_TYPE,
    tag::MASS_STATUS_REQ_TYPE,
    tag::EXPIRE_DATE,
];

/// The values of ExecInst (18) that allow or ask for what happens to every order: not held, held, OK to cross, do not
/// increase, do not reduce, reinstate after a failure, reinstate after a halt, display, trade along, and strict limit.
const USUAL_INSTRUCTIONS: &[u8] = b"15BEFHJUXb";
const ALL_OR_NONE: u8 = b'G';

/// A price or a quantity, in the form that REST reads.
pub type Decimal<'a> = Cow<'a, str>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewOrder<'a> {
    pub client_order_id: &'a str,
    pub symbol: &'a str,
    pub side: Side,
    pub kind: OrderKind,
    /// `None` if the order gets the only one that Binance has for its kind.
    pub time_in_force: Option<TimeInForce>,
    pub details: Option<OrderDetails>,
    pub quantity: Option<Decimal<'a>>,
    pub quote_quantity: Option<Decimal<'a>>,
    pub price: Option<Decimal<'a>>,
    pub stop_price: Option<Decimal<'a>>,
    pub iceberg: Option<Decimal<'a>>,
}

impl NewOrder<'_> {
    /// Takes "fill or kill" from a market order, because the checks of Binance's API do not allow it. Returns whether
    /// the order had it, and its command must get it back.
    pub fn take_market_fill_or_kill(&mut self) -> Result<bool, Rejection> {
        if self.kind != OrderKind::Market || self.time_in_force != Some(TimeInForce::Fok) {
            return Ok(false);
        }
        if self.quote_quantity.is_some() {
            return Err(Rejection::unsupported(
                "Fill or kill needs OrderQty (38), and no CashOrderQty (152).",
            ));
        }
        self.time_in_force = None;
        Ok(true)
    }
}

/// The ids of a request that cancels or changes an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OrderIds<'a> {
    /// That of the request.
    pub client_order_id: &'a str,
    pub symbol: &'a str,
    pub order: OrderReference<'a>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderReference<'a> {
    /// OrderID, and OrigClOrdID if it was sent too. The client may not have seen the order's newest ClOrdID, or a
    /// placeholder may be there, so the OrderID decides.
    Id(u64, Option<&'a [u8]>),
    /// OrigClOrdID.
    Name(&'a str),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrderChange<'a> {
    pub ids: OrderIds<'a>,
    pub quantity: Option<Decimal<'a>>,
    pub price: Option<Decimal<'a>>,
    pub repeated: Modification,
    /// It lacks the quantity or the price, as only a request of FIX 4.2 may. See [`OrderChange::complete`].
    pub is_incomplete: bool,
}

impl OrderChange<'_> {
    /// Gives an incomplete request the quantity and the price that its order has.
    pub fn complete(&mut self, order: Option<&accounts::Order>) -> Result<(), Rejection> {
        if self.is_incomplete {
            let order = order.ok_or_else(Rejection::unknown_order)?;
            self.quantity.get_or_insert_with(|| decimal_text(order.quantity).into());
            if order.kind.is_limit() {
                self.price.get_or_insert_with(|| decimal_text(order.price).into());
            }
        }
        Ok(())
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RequestKind<'a> {
    New(NewOrder<'a>),
    Cancel(OrderIds<'a>),
    Modify(OrderChange<'a>),
    /// The symbol, or `None` for all symbols; and the side to which the request is limited.
    MassCancel(Option<&'a str>, Option<Side>),
    /// A request that the store responds to.
    Status(Outgoing),
    MarketStatus(StatusRequest),
    /// A well-formed request that is not executed.
    Rejected(Rejection),
}

impl RequestKind<'_> {
    /// Fits an order to what its instrument and its account offer. Call it before the request is run.
    /// `closes` tells whether an instrument's calendar closes.
    #[inline]
    pub fn adapt(
        &mut self,
        message: &Message<'_>,
        market: &Market,
        accounts: &Accounts,
        account: AccountId,
        closes: impl Fn(InstrumentId) -> bool,
    ) {
        let may_sell_short = || {
            accounts.account(account).is_some_and(|own| own.may(account_permission::SHORT_SALES))
        };
        if matches!(self, RequestKind::New(_) | RequestKind::Modify(_))
            && let Err(rejection) = unsupported_fields::check_for_symbol(message, market)
                .and_then(|()| unsupported_fields::check_locate(message, market, may_sell_short))
        {
            *self = RequestKind::Rejected(rejection);
        }
        let symbol = match self {
            RequestKind::New(NewOrder {
                time_in_force: None | Some(TimeInForce::Gtc),
                details: None,
                ..
            }) => return,
            RequestKind::New(order) => order.symbol,
            RequestKind::Modify(change) => change.ids.symbol,
            _ => return,
        };
        // The order's checks reject an unknown symbol.
        let Some(instrument) = market.by_symbol(symbol).filter(|listed| listed.day.is_none())
        else {
            return;
        };
        if self.ends_with_day() && closes(instrument.id) {
            let text = "TimeInForce (59) must be 1, 3 or 4, because the symbol's calendar lacks trading_days = true, \
                        which needs the status CLOSED. No value means 0.";
            *self = RequestKind::Rejected(Rejection::unsupported(text));
            return;
        }
        self.replace_day_with_gtc();
        let RequestKind::New(order) = self else { return };
        if order.time_in_force.is_some_and(TimeInForce::needs_trading_days) {
            let text =
                "TimeInForce (59) must be 0, 1, 3 or 4, because the symbol has no trading days.";
            *self = RequestKind::Rejected(Rejection::unsupported(text));
        }
    }

    /// Whether the order would wait, at most until a day or an auction ends.
    fn ends_with_day(&self) -> bool {
        let (kind, time_in_force) = match self {
            RequestKind::New(order) => (order.kind, order.time_in_force),
            RequestKind::Modify(change) => (change.repeated.kind, change.repeated.time_in_force),
            _ => return false,
        };
        let is_immediate = kind == OrderKind::Market && time_in_force == Some(TimeInForce::Day);
        !is_immediate && time_in_force.is_some_and(TimeInForce::needs_trading_days)
    }

    /// On a symbol that never closes, the day never ends.
    #[inline]
    pub fn replace_day_with_gtc(&mut self) {
        match self {
            RequestKind::New(order)
                if matches!(order.time_in_force, Some(TimeInForce::Day | TimeInForce::Ioc)) =>
            {
                order.time_in_force = order
                    .time_in_force
                    .and_then(|stated| stated_time_in_force(order.kind, stated.for_binance()));
            }
            RequestKind::Modify(change)
                if change.repeated.time_in_force == Some(TimeInForce::Day) =>
            {
                change.repeated.time_in_force = Some(TimeInForce::Gtc);
            }
            _ => {}
        }
    }
}

/// The reason why a request cannot be read.
enum Invalid {
    Form(Reject),
    Value(Rejection),
}

impl From<Reject> for Invalid {
    fn from(reject: Reject) -> Invalid {
        Invalid::Form(reject)
    }
}

impl From<Rejection> for Invalid {
    fn from(rejection: Rejection) -> Invalid {
        Invalid::Value(rejection)
    }
}

fn unsupported<T>(text: impl Into<String>) -> Result<T, Invalid> {
    Err(Invalid::Value(Rejection::unsupported(text)))
}

impl<'a> RequestKind<'a> {
    /// Parses an application message. Returns `None` if its type is not an order request.
    pub fn parse(message: &Message<'a>) -> Result<Option<RequestKind<'a>>, Reject> {
        let has_mass_requests = || Version::of(message) != Version::Fix42;
        let parse = match message.msg_type() {
            msg_type::NEW_ORDER_SINGLE => new_order,
            msg_type::ORDER_CANCEL_REQUEST => cancel,
            msg_type::ORDER_CANCEL_REPLACE_REQUEST => modify,
            msg_type::ORDER_MASS_CANCEL_REQUEST if has_mass_requests() => mass_cancel,
            msg_type::ORDER_STATUS_REQUEST => order_status,
            msg_type::ORDER_MASS_STATUS_REQUEST if has_mass_requests() => mass_status,
            msg_type::SECURITY_STATUS_REQUEST | msg_type::TRADING_SESSION_STATUS_REQUEST => {
                market_status
            }
            _ => return Ok(None),
        };
        check_repeats(message)?;
        let kind = match parse(message) {
            Ok(kind) => kind,
            Err(Invalid::Value(rejection)) => RequestKind::Rejected(rejection),
            Err(Invalid::Form(reject)) => return Err(reject),
        };
        // A response may repeat these fields.
        for tag in [tag::CL_ORD_ID, tag::ORIG_CL_ORD_ID, tag::SYMBOL] {
            message.text(tag)?;
        }
        if !matches!(kind, RequestKind::New(_)) {
            decimal(message, tag::ORDER_QTY)?;
        }
        Ok(Some(kind))
    }
}

fn check_repeats(message: &Message<'_>) -> Result<(), Reject> {
    if !message.may_repeat_tags() {
        return Ok(());
    }
    let mut seen = 0u32;
    for field in &message.fields {
        let Some(index) = READ_TAGS.iter().position(|it| *it == field.tag) else { continue };
        if seen & 1 << index != 0 {
            let text = format!("Tag {} appears more than once.", field.tag);
            return Err(Reject::new(field.tag, RejectReason::TagAppearsMoreThanOnce, text));
        }
        seen |= 1 << index;
    }
    Ok(())
}

/// Reads a field of one character. `defined` has the values that FIX 4.4 defines.
fn code(message: &Message<'_>, tag: u32, defined: &str) -> Result<Option<u8>, Reject> {
    match message.get(tag) {
        None => Ok(None),
        Some([code]) if defined.as_bytes().contains(code) => Ok(Some(*code)),
        Some(_) => Err(Reject::value(tag, "a value that FIX defines for it")),
    }
}

fn required_code(message: &Message<'_>, tag: u32, defined: &str) -> Result<u8, Reject> {
    code(message, tag, defined)?.ok_or_else(|| Reject::missing(tag))
}

const SIDES: &str = "123456789ABCDEFG";

/// Reads a FIX float, which may begin or end with its point, in the form that REST reads.
#[inline]
pub(crate) fn decimal<'a>(message: &Message<'a>, tag: u32) -> Result<Option<Decimal<'a>>, Reject> {
    let Some(text) = message.text(tag)? else { return Ok(None) };
    float(text).map(Some).ok_or_else(|| Reject::format(tag, "a decimal number"))
}

fn float(text: &str) -> Option<Decimal<'_>> {
    let unsigned = text.as_bytes().strip_prefix(b"-").unwrap_or(text.as_bytes());
    let mut has_point = false;
    for byte in unsigned {
        match byte {
            b'0'..=b'9' => {}
            b'.' if !has_point => has_point = true,
            _ => return None,
        }
    }
    if unsigned.len() == usize::from(has_point) {
        return None;
    }
    if text.starts_with('.') {
        return Some(format!("0{text}").into());
    }
    Some(text.strip_suffix('.').unwrap_or(text).into())
}

/// Like [`decimal`], for a field that some engines send as 0 when they mean none.
fn nonzero<'a>(message: &Message<'a>, tag: u32) -> Result<Option<Decimal<'a>>, Reject> {
    Ok(decimal(message, tag)?.filter(|it| it.bytes().any(|it| !matches!(it, b'0' | b'.'))))
}

/// Reads OrderID. Engines send a placeholder such as `NONE` for an order that is not acknowledged yet.
pub(crate) fn order_id(message: &Message<'_>) -> Option<u64> {
    message.number(tag::ORDER_ID).ok().flatten().filter(|it| *it > 0)
}

fn side(code: u8) -> Result<Side, Invalid> {
    match code {
        b'1' => Ok(Side::Buy),
        b'2' | b'5' | b'6' => Ok(Side::Sell),
        _ => unsupported("Side (54) must be 1, 2, 5 or 6."),
    }
}

/// Reads Account (1). The result is empty if reports cannot repeat it.
#[inline]
pub(crate) fn customer_account(message: &Message<'_>) -> CustomerAccount {
    let Ok(Some(name)) = message.text(tag::ACCOUNT) else { return CustomerAccount::EMPTY };
    CustomerAccount::new(name).ok().filter(accounts::ids::is_customer_account).unwrap_or_default()
}

/// Returns `None` for an order without details.
#[inline]
fn details(
    message: &Message<'_>,
    time_in_force: TimeInForce,
) -> Result<Option<OrderDetails>, Invalid> {
    let short_sale = match message.get(tag::SIDE) {
        Some(b"5") => ShortSale::Short,
        Some(b"6") => ShortSale::Exempt,
        _ => ShortSale::None,
    };
    let date = message.text(tag::EXPIRE_DATE)?.filter(|text| *text != "0");
    if date.is_some() != (time_in_force == TimeInForce::Gtd) {
        return unsupported("ExpireDate (432) and TimeInForce (59) 6 need each other.");
    }
    let expire_date = match date {
        Some(text) => parse_date(text)
            .ok_or_else(|| Reject::format(tag::EXPIRE_DATE, "a date such as 20271224"))?,
        None => 0,
    };
    let customer_account = customer_account(message);
    if customer_account.is_empty() && message.get(tag::ACCOUNT).is_some() {
        return unsupported("Account (1) must have at most 48 bytes, and no control characters.");
    }
    let has_any = expire_date != 0 || short_sale != ShortSale::None || !customer_account.is_empty();
    Ok(has_any.then_some(OrderDetails { expire_date, short_sale, customer_account }))
}

/// Parses `20271224` as days since 1970.
fn parse_date(text: &str) -> Option<u32> {
    let digits: u64 = text.parse().ok().filter(|_| text.len() == 8)?;
    protocol::date::days((digits / 10_000, digits / 100 % 100, digits % 100))?.try_into().ok()
}

/// The side, type and time in force of a new order or a change.
fn order_terms(message: &Message<'_>) -> Result<(Side, OrderKind, TimeInForce), Invalid> {
    let side = required_code(message, tag::SIDE, SIDES)?;
    let kind = required_code(message, tag::ORD_TYPE, "123456789ABCDEFGHIJKLMP")?;
    let time_in_force = code(message, tag::TIME_IN_FORCE, "01234567")?;
    let side = self::side(side)?;
    let (kind, time_in_force) = match (kind, time_in_force) {
        (MARKET_ON_CLOSE | LIMIT_ON_CLOSE, stated) if Version::of(message) == Version::Fix42 => {
            if !matches!(stated, None | Some(b'0' | b'7')) {
                return unsupported(
                    "An order for the close must have TimeInForce (59) 0, or none.",
                );
            }
            (if kind == MARKET_ON_CLOSE { b'1' } else { b'2' }, Some(b'7'))
        }
        stated => stated,
    };
    let time_in_force = match time_in_force {
        None | Some(b'0') => TimeInForce::Day,
        Some(b'1') => TimeInForce::Gtc,
        Some(b'2') => TimeInForce::AtOpening,
        Some(b'3') => TimeInForce::Ioc,
        Some(b'4') => TimeInForce::Fok,
        Some(b'6') => TimeInForce::Gtd,
        Some(b'7') => TimeInForce::AtClose,
        Some(_) => return unsupported("TimeInForce (59) 5 is not supported."),
    };
    let kind = match kind {
        b'1' => OrderKind::Market,
        b'2' => OrderKind::Limit,
        b'3' => OrderKind::StopLoss,
        b'4' => OrderKind::StopLossLimit,
        b'J' if nonzero(message, tag::PRICE)?.is_none() => OrderKind::TakeProfit,
        b'J' => OrderKind::TakeProfitLimit,
        _ if Version::of(message) == Version::Fix42 => {
            return unsupported("OrdType (40) must be 1, 2, 3, 4, 5 or B.");
        }
        _ => return unsupported("OrdType (40) must be 1, 2, 3, 4 or J."),
    };
    let kind = match message.get(tag::EXEC_INST) {
        Some(instructions) => with_instructions(kind, time_in_force, instructions)?,
        None => kind,
    };
    if time_in_force == TimeInForce::Fok && !kind.is_limit() && kind != OrderKind::Market {
        return unsupported("Fill or kill needs a limit price.");
    }
    unsupported_fields::check_order(message)?;
    check_age(message)?;
    Ok((side, kind, time_in_force))
}

/// Applies ExecInst (18), whose values are separated by spaces.
fn with_instructions(
    mut kind: OrderKind,
    time_in_force: TimeInForce,
    instructions: &[u8],
) -> Result<OrderKind, Invalid> {
    let may_be_maker_only = kind == OrderKind::Limit && time_in_force.may_rest();
    for instruction in instructions.split(|byte| *byte == b' ') {
        match instruction {
            [PARTICIPATE_DONT_INITIATE] if may_be_maker_only => kind = OrderKind::LimitMaker,
            [ALL_OR_NONE] if time_in_force == TimeInForce::Fok => {}
            [code] if USUAL_INSTRUCTIONS.contains(code) => {}
            [] => {}
            _ => {
                return unsupported(
                    "The only ExecInst (18) that may change an order is 6, on a limit order that may rest.",
                );
            }
        }
    }
    Ok(kind)
}

fn check_age(message: &Message<'_>) -> Result<(), Invalid> {
    let Some(first_sent) = message.time(tag::ORIG_SENDING_TIME)? else { return Ok(()) };
    let sent = message.time(tag::SENDING_TIME)?.unwrap_or(first_sent);
    match sent.0.saturating_sub(first_sent.0) > RESENT_AGE_S_MAX * SECOND_NS {
        true => Err(Invalid::Value(Rejection::stale(RESENT_AGE_S_MAX))),
        false => Ok(()),
    }
}

/// Returns the time in force that an order of this kind states.
pub(crate) fn stated_time_in_force(
    kind: OrderKind,
    time_in_force: TimeInForce,
) -> Option<TimeInForce> {
    (kind.is_limit() && kind != OrderKind::LimitMaker).then_some(time_in_force)
}

/// Some engines send the last price with a market order. It is no limit.
fn limit_price(kind: OrderKind, price: Option<Decimal<'_>>) -> Option<Decimal<'_>> {
    price.filter(|_| kind != OrderKind::Market)
}

fn order_ids<'a>(message: &Message<'a>) -> Result<OrderIds<'a>, Reject> {
    let client_order_id = message.required(tag::CL_ORD_ID)?;
    let symbol = message.required(tag::SYMBOL)?;
    let order = match order_id(message) {
        Some(id) => OrderReference::Id(id, message.get(tag::ORIG_CL_ORD_ID)),
        None => OrderReference::Name(message.required(tag::ORIG_CL_ORD_ID)?),
    };
    Ok(OrderIds { client_order_id, symbol, order })
}

fn new_order<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    let client_order_id = message.required(tag::CL_ORD_ID)?;
    let symbol = message.required(tag::SYMBOL)?;
    let quantity = decimal(message, tag::ORDER_QTY)?;
    let quote_quantity = nonzero(message, tag::CASH_ORDER_QTY)?;
    if quantity.is_none() && quote_quantity.is_none() {
        return Err(Reject::missing(tag::ORDER_QTY).into());
    }
    let price = nonzero(message, tag::PRICE)?;
    let stop_price = nonzero(message, tag::STOP_PX)?;
    let iceberg = nonzero(message, tag::MAX_FLOOR)?;
    let (side, kind, time_in_force) = order_terms(message)?;
    Ok(RequestKind::New(NewOrder {
        client_order_id,
        symbol,
        side,
        kind,
        time_in_force: match time_in_force {
            TimeInForce::Gtc => stated_time_in_force(kind, time_in_force),
            // A triggered stop order is immediate anyway. Until then it waits, as any order does by default.
            TimeInForce::Ioc if kind.is_contingent() && !kind.is_limit() => Some(TimeInForce::Day),
            _ => Some(time_in_force),
        },
        details: details(message, time_in_force)?,
        quantity,
        quote_quantity,
        price: limit_price(kind, price),
        stop_price,
        iceberg,
    }))
}

fn cancel<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    let ids = order_ids(message)?;
    unsupported_fields::check_instrument(message)?;
    Ok(RequestKind::Cancel(ids))
}

fn modify<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    let ids = order_ids(message)?;
    let quantity = decimal(message, tag::ORDER_QTY)?;
    let is_fix_4_2 = || Version::of(message) == Version::Fix42;
    if quantity.is_none() && !is_fix_4_2() {
        return Err(Reject::missing(tag::ORDER_QTY).into());
    }
    let price = nonzero(message, tag::PRICE)?;
    // A value that cannot be parsed differs from every order's.
    let stop_price = nonzero(message, tag::STOP_PX)?;
    let stop_price = stop_price.map(|it| Price::parse(&it).unwrap_or(Price(u64::MAX)));
    let iceberg = nonzero(message, tag::MAX_FLOOR)?;
    let iceberg = iceberg.map(|it| Quantity::parse(&it).unwrap_or(Quantity(u64::MAX)));
    let (side, kind, time_in_force) = order_terms(message)?;
    if nonzero(message, tag::CASH_ORDER_QTY)?.is_some() {
        return unsupported("CashOrderQty (152) cannot change an order. Send OrderQty (38) alone.");
    }
    let price = limit_price(kind, price);
    let details = details(message, time_in_force)?.unwrap_or(OrderDetails::NONE);
    let time_in_force = Some(time_in_force).filter(|time_in_force| {
        *time_in_force == TimeInForce::AtClose || message.get(tag::TIME_IN_FORCE).is_some()
    });
    let is_incomplete = (quantity.is_none() || kind.is_limit() && price.is_none()) && is_fix_4_2();
    let repeated = Modification { side, kind, time_in_force, details, stop_price, iceberg };
    Ok(RequestKind::Modify(OrderChange { ids, quantity, price, repeated, is_incomplete }))
}

/// MassCancelRequestType (530) and MassStatusReqType (585).
pub(crate) const FOR_SYMBOL: u8 = b'1';
pub(crate) const FOR_ALL: u8 = b'7';

/// Reads the scope of a mass request: one symbol, or `None` for all.
fn scope<'a>(message: &Message<'a>, tag: u32, defined: &str) -> Result<Option<&'a str>, Invalid> {
    match required_code(message, tag, defined)? {
        FOR_SYMBOL => Ok(Some(message.required(tag::SYMBOL)?)),
        FOR_ALL => Ok(None),
        _ => unsupported(format!("Tag {tag} must be 1 (one symbol) or 7 (all orders).")),
    }
}

fn mass_cancel<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    message.required(tag::CL_ORD_ID)?;
    let symbol = scope(message, tag::MASS_CANCEL_REQUEST_TYPE, "1234567")?;
    let side = match code(message, tag::SIDE, SIDES)? {
        Some(b'3'..) => return unsupported("Side (54) must be 1 or 2."),
        code => code.map(side).transpose()?,
    };
    unsupported_fields::check_instrument(message)?;
    check_age(message)?;
    Ok(RequestKind::MassCancel(symbol, side))
}

/// Copies these fields of a status request, for the store.
fn status<'a>(
    action: FixSessionAction,
    message: &Message<'a>,
    tags: &[u32],
) -> Result<RequestKind<'a>, Invalid> {
    code(message, tag::SIDE, SIDES)?;
    let mut request = Outgoing { action, ..Outgoing::new("", |_| {}) };
    for tag in tags {
        let value = check_length(*tag, message.text(*tag)?.unwrap_or(""), ECHO_LENGTH_MAX)?;
        fix::Fields(&mut request.body).text(*tag, value);
    }
    Ok(RequestKind::Status(request))
}

fn order_status<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    message.required(tag::SYMBOL)?;
    if order_id(message).is_none() {
        message.required(tag::CL_ORD_ID)?;
    }
    let tags = [tag::CL_ORD_ID, tag::ORDER_ID, tag::SYMBOL, tag::SIDE, tag::ORD_STATUS_REQ_ID];
    status(FixSessionAction::OrderStatus, message, &tags)
}

fn mass_status<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    message.required(tag::MASS_STATUS_REQ_ID)?;
    let tags: &[u32] = match scope(message, tag::MASS_STATUS_REQ_TYPE, "12345678")? {
        Some(_) => &[tag::MASS_STATUS_REQ_ID, tag::SIDE, tag::SYMBOL],
        None => &[tag::MASS_STATUS_REQ_ID, tag::SIDE],
    };
    status(FixSessionAction::MassStatus, message, tags)
}

fn market_status<'a>(message: &Message<'a>) -> Result<RequestKind<'a>, Invalid> {
    Ok(RequestKind::MarketStatus(StatusRequest::parse(message)?))
}
