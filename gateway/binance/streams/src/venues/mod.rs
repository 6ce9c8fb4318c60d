//! The JSON of other venues' books and our own: status, imbalances and a consolidated book. The streams and the
//! routes below `/feed` both write it (docs/reference/feed.md).

mod consolidated;
mod payload;

pub(crate) use consolidated::consolidated;
pub use consolidated::{ConsolidatedView, VenueBooks};
pub use payload::{
    BookRow, OWN_SCALE, OWN_VENUE, own_names, write_best, write_channels, write_levels,
    write_sample, write_update,
};
