//! The interface that each export format implements.

use std::fs::File;
use std::io::BufWriter;

use crate::read::error::Error;
use crate::tables::Kind;
use crate::value::Value;

/// Writes rows of one table.
pub trait Sink {
    fn row(&mut self, row: &[Value<'_>]) -> Result<(), Error>;

    /// Flushes the buffered output after the last row.
    fn end(self: Box<Self>) -> Result<(), Error>;
}

pub(super) type Out = BufWriter<File>;

/// The columns of a file.
pub struct Schema<'a> {
    pub name: &'a str,
    /// The name and the kind of each, and whether it may be empty.
    pub columns: Vec<(&'a str, Kind, bool)>,
    /// The decimal places of numbers and amounts.
    pub decimals: u32,
}
