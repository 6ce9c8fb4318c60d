//! The message bus between a node and all other components: commands are sent through a [`Slot`], and
//! events are read from the event log with an [`EventReader`]. Another process on the node's machine opens
//! the [`Bus`] and becomes an [`ExternalProducer`].

mod cancel_on_disconnect;
mod data_dir;
mod events;
mod external_producer;
mod feed_reader;
mod fingerprint;
mod follower;
mod position;
mod readers;
mod saved_views;
mod shared;
mod slot;
mod wake_pipe;
mod waker;

pub use cancel_on_disconnect::CancelOnDisconnect;
pub use data_dir::{DataDir, NODE_NAME, NodeFile, runtime_folder};
pub use events::{EventReader, HistoryMismatch, LoggedEvent};
pub use external_producer::{EXTERNAL_SLOTS, ExternalProducer, ring_file};
pub use feed_reader::{FEED_FOLDER, FeedPoll, FeedReader, HEARTBEAT_MAX_NS};
pub use fingerprint::{Fingerprint, LogMatch};
pub use follower::{EventFollower, Followed, PublishedEvent};
pub use position::EventPosition;
pub use readers::Readers;
pub use saved_views::{SavedViews, ViewParts};
pub use shared::{Bus, is_of_shared_file};
pub use slot::{ExecutionTracker, Slot};
pub use store::map::{EXIT_MEMORY_LOST, exit_on_lost_memory};
pub use wake_pipe::{WakePipe, WakePipes};
pub use waker::{InlineRunner, Waker};
