//! Descriptions of the types inside records, from which common/protocol/RECORDS.md is generated. They are no
//! part of a schema hash.

/// The byte layout of a type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    /// An integer or a `bool`, by its Rust name.
    Primitive(&'static str),
    /// A named wrapper of an integer.
    Newtype { name: &'static str, inner: &'static str },
    /// UTF-8 text of at most `capacity` bytes.
    Text { capacity: usize },
    /// At most `capacity` opaque bytes.
    Bytes { capacity: usize },
    /// A fixed number of elements.
    Array { element: &'static Layout, length: usize },
    /// One byte: the index of a variant.
    Enum { name: &'static str, variants: &'static [&'static str] },
    /// Fields in this order, without padding.
    Struct { name: &'static str, fields: &'static [(&'static str, Layout)] },
}
