//! Runs a feed of live or generated venues from its settings, and supplies the mirrors of an exchange with their books,
//! rules and candle history.

pub mod generated;
pub mod generated_venues;
pub mod history;
pub mod known_sources;
pub mod mirroring;
pub mod rules;
pub mod serving;
pub mod venues;
