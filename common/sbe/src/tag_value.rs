//! Conversion between FIX SBE and tag-value FIX. The field ids of the schema are the tags.
//!
//! Exponents exist only in SBE. The header of tag-value FIX has the CompIDs and RecvWindow, which SBE has in the Logon.

use std::ops::Range;

use fix::time::{self, Precision};
use fix::{Field as TextField, Fields, tag};
use protocol::Stamp;

use crate::error::{Error, FieldError};
use crate::frame::{self, SOFH_BYTES};
use crate::schema::{FIX, Field, Kind};
use crate::template::fix as template;
use crate::value::{Decimal, Entry, Header, Value};
use crate::write::EXPONENT;

pub use crate::from_fields::append_frame;

/// The fields of a Logon that belong to the header of every tag-value message.
const SESSION_TAGS: [u32; 3] = [tag::SENDER_COMP_ID, tag::TARGET_COMP_ID, tag::RECV_WINDOW];
/// The fields of a Logon that are optional in SBE only, and their values if they are absent.
const LOGON_DEFAULTS: [(u32, &str); 3] =
    [(tag::ENCRYPT_METHOD, "0"), (tag::RESET_SEQ_NUM_FLAG, "Y"), (tag::MESSAGE_HANDLING, "2")];

/// Reads the frames of one connection as tag-value fields. It keeps its buffers and the session's header fields.
#[derive(Debug, Default)]
pub struct FrameReader {
    /// The values of the current message, and the tag and place of each.
    values: Vec<u8>,
    fields: Vec<(u32, Range<usize>)>,
    /// The fields of [`SESSION_TAGS`] from the first Logon.
    session: Vec<(u32, String)>,
}

impl FrameReader {
    /// Reads one complete frame. After an error, [`FrameReader::message`] has only the header.
    pub fn read(&mut self, frame: &[u8]) -> Result<Header, Error> {
        self.values.clear();
        self.fields.clear();
        let bytes = frame.get(SOFH_BYTES..).unwrap_or_default();
        let (header, message) = (FIX.header(bytes)?, FIX.decode(bytes));
        let is_logon = header.template == template::LOGON;
        if let (Ok(logon), true) = (&message, is_logon && self.session.is_empty()) {
            self.session = session_fields(&logon.body);
        }
        self.header(&header);
        let (body, header_count) = (message?.body, self.fields.len());
        self.entry(&body).inspect_err(|_| self.fields.truncate(header_count))?;
        if is_logon {
            self.complete_logon(&header);
        }
        Ok(header)
    }

    /// The message that was read last. Its BodyLength and CheckSum are placeholders.
    pub fn message(&self) -> fix::Message<'_> {
        let fixed = |tag, value: &'static str| TextField { tag, value: value.as_bytes() };
        let mut fields = Vec::with_capacity(self.fields.len() + 3);
        fields.extend([
            fixed(tag::BEGIN_STRING, fix::Version::Fix44.as_str()),
            fixed(tag::BODY_LENGTH, "0"),
        ]);
        let field = |(tag, at): &(u32, Range<usize>)| TextField {
            tag: *tag,
            value: &self.values[at.clone()],
        };
        fields.extend(self.fields.iter().map(field));
        fields.push(fixed(tag::CHECK_SUM, "000"));
        fix::Message::of(fields)
    }

    fn header(&mut self, header: &Header) {
        let msg_type = FIX.template(header.template).map_or("", |it| it.msg_type);
        self.text(tag::MSG_TYPE, msg_type);
        // RecvWindow applies to the Logon and to trading requests.
        let has_window = matches!(msg_type, "A" | "D" | "E" | "F" | "q" | "XCN" | "XAK");
        let session = std::mem::take(&mut self.session);
        for (tag, value) in session.iter().filter(|it| has_window || it.0 != tag::RECV_WINDOW) {
            self.text(*tag, value);
        }
        self.session = session;
        self.number(tag::MSG_SEQ_NUM, header.seq_num.into());
        self.time(tag::SENDING_TIME, header.sending_time_us.into());
    }

    fn complete_logon(&mut self, header: &Header) {
        for (tag, value) in LOGON_DEFAULTS {
            if self.fields.iter().all(|it| it.0 != tag) {
                self.text(tag, value);
            }
        }
        self.number(tag::SBE_SCHEMA_ID, header.schema_id.into());
        self.number(tag::SBE_SCHEMA_VERSION, header.version.into());
    }

    /// Texts come first, because an entry of a tag-value group begins with ClOrdID or Symbol.
    fn entry(&mut self, entry: &Entry) -> Result<(), Error> {
        for (field, value) in entry.fields().filter(|it| !SESSION_TAGS.contains(&it.0.tag)) {
            let Value::Text(text) = value else { continue };
            if field.tag == tag::RAW_DATA {
                self.number(tag::RAW_DATA_LENGTH, text.len() as i128);
            }
            self.text(field.tag, text);
        }
        entry.fields().try_for_each(|(field, value)| self.field(field, value))
    }

    fn field(&mut self, field: &Field, value: &Value) -> Result<(), Error> {
        match (value, &field.kind) {
            (Value::Integer(exponent), Kind::Exponent) if *exponent < EXPONENT.into() => {
                return Err(field.error(FieldError::Invalid));
            }
            (Value::Integer(micros), Kind::Time) => self.time(field.tag, *micros),
            (Value::Integer(number), Kind::Integer { .. }) if field.tag != tag::RECV_WINDOW => {
                self.number(field.tag, *number);
            }
            (Value::Decimal(decimal), _) => self.add(field.tag, |out| write_decimal(*decimal, out)),
            (Value::Bool(flag), _) => self.text(field.tag, if *flag { "Y" } else { "N" }),
            (Value::Enum { code, .. }, Kind::Enum(choices)) if choices.is_char => {
                self.add(field.tag, |out| out.push(*code));
            }
            (Value::Enum { code, .. }, _) => self.number(field.tag, (*code).into()),
            (Value::Group(entries), _) if !entries.is_empty() => {
                self.number(field.tag, entries.len() as i128);
                return entries.iter().try_for_each(|entry| self.entry(entry));
            }
            _ => {}
        }
        Ok(())
    }

    fn text(&mut self, tag: u32, text: &str) {
        self.add(tag, |out| out.extend_from_slice(text.as_bytes()));
    }

    fn number(&mut self, tag: u32, number: i128) {
        self.text(tag, itoa::Buffer::new().format(number));
    }

    /// A time that a stamp cannot hold becomes the earliest or the latest.
    fn time(&mut self, tag: u32, micros: i128) {
        let stamp = Stamp((micros * 1_000).clamp(0, u64::MAX.into()) as u64);
        self.add(tag, |out| time::write(stamp, Precision::Microseconds, out));
    }

    /// An empty value is left out.
    fn add(&mut self, tag: u32, write: impl FnOnce(&mut Vec<u8>)) {
        let start = self.values.len();
        write(&mut self.values);
        if self.values.len() > start {
            self.fields.push((tag, start..self.values.len()));
        }
    }
}

