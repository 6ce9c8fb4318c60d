//! Fault rules: their types, parser, checks and descriptions.

pub(crate) mod check;
pub(crate) mod describe;
mod fields;
mod parse;
pub(crate) mod target;
#[cfg(test)]
mod tests;
pub(crate) mod types;

pub use types::{Definition, Rule};
