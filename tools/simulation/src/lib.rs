//! `outcry simulate`: a seeded random market through the real path.
//!
//! Several producers push commands into rings of their own and read their answers from the event
//! log; one more reader checks what every reader may rely on. It can be killed and started again
//! on the same folder at any moment, where it goes on.

mod answer;
mod check;
mod lifecycle;
mod lockstep;
mod options;
mod producer;
mod summary;
mod threaded;
mod venue;

pub use answer::{Answer, Answers};
pub use lockstep::Lockstep;
pub use options::{Planner, Simulation};
pub use summary::Summary;
pub use threaded::run;
