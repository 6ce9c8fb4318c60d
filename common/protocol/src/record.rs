//! Records: the binary encoding of commands and events.
//!
//! ```text
//!   0       2         4         8                              padded to 16
//!   | kind  | version | length  | archive of exactly `length` bytes | 0…  |
//! ```
//! Little endian. Each kind has its own fixed-size archive with text inline; `length` counts only the
//! archive. Archives use rkyv's layout, unaligned and without inner padding. Validating the values cannot
//! detect swapped fields or flipped bits; the frame's checksum and the segment's schema hash do that.

use crate::layout::Layout;
use crate::plain::Plain;
use alloc::vec::Vec;
use core::fmt;
use rkyv::api::low::{self, LowDeserializer, LowValidator};
use rkyv::bytecheck::CheckBytes;
use rkyv::rancor::Failure;
use rkyv::{Archive, Deserialize};

/// Bytes before the archive.
pub const RECORD_HEADER_LENGTH: usize = 8;

/// Every record begins at a multiple of this in its frame.
pub const RECORD_ALIGNMENT: usize = 16;

/// The largest record of any kind, for buffers on the stack.
pub const RECORD_LENGTH_MAX: usize = 2048;

/// A fixed layout, whose hash changes whenever a field's name, type or position changes.
pub trait Schema {
    const SCHEMA: u64;
    /// The same shape, described for the manual.
    const LAYOUT: Layout;
}

/// FNV-1a of a name, at compile time.
pub const fn name_hash(name: &str) -> u64 {
    let bytes = name.as_bytes();
    let mut hash = 0xcbf2_9ce4_8422_2325;
    let mut at = 0;
    while at < bytes.len() {
        hash = (hash ^ bytes[at] as u64).wrapping_mul(0x0100_0000_01b3);
        at += 1;
    }
    hash
}

