//! How every part of the exchange speaks and listens: commands go in through a [`Slot`], and what
//! happened is read from the event log by an [`EventReader`].

mod events;
mod kept;
mod place;
mod readers;
mod slot;
mod waker;

pub use events::{EventReader, OtherHistory, Seen};
pub use kept::{KeptViews, Parts};
pub use place::{NODE_NAME, NodeFile, Place, runtime_folder};
pub use readers::Readers;
pub use slot::{Executions, Slot, places_an_order};
pub use waker::Waker;
