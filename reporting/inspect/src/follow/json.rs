//! An event as a line of JSON, with the names of common/protocol/RECORDS.md.

use std::fmt::Write;

use anyhow::{Context, Result, bail};
use bus::PublishedEvent;
use protocol::date::second_text;
use protocol::layout::Layout;
use protocol::names::Names;
use protocol::plain::Plain;
use protocol::{
    AccountId, Amount, AssetId, Event, InstrumentId, LevelQuantity, Price, SECOND_NS, Stamp,
};

/// As in `2027-01-04T14:30:00.000000000Z`.
pub(super) fn time_text(stamp: Stamp) -> String {
    format!("{}.{:09}Z", second_text(stamp.0 / SECOND_NS), stamp.0 % SECOND_NS)
}

pub(super) fn write_event(event: &PublishedEvent<'_>, out: &mut String) -> Result<()> {
    // The fields are read without further checks.
    Event::decode_by_rkyv(&event.record)?;
    let record = Event::LAYOUTS.iter().find(|record| record.kind == event.record.kind);
    let Some(layout @ Layout::Struct { name, .. }) = record.map(|record| record.layout) else {
        bail!(event.record.unknown());
    };
    let time = time_text(event.stamp);
    write!(out, r#"{{"sequence":{},"time":"{time}","event":"{name}","data":"#, event.sequence)?;
    Fields { archive: event.record.archive_bytes(), names: event.names, out }.write(layout)?;
    out.push_str("}\n");
    Ok(())
}

/// Writes the values of an archive one after the other.
struct Fields<'a> {
    /// The part that has not been written.
    archive: &'a [u8],
    names: &'a Names,
    out: &'a mut String,
}

impl<'a> Fields<'a> {
    fn write(&mut self, layout: Layout) -> Result<()> {
        match layout {
            Layout::Newtype { name: "Price" | "Quantity", .. } => {
                self.write_text(|fields| fields.take::<Price>(8))
            }
            Layout::Newtype { name: "Amount", .. } => {
                self.write_text(|fields| fields.take::<Amount>(16))
            }
            Layout::Struct { name: "LevelQuantity", .. } => {
                self.write_text(|fields| fields.take::<LevelQuantity>(12))
            }
            Layout::Newtype { name: "Stamp", .. } => {
                self.write_text(|fields| fields.take::<Stamp>(8).map(time_text))
            }
            Layout::Primitive(name) | Layout::Newtype { inner: name, .. } => {
                self.write_primitive(name)
            }
            Layout::Enum { variants, .. } => self.write_text(|fields| {
                variants.get(usize::from(fields.take::<u8>(1)?)).context("unknown variant")
            }),
            Layout::Text { capacity } => {
                let padded = self.take_bytes(capacity)?;
                let text =
                    padded.get(..usize::from(self.take::<u8>(1)?)).context("text too long")?;
                self.out.push_str(&serde_json::to_string(str::from_utf8(text)?)?);
                Ok(())
            }
            // They may be a sealed secret.
            Layout::Bytes { capacity } => {
                self.take_bytes(capacity + size_of::<u16>())?;
                Ok(self.out.write_str("null")?)
            }
            Layout::Array { element, length } => {
                self.out.push('[');
                for index in 0..length {
                    self.out.push_str(if index == 0 { "" } else { "," });
                    self.write(*element)?;
                }
                Ok(self.out.write_str("]")?)
            }
            Layout::Struct { fields, .. } => self.write_struct(fields),
        }
    }

    fn write_struct(&mut self, fields: &[(&str, Layout)]) -> Result<()> {
        self.out.push('{');
        for (index, (field, layout)) in fields.iter().enumerate() {
            self.out.push_str(if index == 0 { "" } else { "," });
            let name = self.name_of_next(*layout);
            write!(self.out, r#""{field}":"#)?;
            self.write(*layout)?;
            if let Some(name) = name {
                write!(self.out, r#","{field}_name":{}"#, serde_json::to_string(name)?)?;
            }
        }
        Ok(self.out.write_str("}")?)
    }

    /// The name, if the next value is the id of an instrument, an account or an asset.
    fn name_of_next(&self, layout: Layout) -> Option<&'a str> {
        match layout {
            Layout::Newtype { name: "InstrumentId", .. } => {
                self.names.symbol(InstrumentId::get(self.archive)?)
            }
            Layout::Newtype { name: "AccountId", .. } => {
                self.names.account(AccountId::get(self.archive)?)
            }
            Layout::Newtype { name: "AssetId", .. } => {
                self.names.asset(AssetId::get(self.archive)?)
            }
            _ => None,
        }
    }

    fn write_primitive(&mut self, name: &str) -> Result<()> {
        let value = match name {
            "bool" => self.take::<bool>(1)?.to_string(),
            "u8" => self.take::<u8>(1)?.to_string(),
            "u16" => self.take::<u16>(2)?.to_string(),
            "i16" => self.take::<i16>(2)?.to_string(),
            "u32" => self.take::<u32>(4)?.to_string(),
            "u64" => self.take::<u64>(8)?.to_string(),
            "i64" => self.take::<i64>(8)?.to_string(),
            // JSON readers would round these.
            "u128" => return self.write_text(|fields| fields.take::<u128>(16)),
            "i128" => return self.write_text(|fields| fields.take::<i128>(16)),
            _ => bail!("unknown type {name}"),
        };
        Ok(self.out.write_str(&value)?)
    }

    /// Writes a value as a JSON string. Its text must need no escapes.
    fn write_text<T: std::fmt::Display>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<()> {
        let value = read(self)?;
        Ok(write!(self.out, r#""{value}""#)?)
    }

    fn take<T: Plain>(&mut self, length: usize) -> Result<T> {
        T::get(self.take_bytes(length)?).context("invalid value")
    }

    fn take_bytes(&mut self, length: usize) -> Result<&'a [u8]> {
        self.archive.split_off(..length).context("the record is too short")
    }
}

#[cfg(test)]
mod tests {
    use protocol::record::{RECORD_ALIGNMENT, RECORD_HEADER_LENGTH};
    use protocol::{RecordView, Sequence};

    use super::*;

    #[test]
    fn every_kind_of_event_is_valid_json_that_uses_all_of_its_bytes() {
        for record in Event::LAYOUTS {
            let mut bytes =
                vec![0; (RECORD_HEADER_LENGTH + record.length).next_multiple_of(RECORD_ALIGNMENT)];
            bytes[..2].copy_from_slice(&record.kind.to_le_bytes());
            bytes[2] = 1;
            bytes[4..8].copy_from_slice(&(record.length as u32).to_le_bytes());
            let view = RecordView::read(&bytes, 0).unwrap();
            let names = &Names::default();
            let mut line = String::new();
            let event =
                PublishedEvent { sequence: Sequence(7), stamp: Stamp(1), record: view, names };
            write_event(&event, &mut line).unwrap();
            let json: serde_json::Value = serde_json::from_str(&line).expect(&line);
            assert_eq!(json["event"], Event::kind_name(record.kind).unwrap());
            assert_eq!(json["time"], "1970-01-01T00:00:00.000000001Z");
            let mut fields = Fields { archive: view.archive_bytes(), names, out: &mut line };
            fields.write(record.layout).unwrap();
            assert!(fields.archive.is_empty(), "{json}");
        }
    }
}