/// Adds one part to a schema hash; the order of parts matters.
pub const fn mix(hash: u64, part: u64) -> u64 {
    (hash.rotate_left(5) ^ part).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// Declares a number with a type of its own, its [`Schema`] and its encoding: `newtype! { Price(u64) }`.
macro_rules! newtype {
    ($(#[$meta:meta])* $name:ident($inner:ty)) => {
        $(#[$meta])*
        #[derive(
            Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, ::rkyv::Archive,
            ::rkyv::Serialize, ::rkyv::Deserialize,
        )]
        #[repr(transparent)]
        pub struct $name(pub $inner);

        impl crate::plain::Plain for $name {
            #[inline(always)]
            fn put(&self, out: &mut [u8]) {
                self.0.put(out);
            }

            #[inline(always)]
            fn get(archive: &[u8]) -> Option<$name> {
                <$inner as crate::plain::Plain>::get(archive).map($name)
            }
        }

        impl crate::record::Schema for $name {
            const SCHEMA: u64 = crate::record::mix(
                crate::record::name_hash(stringify!($name)),
                crate::record::name_hash(stringify!($inner)),
            );
            const LAYOUT: crate::layout::Layout = crate::layout::Layout::Newtype {
                name: stringify!($name),
                inner: stringify!($inner),
            };
        }
    };
}

macro_rules! primitive_schema {
    ($($name:ident)*) => {
        $(impl Schema for $name {
            const SCHEMA: u64 = name_hash(stringify!($name));
            const LAYOUT: Layout = Layout::Primitive(stringify!($name));
        })*
    };
}
primitive_schema!(bool u8 u16 u32 u64 u128 i16 i64 i128);

impl<T: Schema, const N: usize> Schema for [T; N] {
    const SCHEMA: u64 = mix(mix(name_hash("array"), N as u64), T::SCHEMA);
    const LAYOUT: Layout = Layout::Array { element: &T::LAYOUT, length: N };
}

/// Declares a struct that is embedded in records: plain data with a fixed layout and a schema hash.
#[macro_export]
macro_rules! part {
    ($(#[$meta:meta])* pub struct $name:ident { $($(#[$field_meta:meta])* pub $field:ident: $type:ty,)* }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, ::rkyv::Archive, ::rkyv::Serialize, ::rkyv::Deserialize)]
        #[rkyv(attr(repr(C)))]
        pub struct $name { $($(#[$field_meta])* pub $field: $type,)* }

        impl $crate::record::Schema for $name {
            const SCHEMA: u64 = {
                let mut hash = $crate::record::name_hash(stringify!($name));
                $(
                    hash = $crate::record::mix(hash, $crate::record::name_hash(stringify!($field)));
                    hash = $crate::record::mix(hash, <$type as $crate::record::Schema>::SCHEMA);
                )*
                hash
            };
            const LAYOUT: $crate::layout::Layout = $crate::layout::Layout::Struct {
                name: stringify!($name),
                fields: &[$((stringify!($field), <$type as $crate::record::Schema>::LAYOUT),)*],
            };
        }

        impl $crate::plain::Plain for $name {
            #[inline(always)]
            fn put(&self, out: &mut [u8]) {
                $(
                    let (field, out) = out.split_at_mut(size_of::<::rkyv::Archived<$type>>());
                    $crate::plain::Plain::put(&self.$field, field);
                )*
                let _ = out;
            }

            #[inline(always)]
            fn get(archive: &[u8]) -> Option<$name> {
                $(
                    let (field, archive) =
                        archive.split_at_checked(size_of::<::rkyv::Archived<$type>>())?;
                    let $field = <$type as $crate::plain::Plain>::get(field)?;
                )*
                let _ = archive;
                Some($name { $($field,)* })
            }
        }
    };
}

/// Declares a record kind: `record! { 0x0110, length 88, /// … pub struct NewOrder { … } }`.
///
/// `length` is the size of the archive, asserted at compile time. It never changes for a released kind.
#[macro_export]
macro_rules! record {
    ($kind:literal, length $length:literal, $(#[$meta:meta])* pub struct $name:ident { $($body:tt)* }) => {
        $crate::part! { $(#[$meta])* pub struct $name { $($body)* } }

        impl $crate::record::Record for $name {
            const KIND: u16 = $kind;
            const VERSION: u16 = 1;
            const LENGTH: usize = $length;
        }

        const _: () = assert!(size_of::<::rkyv::Archived<$name>>() == $length, "length of the archive");
        const _: () = assert!(align_of::<::rkyv::Archived<$name>>() == 1, "archives are unaligned");
        const _: () = assert!($crate::record::encoded_length::<$name>() <= $crate::record::RECORD_LENGTH_MAX);
    };
}

/// One kind of record.
pub trait Record: Schema + Plain {
    /// Number of the kind: commands from 0x0100, events from 0x0200, state from 0x0300,
    /// feeds from 0x0400.
    const KIND: u16;
    const VERSION: u16;
    /// Bytes of the archive.
    const LENGTH: usize;
}

/// The archive of the record `R`, which rkyv can check and read.
pub trait ArchiveOf<R>:
    for<'a> CheckBytes<LowValidator<'a, Failure>> + Deserialize<R, LowDeserializer<Failure>>
{
}

impl<R, A> ArchiveOf<R> for A where
    A: for<'a> CheckBytes<LowValidator<'a, Failure>> + Deserialize<R, LowDeserializer<Failure>>
{
}

/// The description of one record kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordLayout {
    pub kind: u16,
    /// Bytes of the archive.
    pub length: usize,
    pub schema: u64,
    pub layout: Layout,
}

impl RecordLayout {
    pub const fn of<R: Record>() -> RecordLayout {
        RecordLayout { kind: R::KIND, length: R::LENGTH, schema: R::SCHEMA, layout: R::LAYOUT }
    }
}

/// Size of a complete record in bytes, including padding.
pub const fn encoded_length<R: Record>() -> usize {
    (RECORD_HEADER_LENGTH + R::LENGTH).next_multiple_of(RECORD_ALIGNMENT)
}

/// Writes the record to the beginning of `out` and returns how many bytes it took.
///
/// # Panics
/// When `out` is shorter than [`encoded_length`]: the caller's book-keeping is wrong.
#[inline(always)]
pub fn encode_into<R: Record>(record: &R, out: &mut [u8]) -> usize {
    let total = encoded_length::<R>();
    let out = &mut out[..total];
    let (header, rest) = out.split_at_mut(RECORD_HEADER_LENGTH);
    let (archive, padding) = rest.split_at_mut(R::LENGTH);
    header.copy_from_slice(&header_of::<R>());
    record.put(archive);
    padding.fill(0);
    total
}

const fn header_of<R: Record>() -> [u8; RECORD_HEADER_LENGTH] {
    let header = (R::KIND as u64) | (R::VERSION as u64) << 16 | (R::LENGTH as u32 as u64) << 32;
    header.to_le_bytes()
}

/// Appends the record to `out`.
#[inline]
pub fn encode<R: Record>(record: &R, out: &mut Vec<u8>) {
    let start = out.len();
    out.resize(start + encoded_length::<R>(), 0);
    encode_into(record, &mut out[start..]);
}

/// Why bytes are not a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordError {
    /// There are fewer bytes than a header needs, or than its length field states.
    Truncated { offset: usize },
    /// This build knows no such kind and version.
    UnknownKind { offset: usize, kind: u16, version: u16 },
    /// The length is not the kind's, a value is out of its range, or padding is not zero.
    Invalid { offset: usize, kind: u16 },
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RecordError::Truncated { offset } => write!(f, "record cut short at byte {offset}"),
            RecordError::UnknownKind { offset, kind, version } => {
                write!(f, "unknown record kind {kind:#06x} version {version} at byte {offset}")
            }
            RecordError::Invalid { offset, kind } => {
                write!(f, "record of kind {kind:#06x} at byte {offset} has an invalid value")
            }
        }
    }
}

impl core::error::Error for RecordError {}

/// One record in a byte string, its framing checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordView<'a> {
    pub kind: u16,
    pub version: u16,
    /// Where the record begins in the byte string, for error messages.
    pub offset: usize,
    /// Header, archive and padding.
    pub bytes: &'a [u8],
    archive: &'a [u8],
}

impl<'a> RecordView<'a> {
    /// Reads the record that begins `bytes`; `offset` is reported in errors.
    #[inline(always)]
    pub fn read(bytes: &'a [u8], offset: usize) -> Result<RecordView<'a>, RecordError> {
        let truncated = RecordError::Truncated { offset };
        let header = u64::from_le_bytes(*bytes.first_chunk().ok_or(truncated)?);
        let (kind, version) = (header as u16, (header >> 16) as u16);
        // These sums cannot overflow 64 bits.
        let end = RECORD_HEADER_LENGTH as u64 + (header >> 32);
        let total = end.next_multiple_of(RECORD_ALIGNMENT as u64);
        let whole = usize::try_from(total).ok().and_then(|total| bytes.get(..total));
        let whole = whole.ok_or(truncated)?;
        let archive = whole.get(RECORD_HEADER_LENGTH..end as usize).ok_or(truncated)?;
        // Padding is at the end of the last 16 bytes, so it forms the high bytes of this number.
        let last = u128::from_le_bytes(*whole.last_chunk().ok_or(truncated)?);
        if u64::from(last.leading_zeros()) < 8 * (total - end) {
            return Err(RecordError::Invalid { offset, kind });
        }
        Ok(RecordView { kind, version, offset, bytes: whole, archive })
    }

    /// Is this a record of `R`?
    #[inline(always)]
    pub fn is<R: Record>(&self) -> bool {
        self.kind == R::KIND && self.version == R::VERSION
    }

    /// The record's values, checked.
    #[inline(always)]
    pub fn decode<R: Record>(&self) -> Result<R, RecordError> {
        let invalid = RecordError::Invalid { offset: self.offset, kind: self.kind };
        if !self.is::<R>() {
            return Err(self.unknown());
        }
        if self.archive.len() != R::LENGTH {
            return Err(invalid);
        }
        R::get(self.archive).ok_or(invalid)
    }

    /// The record's archive in place, checked by rkyv.
    pub fn archive<R>(&self) -> Result<&'a R::Archived, RecordError>
    where
        R: Record + Archive<Archived: ArchiveOf<R>>,
    {
        self.read_by_rkyv::<R>().map(|(archive, _)| archive)
    }

    /// Returns the archive and its values. It shares no code with [`RecordView::decode`], so each checks the other.
    pub(crate) fn read_by_rkyv<R>(&self) -> Result<(&'a R::Archived, R), RecordError>
    where
        R: Record + Archive<Archived: ArchiveOf<R>>,
    {
        if !self.is::<R>() {
            return Err(self.unknown());
        }
        let invalid = RecordError::Invalid { offset: self.offset, kind: self.kind };
        if self.archive.len() != R::LENGTH {
            return Err(invalid);
        }
        let archive = low::access::<R::Archived, Failure>(self.archive).map_err(|_| invalid)?;
        // Inline text is checked in this step, because adding it to the validator would need `unsafe`.
        let record = low::deserialize::<R, Failure>(archive).map_err(|_| invalid)?;
        Ok((archive, record))
    }

    /// The bytes of the archive, unchecked.
    pub fn archive_bytes(&self) -> &'a [u8] {
        self.archive
    }

    /// Like `decode`, but returns a variant of the enum `S`. One function for all kinds would build the value
    /// on its stack and then copy it with loads that stall on those stores.
    #[inline(never)]
    pub(crate) fn decode_into<R: Record + Into<S>, S>(&self) -> Result<S, RecordError> {
        self.decode::<R>().map(Into::into)
    }

    pub fn unknown(&self) -> RecordError {
        let RecordView { kind, version, offset, .. } = *self;
        RecordError::UnknownKind { offset, kind, version }
    }
}

/// The records of a frame's payload, one after the other. Ends after the first error.
#[derive(Debug, Clone)]
pub struct Records<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl<'a> Records<'a> {
    pub fn new(payload: &'a [u8]) -> Records<'a> {
        Records { bytes: payload, offset: 0 }
    }

    /// The kind of the next record, unchecked.
    #[inline(always)]
    pub fn next_kind(&self) -> Option<u16> {
        u16::get(self.bytes.get(self.offset..)?)
    }

    /// Takes the next record if it is a valid `R`. Its length is a constant here, which makes this several times
    /// quicker than `next` and [`RecordView::decode`]. After `None`, those two give the reason.
    #[inline(always)]
    pub fn next_as<R: Record>(&mut self) -> Option<R> {
        let whole = self.bytes.get(self.offset..)?.get(..encoded_length::<R>())?;
        let (header, rest) = whole.split_first_chunk()?;
        let (archive, padding) = rest.split_at(R::LENGTH);
        if *header != header_of::<R>() || *padding != [0; RECORD_ALIGNMENT][..padding.len()] {
            return None;
        }
        let record = R::get(archive)?;
        self.offset += whole.len();
        Some(record)
    }
}

impl<'a> Iterator for Records<'a> {
    type Item = Result<RecordView<'a>, RecordError>;

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        let rest = self.bytes.get(self.offset..).filter(|rest| !rest.is_empty())?;
        let view = RecordView::read(rest, self.offset);
        self.offset = match &view {
            Ok(view) => self.offset + view.bytes.len(),
            Err(_) => self.bytes.len(),
        };
        Some(view)
    }
}

/// Declares an enum of several record kinds, with `decode`, `encode`, `kind` and `From`.
macro_rules! record_sum {
    ($(#[$meta:meta])* pub enum $sum:ident: $trait:ident, schemas $schemas:ident { $($name:ident $(in $boxed:ident)?,)* }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        // The tag is in the first byte, so a short record fits into one cache line.
        #[repr(u8)]
        pub enum $sum { $($name(record_sum!(@type $name $($boxed)?)),)* }

        /// A record kind that is one of the variants.
        pub trait $trait: crate::record::Record + Clone + Into<$sum> {}
        $(impl $trait for $name {})*
        $(impl From<$name> for $sum {
            fn from(record: $name) -> $sum { $sum::$name(record_sum!(@wrap record $($boxed)?)) }
        })*

        impl $sum {
            /// The record's values as the variant of its kind.
            // Not inlined: all crates would then share the decoders of the first one, however little it is optimized.
            pub fn decode(view: &crate::record::RecordView<'_>) -> Result<$sum, crate::record::RecordError> {
                match view.kind {
                    $(<$name as crate::record::Record>::KIND => view.decode_into::<$name, $sum>(),)*
                    _ => Err(view.unknown()),
                }
            }

            /// Whether [`Self::decode`] would succeed.
            #[inline]
            pub fn check(view: &crate::record::RecordView<'_>) -> bool {
                match view.kind {
                    $(<$name as crate::record::Record>::KIND => view.decode::<$name>().is_ok(),)*
                    _ => false,
                }
            }

            /// The same as [`Self::decode`], checked and read by rkyv.
            // Inline, so that it is compiled in `inspect`, for which few crates wait.
            #[inline]
            pub fn decode_by_rkyv(view: &crate::record::RecordView<'_>) -> Result<$sum, crate::record::RecordError> {
                match view.kind {
                    $(<$name as crate::record::Record>::KIND => {
                        view.read_by_rkyv::<$name>().map(|(_, record)| record.into())
                    })*
                    _ => Err(view.unknown()),
                }
            }

            /// Appends the record's bytes to `out`.
            pub fn encode(&self, out: &mut alloc::vec::Vec<u8>) {
                match self { $($sum::$name(record) => crate::record::encode::<$name>(record, out),)* }
            }

            /// Number of the record's kind.
            pub const fn kind(&self) -> u16 {
                match self { $($sum::$name(_) => <$name as crate::record::Record>::KIND,)* }
            }

            /// Every kind: number, name, bytes of the archive.
            pub const KINDS: &[(u16, &str, usize)] = &[
                $((<$name as crate::record::Record>::KIND, stringify!($name), <$name as crate::record::Record>::LENGTH),)*
            ];

            /// Every kind with its fields.
            pub const LAYOUTS: &[crate::record::RecordLayout] =
                &[$(crate::record::RecordLayout::of::<$name>(),)*];

            /// Name of a kind, for stories and errors.
            pub fn kind_name(kind: u16) -> Option<&'static str> {
                match kind { $(<$name as crate::record::Record>::KIND => Some(stringify!($name)),)* _ => None }
            }
        }

        impl $sum {
            /// Schema hashes of the first kind, the first two kinds and so on. New kinds are added last, so the
            /// schema of every released log is one of these.
            pub const SCHEMAS: [u64; $sum::KINDS.len()] = {
                let shapes = [$(<$name as crate::record::Schema>::SCHEMA,)*];
                let mut hashes = [0; $sum::KINDS.len()];
                let mut hash = crate::record::name_hash(stringify!($sum));
                let mut at = 0;
                while at < hashes.len() {
                    hash = crate::record::mix(hash, $sum::KINDS[at].0 as u64);
                    hash = crate::record::mix(hash, shapes[at]);
                    hashes[at] = hash;
                    at += 1;
                }
                hashes
            };
        }

        /// Schema hash of all kinds; stored in every segment header.
        pub const $schemas: u64 = $sum::SCHEMAS[$sum::KINDS.len() - 1];
    };
    (@type $name:ident) => { $name };
    (@type $name:ident $boxed:ident) => { alloc::boxed::Box<$name> };
    (@wrap $record:ident) => { $record };
    (@wrap $record:ident $boxed:ident) => { alloc::boxed::Box::new($record) };
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::*;
    use crate::event::{Event, Trade};
    use crate::feed::FeedEvent;
    use crate::ids::*;
    use crate::number::{Amount, Price, Quantity};
    use crate::text::Text;
    use crate::words::*;

    fn order() -> NewOrder {
        NewOrder {
            envelope: Envelope {
                origin: Origin { node: 1, slot: 2, incarnation: 3, number: 4 },
                session: 5,
                request: 6,
                deadline: Stamp(7),
            },
            request: OrderRequest {
                account: AccountId(8),
                instrument: InstrumentId(9),
                side: Side::Sell,
                kind: OrderKind::StopLossLimit,
                time_in_force: TimeInForce::Ioc,
                stp_mode: StpMode::Decrement,
                quantity_unit: QuantityUnit::Base,
                price: Price(10),
                quantity: Quantity(11),
                stop_price: Price(12),
                client_order_id: Text::new("x-TKT5PX2F").unwrap(),
                strategy_id: -13,
                strategy_type: 14,
            },
            dry_run: true,
        }
    }

    fn encoded() -> Vec<u8> {
        let mut bytes = Vec::new();
        encode(&order(), &mut bytes);
        bytes
    }

    #[test]
    fn a_record_is_read_back_as_it_was_written() {
        let bytes = encoded();
        assert_eq!(bytes.len(), 128);
        let view = RecordView::read(&bytes, 0).unwrap();
        assert_eq!(view.decode::<NewOrder>(), Ok(order()));
        assert_eq!(Command::decode(&view), Ok(Command::NewOrder(order())));
        let archive = view.archive::<NewOrder>().unwrap();
        assert_eq!(archive.request.price.0.to_native(), 10);
        assert_eq!(archive.request.client_order_id.as_str(), "x-TKT5PX2F");
        assert_eq!(core::ptr::from_ref(archive).cast(), bytes[RECORD_HEADER_LENGTH..].as_ptr());
    }

    /// Released bytes never change: this is the picture of docs/internals/format.md, byte by byte.
    #[test]
    fn the_bytes_of_a_trade_are_little_endian_and_without_gaps() {
        let trade = Trade {
            instrument: InstrumentId(0x0403_0201),
            trade: TradeId(5),
            aggregate: AggregateTradeId(6),
            price: Price(7),
            quantity: Quantity(8),
            quote: Amount(-2),
            maker_order: OrderId(9),
            taker_order: OrderId(10),
            taker_side: Side::Sell,
        };
        let mut bytes = Vec::new();
        encode(&trade, &mut bytes);
        let mut expected: Vec<u8> = [0x36, 2, 1, 0, 69, 0, 0, 0, 1, 2, 3, 4].into();
        for id in [5u64, 6, 7, 8] {
            expected.extend(id.to_le_bytes());
        }
        expected.extend((-2i128).to_le_bytes());
        expected.extend(9u64.to_le_bytes());
        expected.extend(10u64.to_le_bytes());
        expected.push(1);
        expected.resize(80, 0);
        assert_eq!(bytes, expected);
    }

    /// Decodes a record with both readers. Returns whether they and `check` agree, and the record encoded
    /// again.
    type Readings = fn(&RecordView<'_>) -> (bool, Option<Vec<u8>>);

    macro_rules! readings {
        ($sum:ident) => {
            |view| {
                let (ours, theirs) = ($sum::decode(view).ok(), $sum::decode_by_rkyv(view).ok());
                let written = ours.as_ref().map(|record| {
                    let mut bytes = Vec::new();
                    record.encode(&mut bytes);
                    bytes
                });
                (ours == theirs && $sum::check(view) == ours.is_some(), written)
            }
        };
    }

    /// Number, name and length of each record kind of an enum.
    type Kinds = &'static [(u16, &'static str, usize)];

    const SUMS: [(Kinds, Readings); 3] = [
        (Command::KINDS, readings!(Command)),
        (Event::KINDS, readings!(Event)),
        (FeedEvent::KINDS, readings!(FeedEvent)),
    ];

    /// A record of zeros, which is valid for every kind.
    fn zeros(kind: u16, length: usize) -> Vec<u8> {
        let total = (RECORD_HEADER_LENGTH + length).next_multiple_of(RECORD_ALIGNMENT);
        let mut zeros = alloc::vec![0; total];
        zeros[..2].copy_from_slice(&kind.to_le_bytes());
        zeros[2] = 1;
        zeros[4..8].copy_from_slice(&(length as u32).to_le_bytes());
        zeros
    }

    /// Mutates records in small steps. Checks that each is accepted or rejected as by rkyv's reader, and that
    /// encoding it again gives the same bytes.
    #[test]
    fn records_are_read_and_rejected_as_by_rkyv() {
        const STEPS: usize = 6_000;
        let mut random = 7_u64;
        let mut below = |bound: usize| {
            random = random.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
            ((random >> 33) % bound as u64) as usize
        };
        for (kinds, readings) in SUMS {
            for &(kind, name, length) in kinds {
                let mut good = zeros(kind, length);
                let (mut taken, mut rejected) = (0, 0);
                for step in 0..STEPS {
                    let mut bytes = good.clone();
                    let end = RECORD_HEADER_LENGTH + length;
                    let at = RECORD_HEADER_LENGTH + below(length);
                    match below(8) {
                        0 => bytes[at] = below(256) as u8,
                        1 => bytes[at..end.min(at + 2)].fill(0),
                        // A two-byte UTF-8 character.
                        2 if at + 2 <= end => bytes[at..at + 2].copy_from_slice(b"\xc3\xa9"),
                        _ => bytes[at] = below(40) as u8,
                    }
                    let view = RecordView::read(&bytes, 0).unwrap();
                    let (is_same, written) = readings(&view);
                    assert!(is_same, "{name}, step {step}: {bytes:?}");
                    match written {
                        Some(written) => {
                            assert_eq!(written, bytes, "{name}, step {step}");
                            (good, taken) = (bytes, taken + 1);
                        }
                        None => rejected += 1,
                    }
                }
                assert!(taken > STEPS / 20, "{name}: {taken} taken, {rejected} refused");
            }
        }
    }

    /// Each byte of each kind in turn.
    #[test]
    fn every_byte_is_read_as_by_rkyv() {
        for (kinds, readings) in SUMS {
            for &(kind, name, length) in kinds {
                let mut read = 0;
                for (at, value) in (8..8 + length).flat_map(|at| [(at, 0), (at, 1), (at, 0xa5)]) {
                    let mut bytes = zeros(kind, length);
                    bytes[at] = value;
                    let (is_same, written) = readings(&RecordView::read(&bytes, 0).unwrap());
                    assert!(is_same, "{name}, byte {at}: {value}");
                    if let Some(written) = written {
                        assert_eq!(written, bytes, "{name}, byte {at}");
                        read += 1;
                    }
                }
                assert!(read > length, "{name}: {read} of {length} bytes");
            }
        }
    }

    #[test]
    fn records_cut_short_or_out_of_range_are_rejected() {
        let bytes = encoded();
        for length in 0..bytes.len() {
            let error = RecordView::read(&bytes[..length], 3).unwrap_err();
            assert_eq!(error, RecordError::Truncated { offset: 3 });
        }
        let side_at = RECORD_HEADER_LENGTH + 30 + 8;
        let text_length_at = RECORD_HEADER_LENGTH + 30 + 37 + 36;
        for (at, value) in [(side_at, 2), (text_length_at, 37), (127, 1)] {
            let mut bytes = bytes.clone();
            bytes[at] = value;
            let decoded = RecordView::read(&bytes, 0).and_then(|view| Command::decode(&view));
            let invalid = RecordError::Invalid { offset: 0, kind: NewOrder::KIND };
            assert_eq!(decoded, Err(invalid), "byte {at}");
        }
        let mut unknown = bytes;
        unknown[2] = 9;
        let decoded = RecordView::read(&unknown, 0).and_then(|view| Event::decode(&view));
        let expected = RecordError::UnknownKind { offset: 0, kind: NewOrder::KIND, version: 9 };
        assert_eq!(decoded, Err(expected));
    }

    #[test]
    fn a_record_of_a_known_kind_is_taken_exactly_if_the_general_reader_decodes_it() {
        let good = encoded();
        let changed = (0..good.len()).flat_map(|at| [0, 1, 2, 37, 0xa5].map(|value| (at, value)));
        let changed = changed.map(|(at, value)| {
            let mut bytes = good.clone();
            bytes[at] = value;
            bytes
        });
        for bytes in changed.chain((0..good.len()).map(|length| good[..length].to_vec())) {
            let view = RecordView::read(&bytes, 0);
            let expected = view.and_then(|view| view.decode::<NewOrder>()).ok();
            let mut records = Records::new(&bytes);
            assert_eq!(records.next_as::<NewOrder>(), expected, "{bytes:?}");
            assert_eq!(records.offset, if expected.is_some() { good.len() } else { 0 });
        }
    }

    #[test]
    fn records_follow_each_other_and_end_at_the_first_error() {
        let mut bytes = encoded();
        Command::Tick(Tick { envelope: Envelope::INTERNAL }).encode(&mut bytes);
        let kinds: Vec<_> = Records::new(&bytes).map(|view| view.map(|view| view.kind)).collect();
        assert_eq!(kinds, [Ok(NewOrder::KIND), Ok(Tick::KIND)]);
        let kinds: Vec<_> = Records::new(&bytes[..bytes.len() - 1]).collect();
        assert_eq!(kinds.len(), 2);
        assert!(kinds[1].is_err());
    }
}
