//! The fields of FIX 4.4 that would change an order's meaning, and that the exchange does not offer. Ignoring one would
//! execute another order than the client meant, so the request is rejected. All other unknown fields are harmless.

use fix::{Message, tag};
use marketdata::Market;

use crate::market_status::SESSION_ID;
use crate::rejection::Rejection;

const CURRENCY: (u32, &str) = (15, "Currency");
const SETTL_CURRENCY: (u32, &str) = (120, "SettlCurrency");
/// The tags of a usual order end here, which saves a search.
const TRANSACT_TIME: u32 = 60;

/// Returns the name of a field if this value makes the instrument another one than the symbol alone.
fn of_instrument(tag: u32, value: &[u8]) -> Option<&'static str> {
    const DERIVATIVES: [&[u8]; 6] = [b"OPT", b"FUT", b"WAR", b"MLEG", b"FORWARD", b"PS"];
    Some(match tag {
        65 => "SymbolSfx",
        167 if DERIVATIVES.contains(&value) => "SecurityType",
        // The first letter is the category: an option, a future or a right.
        461 if matches!(value.first(), Some(b'O' | b'F' | b'R')) => "CFICode",
        200 if !is_number(value, 0) => "MaturityMonthYear",
        201 => "PutOrCall",
        202 if !is_number(value, 0) => "StrikePrice",
        231 if !is_number(value, 0) && !is_number(value, 1) => "ContractMultiplier",
        541 if !is_number(value, 0) => "MaturityDate",
        _ => return None,
    })
}

/// The same for a field that changes when, how much, at what price or for whom an order trades.
fn of_order(tag: u32, value: &[u8]) -> Option<&'static str> {
    // Engines send 0 for a field that they do not use. It also means regular settlement, and a quantity in units.
    if is_number(value, 0) {
        return None;
    }
    Some(match tag {
        63 => "SettlType",
        64 => "SettlDate",
        78 => "NoAllocs",
        110 => "MinQty",
        121 if value == b"Y" => "ForexReq",
        126 => "ExpireTime",
        168 => "EffectiveTime",
        192 => "OrderQty2",
        193 => "SettlDate2",
        210 => "MaxShow",
        211 => "PegOffsetValue",
        218 => "Spread",
        232 => "NoStipulations",
        236 => "Yield",
        336 if value != SESSION_ID.as_bytes() => "TradingSessionID",
        388 => "DiscretionInst",
        389 => "DiscretionOffsetValue",
        // 2 is a price per unit.
        423 if value != b"2" => "PriceType",
        516 => "OrderPercent",
        // 1 is cash.
        544 if value != b"1" => "CashMargin",
        625 => "TradingSessionSubID",
        640 => "Price2",
        847 => "TargetStrategy",
        849 => "ParticipationRate",
        854 => "QtyType",
        _ => return None,
    })
}

/// Whether the value is this digit, with or without decimal places.
fn is_number(value: &[u8], digit: u8) -> bool {
    let is_zero_fraction = |rest: &[u8]| match rest {
        [b'.', zeros @ ..] => zeros.iter().all(|byte| *byte == b'0'),
        _ => rest.is_empty(),
    };
    value.strip_prefix(&[b'0' + digit]).is_some_and(is_zero_fraction)
}

#[inline]
fn check(
    message: &Message<'_>,
    name_of: impl Fn(u32, &[u8]) -> Option<&'static str>,
) -> Result<(), Rejection> {
    for field in message.fields.iter().filter(|field| field.tag > TRANSACT_TIME) {
        if let Some(name) = name_of(field.tag, field.value) {
            return Err(Rejection::unsupported(format!(
                "{name} ({}) is not supported.",
                field.tag
            )));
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
    check(message, |tag, value| of_order(tag, value).or_else(|| of_instrument(tag, value)))
}

/// Checks that a stated currency is an asset of the symbol. Currencies have three letters, so USD also stands for USDT.
#[inline]
pub(crate) fn check_currency(message: &Message<'_>, market: &Market) -> Result<(), Rejection> {
    for field in &message.fields {
        let Some((tag, name)) =
            [CURRENCY, SETTL_CURRENCY].into_iter().find(|(tag, _)| *tag == field.tag)
        else {
            continue;
        };
        let symbol = message.text(tag::SYMBOL).ok().flatten().unwrap_or_default();
        // The order's checks reject an unknown symbol.
        let Some(instrument) = market.by_symbol(symbol) else { break };
        let [base, quote] = [instrument.definition.base, instrument.definition.quote];
        if ![base, quote].iter().any(|asset| asset.as_bytes().starts_with(field.value)) {
            return Err(Rejection::unsupported(format!("{name} ({tag}) must be {quote}.")));
        }
    }
    Ok(())
}
