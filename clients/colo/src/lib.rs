//! A co-location client that trades from the exchange's own machine, without a socket. Commands go into a
//! ring in shared memory, and results are read from the event log.
//!
//! A [`Session`] belongs to one account. Its orders have the same checks, limits and ids as those of the API,
//! and are all canceled when the program ends, however it ends. `examples/maker.rs` is a complete program.
//! An [`EventFollower`] reads all events without an account, as in `examples/trades.rs`.
//! docs/reference/colo.md is the manual.

mod admit;
mod feed;
mod refusal;
mod session;
mod views;

pub use accounts::{Account, Balance, Order};
pub use bus::{
    EXIT_MEMORY_LOST, EventFollower, EventPosition, Followed, PublishedEvent, is_of_shared_file,
};
pub use feed::Feed;
pub use marketdata::{FeedUpdate, ObiDepth, ObiDepths, Signals};
pub use marketdata::{Instrument, Market};
pub use protocol;
pub use refusal::NotSent;
pub use session::Session;
pub use views::{Answer, Request, Update};
