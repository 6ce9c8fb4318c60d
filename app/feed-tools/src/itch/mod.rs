//! A receiver of the ITCH feed, and the export of a log as ITCH files.

mod export;
mod listen;
mod print;

pub use export::export;
pub use listen::listen;
pub use print::Output;
