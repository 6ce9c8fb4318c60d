//! The feed API: the status, books and imbalances of other venues and our own, and a consolidated book. An
//! extension of Binance's API (docs/reference/feed.md).

mod consolidated;
mod payload;
mod queries;
#[cfg(test)]
pub(crate) mod tests;

pub use consolidated::VenueBooks;
pub(crate) use consolidated::consolidated;
pub(crate) use payload::BookRow;
pub use payload::{write_channels, write_update};
pub(crate) use queries::ENDPOINTS;
