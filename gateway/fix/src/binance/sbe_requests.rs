//! The direct decoding of the usual requests in FIX SBE: limit and market orders, and cancels of one order.
//!
//! Any other frame is converted to tag-value fields, and so is a request that is rejected. So errors come from one
//! place, whatever the encoding.

use std::sync::LazyLock;

use binance_spot::order_fields::{CancelFields, Field, NewOrderFields, TypedFields, valid};
use fix_sessions::time_in_force;
use protocol::command::ClientOrderId;
use protocol::{OrderKind, Price, Quantity, Side, Stamp, StpMode, TimeInForce};
use sbe::frame::{HEADER_BYTES, SOFH_BYTES};
use sbe::template::fix as template;
use sbe::{Block, EXPONENT, FIX, FixedField, NullFields, SchemaId, take_text8};

use super::layout::is_id;
use super::new_order::stp_mode;

/// Later times, after the year 2255, are left to the conversion.
const SENDING_TIME_US_MAX: i64 = 1 << 53;

/// A usual request.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SbeRequest<'a> {
    pub(super) seq_num: u32,
    pub(super) sending_time: Stamp,
    pub(super) symbol: &'a str,
    pub(super) fields: TypedFields,
}

/// The fields of a template that are read.
struct Template<const N: usize> {
    read: [FixedField; N],
    /// All other fields of fixed size. They must be null.
    others: NullFields,
    /// The length of the block in our version of the schema, and in the one before.
    lengths: [usize; 2],
}

static NEW_ORDER: LazyLock<Template<10>> = LazyLock::new(|| {
    let names = [
        "PriceExponent",
        "QtyExponent",
        "OrderQty",
        "OrdType",
        "ExecInst",
        "Price",
        "Side",
        "TimeInForce",
        "CashOrderQty",
        "SelfTradePreventionMode",
    ];
    // Version 2 has added QuoteNotionalLimit.
    Template::of(template::NEW_ORDER_SINGLE, names, size_of::<i64>())
});
static CANCEL: LazyLock<Template<1>> =
    LazyLock::new(|| Template::of(template::ORDER_CANCEL_REQUEST, ["OrderID"], 0));

impl<const N: usize> Template<N> {
    fn of(id: u16, names: [&str; N], added_bytes: usize) -> Template<N> {
        let block: &Block = FIX.template(id).expect("the schema has its templates");
        let others = block
            .fields
            .iter()
            .filter(|field| field.kind.size() > 0 && !names.contains(&field.name));
        Template {
            read: names.map(|name| block.fixed_field(name)),
            others: NullFields::of(others.map(|field| block.fixed_field(field.name))),
            lengths: [block.length, block.length - added_bytes],
        }
    }

    #[inline]
    fn values(&self, block: &[u8]) -> Option<[Option<u64>; N]> {
        let is_usual = self.lengths.contains(&block.len()) && self.others.are_null_in(block);
        if is_usual { Some(self.read.map(|field| field.value(block))) } else { None }
    }
}

/// Returns `None` unless the frame is a usual request, and well-formed.
#[inline(always)]
pub(super) fn decode(frame: &[u8]) -> Option<SbeRequest<'_>> {
    let header = FIX.header(frame.get(SOFH_BYTES..)?).ok()?;
    if header.schema_id != SchemaId::FIX.id
        || header.version > SchemaId::FIX.version
        || !(0..SENDING_TIME_US_MAX).contains(&header.sending_time_us)
    {
        return None;
    }
    let (block, mut texts) =
        frame.get(HEADER_BYTES..)?.split_at_checked(header.block_length.into())?;
    let client_order_id = valid(id(take_text(&mut texts)?)?);
    let fields = match header.template {
        template::NEW_ORDER_SINGLE => {
            TypedFields::NewOrder(new_order(block, client_order_id)?, None)
        }
        template::ORDER_CANCEL_REQUEST => {
            TypedFields::Cancel(cancel(block, &mut texts, client_order_id)?)
        }
        _ => return None,
    };
    let symbol = take_text(&mut texts)?;
    if !texts.is_empty() || symbol.is_empty() || !symbol.as_bytes().iter().all(u8::is_ascii_graphic)
    {
        return None;
    }
    let sending_time = Stamp(header.sending_time_us as u64 * 1_000);
    Some(SbeRequest { seq_num: header.seq_num, sending_time, symbol, fields })
}

#[inline(always)]
fn new_order(block: &[u8], client_order_id: Field<ClientOrderId>) -> Option<NewOrderFields> {
    let [
        price_exponent,
        quantity_exponent,
        quantity,
        ord_type,
        exec_inst,
        price,
        side,
        in_force,
        cash,
        stp,
    ] = NEW_ORDER.values(block)?;
    let price_unit = unit(price_exponent?)?;
    let quantity_unit = unit(quantity_exponent?)?;
    let kind = match (ord_type? as u8, exec_inst.map(|code| code as u8)) {
        (b'1', None) => OrderKind::Market,
        (b'2', None) => OrderKind::Limit,
        (b'2', Some(b'6')) => OrderKind::LimitMaker,
        _ => return None,
    };
    let side = match side? as u8 {
        b'1' => Side::Buy,
        b'2' => Side::Sell,
        _ => return None,
    };
    Some(NewOrderFields {
        side: valid(side),
        kind: valid(kind),
        time_in_force: optional(in_force, |code| {
            with_code(TimeInForce::BINANCE, time_in_force, code)
        })?,
        quantity: optional(quantity, |mantissa| units(mantissa, quantity_unit).map(Quantity))?,
        quote_quantity: optional(cash, |mantissa| units(mantissa, price_unit).map(Quantity))?,
        price: optional(price, |mantissa| units(mantissa, price_unit).map(Price))?,
        stp_mode: optional(stp, |code| with_code(StpMode::ALL, stp_mode, code))?,
        client_order_id,
        ..NewOrderFields::default()
    })
}

