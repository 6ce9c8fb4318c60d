//! The names of the exchange's threads that the simulated clock treats specially. It finds them by these names.

pub const ORDERS: &str = "orders";
pub const VIEWS: &str = "views";
pub const WRITER: &str = "writer";
pub const MIRROR: &str = "mirror";
pub const NODE: &str = "node";

/// The threads that serve clients.
pub const GATEWAY: &[&str] = &[ORDERS, VIEWS, WRITER];
