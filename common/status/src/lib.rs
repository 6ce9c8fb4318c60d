//! What the node and the publishers report of themselves. They fill in these types and the gateway shows them, so
//! neither side depends on the other.

mod cluster;
mod publishers;
mod times;

pub use cluster::{ClusterState, MemberHealth, MemberReport, MemberState};
pub use publishers::{FanoutState, ItchState};
pub use times::CommandTimes;