#[inline]
fn cancel(
    block: &[u8],
    texts: &mut &[u8],
    client_order_id: Field<ClientOrderId>,
) -> Option<CancelFields> {
    let [order] = CANCEL.values(block)?;
    let original = take_text(texts)?;
    let original_list = take_text8(texts)?;
    if !original_list.is_empty() {
        return None;
    }
    Some(CancelFields {
        order: optional(order, |order| units(order, 1))?,
        original_client_order_id: if original.is_empty() { None } else { valid(id(original)?) },
        restrictions: None,
        client_order_id,
    })
}

/// Converts a field that may be null or absent. Returns `None` if its value is not usual.
#[inline]
pub(super) fn optional<V, T>(
    value: Option<V>,
    convert: impl Fn(V) -> Option<T>,
) -> Option<Field<T>> {
    match value {
        Some(value) => convert(value).map(valid),
        None => Some(None),
    }
}

/// Returns how many units of 10^-8 a mantissa of 1 is, for an exponent from -8 to 0.
#[inline]
fn unit(exponent: u64) -> Option<u64> {
    let exponent = (exponent as u8).cast_signed();
    if (EXPONENT..=0).contains(&exponent) {
        Some(10u64.pow(exponent.abs_diff(EXPONENT).into()))
    } else {
        None
    }
}

/// Returns `None` if the mantissa is negative, or the result needs more than 63 bits.
#[inline]
fn units(mantissa: u64, unit: u64) -> Option<u64> {
    mantissa.checked_mul(unit).filter(|units| i64::try_from(*units).is_ok())
}

pub(super) fn with_code<T: Copy>(all: &[T], code_of: fn(T) -> u8, code: u64) -> Option<T> {
    all.iter().copied().find(|value| u64::from(code_of(*value)) == code)
}

#[inline]
pub(super) fn id(text: &str) -> Option<ClientOrderId> {
    ClientOrderId::new(text).ok().filter(|_| is_id(text.as_bytes(), usize::MAX))
}

#[inline]
fn take_text<'a>(texts: &mut &'a [u8]) -> Option<&'a str> {
    str::from_utf8(take_text8(texts)?).ok()
}

#[cfg(test)]
mod tests {
    use fix::tag;
    use methods::Method;
    use protocol::random::Random;
    use sbe::tag_value::{FrameReader, from_text};

    use super::*;
    use crate::binance::encoding::check_frame;
    use crate::binance::layout::unchecked_body;
    use crate::binance::requests::RequestKind;

    /// Decodes a frame through tag-value fields and parameters, and compares the result.
    fn check_against_conversion(frame: &[u8], direct: &SbeRequest<'_>) {
        let mut reader = FrameReader::default();
        assert!(check_frame(reader.read(frame)).is_ok());
        let message = reader.message();
        let kind = RequestKind::of(message.msg_type()).unwrap();
        let Ok((method, params)) = kind.translate(unchecked_body(&message)) else {
            panic!("{direct:?} is rejected as text");
        };
        let converted = SbeRequest {
            seq_num: message.number(tag::MSG_SEQ_NUM).unwrap().unwrap() as u32,
            sending_time: message.time(tag::SENDING_TIME).unwrap().unwrap(),
            symbol: params.get("symbol").unwrap(),
            fields: match method {
                Method::PlaceOrder => {
                    TypedFields::NewOrder(NewOrderFields::of_params(&params), None)
                }
                Method::CancelOrder => TypedFields::Cancel(CancelFields::of_params(&params)),
                other => panic!("{other:?}"),
            },
        };
        assert_eq!(direct, &converted);
    }

    #[test]
    fn a_directly_decoded_request_equals_the_converted_one_whatever_its_bytes() {
        let random = &mut Random::new(test_support::seed());
        for body in [
            "35=D|11=a-1|55=LTCBTC|54=1|40=2|59=3|44=0.25|38=12",
            "35=D|11=a-1|55=LTCBTC|54=2|40=2|18=6|44=7|38=0.00000001|25001=4",
            "35=D|11=a-1|55=LTCBTC|54=1|40=1|152=100",
            "35=F|11=a-2|55=LTCBTC|37=9",
            "35=F|11=a-2|55=LTCBTC|41=a-1",
        ] {
            let text = format!("{body}|34=5|52=20260101-00:00:00.000001|").replace('|', "\x01");
            let intact = from_text(text.as_bytes()).unwrap();
            check_against_conversion(&intact, &decode(&intact).unwrap());
            let mut decoded = 0;
            for _ in 0..3_000 {
                let mut frame = intact.clone();
                for _ in 0..=random.below(2) {
                    let at = SOFH_BYTES + random.below((frame.len() - SOFH_BYTES) as u64) as usize;
                    let any = random.below(256) as u8;
                    frame[at] =
                        random.pick(&[0, 1, 0x7f, 0x80, 0xf8, 0xff, b'1', b'2', b'3', b'6', any]);
                }
                if let Some(direct) = decode(&frame) {
                    check_against_conversion(&frame, &direct);
                    decoded += 1;
                }
            }
            assert!((100..2_900).contains(&decoded), "{body}: {decoded}");
        }
    }
}
