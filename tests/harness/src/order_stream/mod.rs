//! A subscriber of the stream `<symbol>@orders`, and the book that it keeps.

pub mod follower;
pub mod local_book;

pub use follower::{Follower, displayed};
pub use local_book::{Gap, LocalBook};
