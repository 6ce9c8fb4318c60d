//! Shows, records and exports market data: the work of `outcry feed` and `outcry itch`.

pub mod check;
pub mod export;
pub mod itch;
pub mod read;
pub mod record;
pub mod replay;
mod table;
pub mod watch;
