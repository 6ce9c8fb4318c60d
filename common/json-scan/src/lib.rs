//! A JSON scanner that reads values in place, without building a tree. The gateway reads requests with it, and
//! the feed adapter the messages of venues.
//!
//! Values that are skipped are still validated. Tests and fuzz targets use `serde_json` as the oracle.

mod plain;
mod scanner;
mod special;
#[cfg(test)]
mod tests;

pub use scanner::{JsonScanner, ParseError};
pub use special::{eight_digits, first_special};
