//! The encoder of a FIX SBE message from tag-value fields.

use std::iter::Peekable;
use std::slice::Iter;

use fix::{Field as TextField, tag, time};

use crate::error::{Error, FieldError};
use crate::frame;
use crate::schema::{Block, FIX, Field, Kind};
use crate::value::Decimal;
use crate::write::{EXPONENT, Scale, Writer};

/// The value of each field of a block.
type Values<'a> = Vec<Given<'a>>;

enum Given<'a> {
    Absent,
    Text(&'a [u8]),
    Group(Vec<Values<'a>>),
}

/// Appends a frame with the fields of a message, for [`frame::finish`] to complete. Fields that the template lacks
/// are left out. A required field that the message lacks is empty, 0 or `NonRepresentable`.
pub fn append_frame(
    template: u16,
    message: &fix::Message<'_>,
    out: &mut Vec<u8>,
) -> Result<(), Error> {
    let block = FIX.template(template)?;
    let (values, start) = (read(block, &mut message.fields.iter().peekable(), true), out.len());
    frame::begin(out, template, block.length as u16);
    write(block, &values, &mut Vec::new(), out).inspect_err(|_| out.truncate(start))
}

/// Reads the fields of a message, or of a group's entry. An entry ends before a tag that is unknown or repeated.
fn read<'a>(
    block: &Block,
    fields: &mut Peekable<Iter<'_, TextField<'a>>>,
    is_message: bool,
) -> Values<'a> {
    let mut values: Values<'a> = block.fields.iter().map(|_| Given::Absent).collect();
    while let Some(next) = fields.peek().copied() {
        let found = block.fields.iter().zip(&mut values).find(|it| it.0.tag == next.tag);
        let found = found.filter(|it| matches!(it.1, Given::Absent));
        if found.is_none() && !is_message {
            break;
        }
        fields.next();
        let Some((field, value)) = found else { continue };
        *value = match &field.kind {
            Kind::Group { entry, .. } => {
                // Each entry has at least one field.
                let count = fix::parse_number(next.value).unwrap_or(0).min(fields.len() as u64);
                Given::Group((0..count).map(|_| read(entry, fields, false)).collect())
            }
            _ => Given::Text(next.value),
        };
    }
    values
}

/// `scales` has the exponents of the enclosing blocks by their stems, the innermost last.
fn write(
    block: &Block,
    values: &Values<'_>,
    scales: &mut Vec<(&'static str, Scale)>,
    out: &mut Vec<u8>,
) -> Result<(), Error> {
    let outer = scales.len();
    let put = |number: i128, size: usize, out: &mut Vec<u8>| {
        out.extend_from_slice(&number.to_le_bytes()[..size])
    };
    for (field, value) in block.fields.iter().zip(values) {
        let text = if let Given::Text(text) = value { *text } else { b"" };
        match &field.kind {
            Kind::Exponent => {
                let scale = Scale::fitting(largest(block, values, field.stem()));
                scales.push((field.stem(), scale));
                put(scale.exponent.into(), 1, out);
            }
            Kind::Text { length_size: 1 } => _ = Writer(out).text8(&String::from_utf8_lossy(text)),
            Kind::Text { .. } => _ = Writer(out).text16(&String::from_utf8_lossy(text)),
            Kind::Group { length_size, count_size, entry } => {
                let entries = if let Given::Group(entries) = value { &entries[..] } else { &[] };
                if (entries.len() as u64) >> (8 * count_size) != 0 {
                    return Err(field.error(FieldError::TooLarge));
                }
                put(entry.length as i128, *length_size, out);
                put(entries.len() as i128, *count_size, out);
                entries.iter().try_for_each(|it| write(entry, it, scales, out))?;
            }
            kind => {
                put(number(field, text, scales).unwrap_or_else(|| absent(field)), kind.size(), out)
            }
        }
    }
    scales.truncate(outer);
    Ok(())
}

/// The largest size of the decimals that have this exponent, in units of 10^-8.
fn largest(block: &Block, values: &Values<'_>, stem: &str) -> i128 {
    let sizes = block.fields.iter().zip(values).map(|(field, value)| match (&field.kind, value) {
        (Kind::Decimal { exponent, .. }, Given::Text(text)) if *exponent == stem => {
            units(text).map(i128::saturating_abs)
        }
        (Kind::Group { entry, .. }, Given::Group(entries)) => {
            entries.iter().map(|it| largest(entry, it, stem)).max()
        }
        _ => None,
    });
    sizes.flatten().max().unwrap_or(0)
}

fn units(text: &[u8]) -> Option<i128> {
    Decimal::parse(str::from_utf8(text).ok()?)?.mantissa_at(EXPONENT)
}

/// The number for a field of fixed size. `None` if there is no value, or the field cannot hold it.
fn number(field: &Field, value: &[u8], scales: &[(&str, Scale)]) -> Option<i128> {
    let (first, text) = (*value.first()?, str::from_utf8(value).ok()?);
    let number = match &field.kind {
        // Milliseconds in tag-value FIX, microseconds in SBE.
        Kind::Integer { .. } if field.tag == tag::RECV_WINDOW => {
            Decimal::parse(text)?.mantissa_at(-3)?
        }
        Kind::Integer { .. } => text.parse().ok()?,
        Kind::Time => (time::parse(value)?.0 / 1_000).into(),
        Kind::Decimal { exponent, .. } => {
            scales.iter().rfind(|it| it.0 == *exponent)?.1.mantissa(units(value)?).into()
        }
        Kind::Bool => (value == b"Y").into(),
        Kind::Enum(choices) => {
            let code = if choices.is_char { Some(first) } else { text.parse().ok() };
            code.filter(|it| choices.name(*it).is_some())
                .or(choices.code("NonRepresentable"))?
                .into()
        }
        _ => return None,
    };
    field.kind.holds(number).then_some(number)
}

fn absent(field: &Field) -> i128 {
    match &field.kind {
        kind if field.is_optional => kind.null(),
        Kind::Enum(choices) => choices.code("NonRepresentable").map_or(0, i128::from),
        _ => 0,
    }
}
