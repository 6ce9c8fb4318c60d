//! The fields of FIX that name another instrument, currency, quantity or price than the order has, or a way of trading
//! that the exchange does not offer. Ignoring one would execute another order than the client meant, so the request is
//! rejected.
//!
//! All other fields are harmless. The exchange has one trading session and settles nothing, so that includes sessions,
//! settlement dates and margin.

use fix::{Message, tag};
use marketdata::{Instrument, Market};
use protocol::{Quantity, SECOND_NS, Stamp};

use crate::rejection::Rejection;
use crate::session::SENDING_TIME_TOLERANCE_S;

const SECURITY_ID: u32 = 48;
const EFFECTIVE_TIME: u32 = 168;
const SETTL_TYPE: u32 = 63;
const ALLOC_ACCOUNT: u32 = 79;
const ALLOC_QTY: u32 = 80;
const MIN_QTY: u32 = 110;
const LOCATE_REQD: u32 = 114;
const SETTL_CURRENCY: u32 = 120;
const SECURITY_TYPE: u32 = 167;
const ALLOC_SETTL_CURRENCY: u32 = 736;

/// The values of SecurityType in FIX for derivatives, preferred stocks, financing and debt.
const OTHER_SECURITY_TYPES: &str = "OPT FUT OOF OOP OOC CDS IRS FXFWD FXNDF FXSWAP WAR MLEG FORWARD PS REPO RP RVRP BUYSELL SECLOAN SL SECPLEDGE \
    EUSUPRA FAC FADN PEF SUPRA CORP CPP CB DUAL EUCORP XLINKD STRUCT YANK BRADY EUSOV GOVT TBOND TINT TIPS \
    TCAL TPRN UST USTB TNOTE TBILL TERM RVLV RVLVTRM BRIDGE LOFC SWING DINP DEFLTED WITHDRN REPLACD MATURED \
    AMENDED RETIRED BA BN BOX CD CL CP DN EUCD EUCP LQN MTN ONITE PN PZFJ STN TD XCN YCD ABS CMBS CMO IET MBS \
    MIO MPO MPP MPT PFAND TBA FHA FHL FN GN MUNI AN COFO COFP GO MT RAN REV SPCLA SPCLO SPCLT TAN TAXA TECP \
    TRAN VRDN ZOO";

