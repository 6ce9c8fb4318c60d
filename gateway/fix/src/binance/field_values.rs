//! The formats of order entry fields, and the values of their enums.

use binance_api::params::CLIENT_ORDER_ID_RANGE;
use fix::{Field, tag};
use gateway_core::error::ApiError;

use super::layout::is_id;
use super::reject::Reject;

const ID_LENGTH_MAX: usize = 36;
/// As in the parameters of REST.
const DIGITS_MAX: usize = 20;

/// Checks each field's value. After that, a response can repeat it without violating Binance's dictionary.
pub(super) fn check(fields: &[Field<'_>]) -> Result<(), Reject> {
    fields.iter().try_for_each(|&Field { tag, value }| check_field(tag, value))
}

fn check_field(tag: u32, value: &[u8]) -> Result<(), Reject> {
    let format = |is_valid: bool, expected: &str| match is_valid {
        true => Ok(()),
        false => Err(fix::Reject::format(tag, expected).into()),
    };
    match tag {
        tag::CL_ORD_ID
        | tag::ORIG_CL_ORD_ID
        | tag::CL_LIST_ID
        | tag::ORIG_CL_LIST_ID
        | tag::CANCEL_CL_ORD_ID => match is_id(value, ID_LENGTH_MAX) {
            true => Ok(()),
            false => {
                let error = ApiError::illegal(&tag.to_string(), CLIENT_ORDER_ID_RANGE);
                Err(Reject::from(error).at_value(tag))
            }
        },
        tag::ORDER_QTY
        | tag::PRICE
        | tag::MAX_FLOOR
        | tag::CASH_ORDER_QTY
        | tag::QUOTE_NOTIONAL_LIMIT
        | tag::TRIGGER_PRICE
        | tag::PEG_OFFSET_VALUE => format(is_decimal(value), "a decimal number without a sign"),
        tag::ORDER_ID
        | tag::LIST_ID
        | tag::TARGET_STRATEGY
        | tag::TRIGGER_TRAILING_DELTA_BIPS
        | tag::LIST_TRIGGER_TRIGGER_INDEX => {
            format(is_integer(value), "a whole number without a sign")
        }
        tag::STRATEGY_ID => {
            format(is_integer(value.strip_prefix(b"-").unwrap_or(value)), "a whole number")
        }
        _ => match enum_values(tag) {
            Some(allowed) if !matches!(value, [it] if allowed.contains(it)) => {
                Err(not_one_of(tag, allowed))
            }
            _ => Ok(()),
        },
    }
}

/// Returns the values of an enum, each of which is one character.
const fn enum_values(tag: u32) -> Option<&'static [u8]> {
    Some(match tag {
        tag::ORD_TYPE => b"1234P",
        tag::EXEC_INST => b"6",
        tag::TIME_IN_FORCE => b"134",
        tag::SELF_TRADE_PREVENTION_MODE => b"123456",
        tag::PEG_PRICE_TYPE => b"45",
        tag::PEG_OFFSET_TYPE => b"3",
        tag::TRIGGER_TYPE => b"4",
        tag::TRIGGER_PRICE_TYPE => b"2",
        tag::TRIGGER_PRICE_DIRECTION => b"UD",
        tag::LIST_TRIGGER_TYPE => b"123",
        tag::SOR | tag::OPO => b"YN",
        tag::PEG_MOVE_TYPE | tag::TRIGGER_ACTION | tag::MASS_CANCEL_REQUEST_TYPE => b"1",
        tag::SIDE
        | tag::CANCEL_RESTRICTIONS
        | tag::CONTINGENCY_TYPE
        | tag::LIST_TRIGGER_ACTION
        | tag::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE_MODE
        | tag::ORDER_RATE_LIMIT_EXCEEDED_MODE => b"12",
        _ => return None,
    })
}

/// Some enums have an error code of their own, as in REST.
fn not_one_of(tag: u32, allowed: &[u8]) -> Reject {
    let values: Vec<String> = allowed.iter().map(|it| char::from(*it).to_string()).collect();
    let reject = Reject::value(tag, &values.join(" or "));
    let code = match tag {
        tag::TIME_IN_FORCE => -1115,
        tag::ORD_TYPE => -1116,
        tag::SIDE => -1117,
        tag::CANCEL_RESTRICTIONS => -1145,
        tag::PEG_PRICE_TYPE => -1210,
        tag::PEG_OFFSET_TYPE => -1211,
        _ => reject.code,
    };
    Reject { code, ..reject }
}

fn is_integer(value: &[u8]) -> bool {
    fix::parse_number(value).is_some_and(|it| i64::try_from(it).is_ok())
}

fn is_decimal(value: &[u8]) -> bool {
    let is_digits =
        |it: &[u8]| (1..=DIGITS_MAX).contains(&it.len()) && it.iter().all(u8::is_ascii_digit);
    value.splitn(2, |it| *it == b'.').all(is_digits)
}
