//! Status types of the node and the publishers. Those fill them in and the gateway serves them, so neither side
//! depends on the other.

mod cluster;
mod lag;
mod placement;
mod publishers;
mod site;
mod times;
mod waiting;

pub use cluster::{ClusterState, MemberHealth, MemberReport, MemberState};
pub use lag::Lag;
pub use placement::EnginePlacement;
pub use publishers::{FanoutState, ItchState};
pub use site::{FollowState, Promotion, SiteRole, SiteState, StandbyState, Takeover};
pub use times::CommandTimes;
pub use waiting::WaitStrategy;