/// Returns the name of a field if this value makes the instrument another one than the symbol alone.
fn of_instrument(message: &Message<'_>, tag: u32, value: &[u8]) -> Option<&'static str> {
    let is_among = |codes: &str| codes.split(' ').any(|code| code.as_bytes() == value);
    Some(match tag {
        // When and if issued.
        SETTL_TYPE if value == b"7" => "SettlType",
        65 => "SymbolSfx",
        SECURITY_TYPE if value != b"CS" && is_among(OTHER_SECURITY_TYPES) => "SecurityType",
        200 => "MaturityMonthYear",
        201 if message.get(SECURITY_TYPE) != Some(b"CS") => "PutOrCall",
        202 => "StrikePrice",
        205 => "MaturityDay",
        223 => "CouponRate",
        228 if !is_one(value) => "Factor",
        231 if !is_one(value) => "ContractMultiplier",
        // The kinds of debt and financing.
        460 if is_among("1 3 6 8 9 10 11 13") => "Product",
        // The first letter is the category: debt, a future, an option or a right. EP is a preferred stock.
        461 if matches!(value, [b'D' | b'F' | b'O' | b'R', ..] | [b'E', b'P', ..]) => "CFICode",
        541 => "MaturityDate",
        555 => "NoLegs",
        // A contract for difference, or a swap.
        775 => "BookingType",
        _ => return None,
    })
}

/// The same for a field that changes when, how much, at what price or for whom an order trades.
fn of_order(message: &Message<'_>, tag: u32, value: &[u8]) -> Option<&'static str> {
    Some(match tag {
        ALLOC_ACCOUNT if !is_own_account(message, value) => "AllocAccount",
        ALLOC_QTY if !allocates_whole_order(message) => "AllocQty",
        126 => "ExpireTime",
        EFFECTIVE_TIME if !has_passed(message, tag) => "EffectiveTime",
        192 => "OrderQty2",
        193 => "SettlDate2",
        210 if !covers_order(message, value) => "MaxShow",
        211 => "PegOffsetValue",
        218 => "Spread",
        232 => "NoStipulations",
        236 => "Yield",
        388 => "DiscretionInst",
        389 => "DiscretionOffsetValue",
        // 2 is a price per unit.
        423 if value != b"2" => "PriceType",
        516 => "OrderPercent",
        640 => "Price2",
        847 => "TargetStrategy",
        849 => "ParticipationRate",
        854 => "QtyType",
        _ => return of_instrument(message, tag, value),
    })
}

/// Engines fill a field that they do not use with zeros or spaces.
fn is_unused(value: &[u8]) -> bool {
    value.iter().all(|byte| matches!(byte, b'0' | b'.' | b' '))
}

fn quantity(value: &[u8]) -> Option<Quantity> {
    let text = str::from_utf8(value).ok()?;
    Quantity::parse(text.strip_suffix('.').unwrap_or(text)).ok()
}

fn is_one(value: &[u8]) -> bool {
    quantity(value) == Some(Quantity(protocol::SCALE))
}

fn order_quantity(message: &Message<'_>) -> Option<Quantity> {
    quantity(message.get(tag::ORDER_QTY)?)
}

fn covers_order(message: &Message<'_>, value: &[u8]) -> bool {
    quantity(value).zip(order_quantity(message)).is_some_and(|(stated, whole)| stated >= whole)
}

/// Without Account (1), the first allocation names the order's account.
fn is_own_account(message: &Message<'_>, account: &[u8]) -> bool {
    message.get(tag::ACCOUNT).or_else(|| message.get(ALLOC_ACCOUNT)) == Some(account)
}

fn allocates_whole_order(message: &Message<'_>) -> bool {
    let mut parts = message.all(ALLOC_QTY);
    let sum = parts.try_fold(0u64, |sum, part| sum.checked_add(quantity(part)?.0));
    sum.is_some() && sum.map(Quantity) == order_quantity(message)
}

/// Whether the time in this field had come when the request was sent.
fn has_passed(message: &Message<'_>, tag: u32) -> bool {
    match (message.time(tag), message.time(tag::SENDING_TIME)) {
        (Ok(Some(time)), Ok(Some(sent))) => time <= sent,
        _ => false,
    }
}

/// In a recorded market, a time that has passed on the client's machine can still be to come. The time of sending means
/// "now" on either clock.
#[inline]
pub(crate) fn check_effective_time(message: &Message<'_>, now: Stamp) -> Result<(), Rejection> {
    let Ok(Some(effective)) = message.time(EFFECTIVE_TIME) else { return Ok(()) };
    let Ok(Some(sent)) = message.time(tag::SENDING_TIME) else { return Ok(()) };
    let is_just_sent = sent.0.abs_diff(effective.0) <= SENDING_TIME_TOLERANCE_S * SECOND_NS;
    if effective > now && !is_just_sent {
        return Err(not_supported("EffectiveTime", EFFECTIVE_TIME));
    }
    Ok(())
}

fn not_supported(name: &str, tag: u32) -> Rejection {
    Rejection::unsupported(format!("{name} ({tag}) is not supported."))
}

#[inline]
fn check(
    message: &Message<'_>,
    name_of: impl Fn(&Message<'_>, u32, &[u8]) -> Option<&'static str>,
) -> Result<(), Rejection> {
    // The tags of a usual order end with TransactTime, which saves a search.
    if !message.may_have_tags_from(SETTL_TYPE + 1) && message.get(SETTL_TYPE).is_none() {
        return Ok(());
    }
    for field in message.fields.iter().filter(|field| field.tag > tag::TRANSACT_TIME) {
        if let Some(name) = name_of(message, field.tag, field.value)
            && !is_unused(field.value)
        {
            return Err(not_supported(name, field.tag));
        }
    }
    Ok(())
}

/// For a request that cancels.
#[inline]
pub(crate) fn check_instrument(message: &Message<'_>) -> Result<(), Rejection> {
    check(message, of_instrument)
}

/// For a new order or a change.
#[inline]
pub(crate) fn check_order(message: &Message<'_>) -> Result<(), Rejection> {
    check(message, of_order)
}

/// Checks the fields of a new order or a change whose meaning depends on the symbol.
#[inline]
pub(crate) fn check_for_symbol(message: &Message<'_>, market: &Market) -> Result<(), Rejection> {
    for tag in [tag::CURRENCY, SECURITY_ID, MIN_QTY, SETTL_CURRENCY, ALLOC_SETTL_CURRENCY] {
        if message.get(tag).is_some() {
            check_values(message, tag, market)?;
        }
    }
    Ok(())
}

/// With LocateReqd Y, the broker is responsible for finding the shares of a short sale. The exchange does that only by
/// lending them. `may_sell_short` is called only for such an order.
#[inline]
pub(crate) fn check_locate(
    message: &Message<'_>,
    market: &Market,
    may_sell_short: impl FnOnce() -> bool,
) -> Result<(), Rejection> {
    if !matches!(message.get(tag::SIDE), Some(b"5" | b"6"))
        || message.get(LOCATE_REQD) != Some(b"Y")
    {
        return Ok(());
    }
    let symbol = message.text(tag::SYMBOL).ok().flatten().unwrap_or_default();
    // The order's checks reject an unknown symbol.
    let Some(instrument) = market.by_symbol(symbol) else { return Ok(()) };
    if !instrument.is_stock() {
        return Err(Rejection::unsupported(
            "LocateReqd (114) must be N, because only stocks are lent.",
        ));
    }
    if !may_sell_short() {
        return Err(Rejection::unsupported(
            "LocateReqd (114) Y needs an account with short_sales = true. Send N to sell the account's own shares.",
        ));
    }
    Ok(())
}

fn check_values(message: &Message<'_>, tag: u32, market: &Market) -> Result<(), Rejection> {
    let symbol = message.text(tag::SYMBOL).ok().flatten().unwrap_or_default();
    // The order's checks reject an unknown symbol.
    let Some(instrument) = market.by_symbol(symbol) else { return Ok(()) };
    for value in message.all(tag).filter(|value| !is_unused(value)) {
        match tag {
            SECURITY_ID => check_security_id(value, instrument, market)?,
            MIN_QTY => check_min_quantity(message, value, instrument)?,
            tag::CURRENCY => check_currency("Currency", tag, value, instrument)?,
            SETTL_CURRENCY => check_currency("SettlCurrency", tag, value, instrument)?,
            _ => check_currency("AllocSettlCurrency", tag, value, instrument)?,
        }
    }
    Ok(())
}

/// The exchange knows no ISIN or CUSIP, so only one of its own symbols can contradict Symbol (55).
fn check_security_id(id: &[u8], instrument: &Instrument, market: &Market) -> Result<(), Rejection> {
    let named = str::from_utf8(id).ok().and_then(|id| market.by_symbol(id));
    if named.is_some_and(|named| named.id != instrument.id) {
        return Err(Rejection::unsupported("SecurityID (48) and Symbol (55) must not differ."));
    }
    Ok(())
}

/// Every fill has at least one lot step, and a fill-or-kill order fills completely.
fn check_min_quantity(
    message: &Message<'_>,
    minimum: &[u8],
    instrument: &Instrument,
) -> Result<(), Rejection> {
    let guaranteed = match message.get(tag::TIME_IN_FORCE) {
        Some(b"4") => order_quantity(message).unwrap_or_default(),
        _ => instrument.definition.filters.lot_size.step,
    };
    if quantity(minimum).is_some_and(|minimum| minimum <= guaranteed) {
        return Ok(());
    }
    Err(not_supported("MinQty", MIN_QTY))
}

/// A currency must be an asset of the symbol. Currencies have three letters, so USD also stands for USDT.
fn check_currency(
    name: &str,
    tag: u32,
    currency: &[u8],
    instrument: &Instrument,
) -> Result<(), Rejection> {
    let currency = currency.to_ascii_uppercase();
    let quote = instrument.definition.quote;
    let assets = [instrument.definition.base, quote];
    if assets.iter().any(|asset| asset.as_bytes().starts_with(&currency)) {
        return Ok(());
    }
    Err(Rejection::unsupported(format!("{name} ({tag}) must be {quote}.")))
}