fn session_fields(logon: &Entry) -> Vec<(u32, String)> {
    let fields = logon.fields().filter(|it| SESSION_TAGS.contains(&it.0.tag));
    let text = |value: &Value| match value {
        Value::Integer(micros) => Some(format!("{}.{:03}", micros / 1_000, micros % 1_000)),
        _ => value.as_str().map(str::to_owned),
    };
    fields.filter_map(|(field, value)| Some((field.tag, text(value)?))).collect()
}

/// Writes a number without trailing zeros after the point.
fn write_decimal(Decimal { mantissa, exponent }: Decimal, out: &mut Vec<u8>) {
    out.extend((mantissa < 0).then_some(b'-'));
    let mut buffer = itoa::Buffer::new();
    let digits = buffer.format(mantissa.unsigned_abs() as u64).as_bytes();
    let places = usize::from(exponent.unsigned_abs());
    if exponent >= 0 || mantissa == 0 {
        out.extend_from_slice(digits);
        return out.resize(out.len() + if mantissa == 0 { 0 } else { places }, b'0');
    }
    let (whole, fraction) = digits.split_at(digits.len().saturating_sub(places));
    out.extend_from_slice(if whole.is_empty() { b"0" } else { whole });
    if let Some(last) = fraction.iter().rposition(|it| *it != b'0') {
        out.push(b'.');
        out.resize(out.len() + places - fraction.len(), b'0');
        out.extend_from_slice(&fraction[..=last]);
    }
}

/// Returns a frame as a complete tag-value message. Only a Logon has CompIDs.
pub fn to_text(frame: &[u8]) -> Result<Vec<u8>, Error> {
    let mut reader = FrameReader::default();
    let header = reader.read(frame)?;
    let message = reader.message();
    let text = |tag| message.text(tag).ok().flatten().unwrap_or("");
    let header = fix::Header {
        msg_type: message.msg_type(),
        sender_comp_id: text(tag::SENDER_COMP_ID).as_bytes(),
        target_comp_id: text(tag::TARGET_COMP_ID).as_bytes(),
        msg_seq_num: header.seq_num,
        sending_time: message.time(tag::SENDING_TIME).ok().flatten().unwrap_or(Stamp(0)),
        precision: Precision::Microseconds,
        orig_sending_time: None,
    };
    // BeginString, BodyLength and CheckSum, and the fields of `header`.
    let is_written = |it: &&TextField<'_>| matches!(it.tag, 8..=10 | 34 | 35 | 49 | 52 | 56);
    let mut out = Vec::new();
    header.write(&mut out, |fields: &mut Fields<'_>| {
        for field in message.fields.iter().filter(|it| !is_written(it)) {
            fields.text(field.tag, field.value);
        }
    });
    Ok(out)
}

/// Returns a complete tag-value message as a frame. See [`append_frame`].
pub fn from_text(text: &[u8]) -> Result<Vec<u8>, Error> {
    let (message, mut frame) = (fix::Message::parse(text), Vec::new());
    append_frame(template_of(message.msg_type(), &message), &message, &mut frame)?;
    let seq_num = message.number(tag::MSG_SEQ_NUM).ok().flatten().unwrap_or(0) as u32;
    let sent = message.time(tag::SENDING_TIME).ok().flatten().map_or(0, |it| it.0 / 1_000);
    frame::finish(&mut frame, seq_num, sent as i64);
    Ok(frame)
}

/// The template for a message of this type with these fields, or 0 if there is none.
pub fn template_of(msg_type: &str, message: &fix::Message<'_>) -> u16 {
    let has = |tag| message.get(tag).is_some();
    match msg_type {
        "A" if has(tag::UUID) => template::LOGON_ACK,
        "8" if has(tag::SIDE) => template::EXECUTION_REPORT,
        "X" if has(tag::FIRST_BOOK_UPDATE_ID) => template::INCREMENTAL_DEPTH,
        "X" if has(tag::LAST_BOOK_UPDATE_ID) => template::INCREMENTAL_BOOK_TICKER,
        _ => FIX.templates.iter().find(|it| it.msg_type == msg_type).map_or(0, |it| it.id),
    }
}
