//! The direct decoding of the usual requests in tag-value FIX: limit and market orders, and cancels of one order.
//!
//! Any other request is translated to the parameters of REST, and so is one that is rejected.

use binance_spot::order_fields::{CancelFields, NewOrderFields, TypedFields, parse_amount, valid};
use fix::{Message, parse_number, tag};
use fix_sessions::time_in_force;
use protocol::{OrderKind, Price, Quantity, Side, StpMode, TimeInForce};

use super::new_order::stp_mode;
use super::requests::RequestKind;
use super::sbe_requests::{id, optional, with_code};

/// Returns the symbol and the fields, or `None` unless the body is that of a usual request, and well-formed.
#[inline]
pub(super) fn decode<'a>(
    kind: RequestKind,
    message: &Message<'a>,
    body: &[fix::Field<'a>],
) -> Option<(&'a str, TypedFields)> {
    match kind {
        RequestKind::NewOrder => new_order(message, body),
        RequestKind::Cancel => cancel(message, body),
        _ => None,
    }
}

/// Returns the value of each of these tags, or `None` if the body has another tag, or one of them twice.
#[inline(always)]
fn values<'a, const N: usize>(
    body: &[fix::Field<'a>],
    tags: [u32; N],
) -> Option<[Option<&'a [u8]>; N]> {
    let mut values = [None; N];
    for field in body {
        let index = tags.iter().position(|tag| *tag == field.tag)?;
        if values[index].replace(field.value).is_some() {
            return None;
        }
    }
    Some(values)
}

fn new_order<'a>(message: &Message<'a>, body: &[fix::Field<'a>]) -> Option<(&'a str, TypedFields)> {
    let tags = [
        tag::CL_ORD_ID,
        tag::SYMBOL,
        tag::SIDE,
        tag::ORD_TYPE,
        tag::EXEC_INST,
        tag::TIME_IN_FORCE,
        tag::ORDER_QTY,
        tag::CASH_ORDER_QTY,
        tag::PRICE,
        tag::SELF_TRADE_PREVENTION_MODE,
    ];
    let [name, symbol, side, ord_type, exec_inst, in_force, quantity, cash, price, stp] =
        values(body, tags)?;
    let kind = match (ord_type?, exec_inst) {
        (b"1", None) => OrderKind::Market,
        (b"2", None) => OrderKind::Limit,
        (b"2", Some(b"6")) => OrderKind::LimitMaker,
        _ => return None,
    };
    let side = match side? {
        b"1" => Side::Buy,
        b"2" => Side::Sell,
        _ => return None,
    };
    let amount = |value| parse_amount(message.as_text(value)?);
    let fields = NewOrderFields {
        side: valid(side),
        kind: valid(kind),
        time_in_force: optional(in_force, |code| {
            of_code(TimeInForce::BINANCE, time_in_force, code)
        })?,
        quantity: optional(quantity, |text| amount(text).map(Quantity))?,
        quote_quantity: optional(cash, |text| amount(text).map(Quantity))?,
        price: optional(price, |text| amount(text).map(Price))?,
        stp_mode: optional(stp, |code| of_code(StpMode::ALL, stp_mode, code))?,
        client_order_id: valid(id(message.as_text(name?)?)?),
        ..NewOrderFields::default()
    };
    Some((message.as_text(symbol?)?, TypedFields::NewOrder(fields, None)))
}

fn cancel<'a>(message: &Message<'a>, body: &[fix::Field<'a>]) -> Option<(&'a str, TypedFields)> {
    let tags = [tag::CL_ORD_ID, tag::SYMBOL, tag::ORDER_ID, tag::ORIG_CL_ORD_ID];
    let [name, symbol, order, original] = values(body, tags)?;
    let fields = CancelFields {
        order: optional(order, order_id)?,
        original_client_order_id: optional(original, |value| id(message.as_text(value)?))?,
        restrictions: None,
        client_order_id: valid(id(message.as_text(name?)?)?),
    };
    Some((message.as_text(symbol?)?, TypedFields::Cancel(fields)))
}

fn order_id(text: &[u8]) -> Option<u64> {
    /// Any number of this length fits into 63 bits.
    const DIGITS_MAX: usize = 18;
    parse_number(text).filter(|_| text.len() <= DIGITS_MAX)
}

fn of_code<T: Copy>(all: &[T], code_of: fn(T) -> u8, value: &[u8]) -> Option<T> {
    let [code] = *value else { return None };
    with_code(all, code_of, code.into())
}

#[cfg(test)]
mod tests {
    use fix::Message;
    use methods::Method;
    use protocol::random::Random;

    use super::*;

    const FIELDS: &str = "11=a-1 11=a.1 11=0123456789012345678901234567890123456 41=b 41=b:c 37=9 37=0 37=-1 \
        37=9223372036854775808 37=000000000000000000007 55=LTCBTC 54=1 54=2 54=5 40=1 40=2 40=3 40=P 40=22 18=6 18=7 \
        59=1 59=3 59=4 59=0 38=12 38=0 38=1. 38=.5 38=-1 38=0.000000001 38=1.000000000 38=99999999999999 44=0.25 \
        44=1e3 152=100 25001=1 25001=6 25001=7 111=1 25002=1 66=3";

    #[test]
    fn a_directly_decoded_request_equals_the_translated_one() {
        let random = &mut Random::new(test_support::seed());
        let others = Vec::from_iter(FIELDS.split_whitespace());
        for (kind, intact) in [
            (RequestKind::NewOrder, "11=a 55=LTCBTC 54=1 40=2 59=3 44=7 38=2"),
            (RequestKind::NewOrder, "11=a 55=LTCBTC 54=2 40=1 152=5"),
            (RequestKind::Cancel, "11=a 55=LTCBTC 37=4"),
        ] {
            let mut decoded = 0;
            for _ in 0..5_000 {
                let mut fields = Vec::from_iter(intact.split(' '));
                for _ in 0..random.below(4) {
                    let other = random.pick(&others);
                    let tag = &other[..=other.find('=').unwrap()];
                    if random.below(8) > 0 {
                        fields.retain(|field| !field.starts_with(tag));
                    }
                    fields.extend((random.below(4) > 0).then_some(other));
                }
                let text = fields.join("\x01") + "\x01";
                let body = Message::parse(text.as_bytes()).fields;
                let Some((symbol, direct)) = decode(kind, &Message::default(), &body) else {
                    continue;
                };
                let Ok((method, params)) = kind.translate(&body) else {
                    panic!("{fields:?} is rejected by the translation");
                };
                let translated = match method {
                    Method::PlaceOrder => {
                        TypedFields::NewOrder(NewOrderFields::of_params(&params), None)
                    }
                    Method::CancelOrder => TypedFields::Cancel(CancelFields::of_params(&params)),
                    other => panic!("{other:?}"),
                };
                assert_eq!(
                    (Some(symbol), direct),
                    (params.get("symbol"), translated),
                    "{fields:?}"
                );
                decoded += 1;
            }
            assert!((1_000..4_500).contains(&decoded), "{intact}: {decoded}");
        }
    }
}
