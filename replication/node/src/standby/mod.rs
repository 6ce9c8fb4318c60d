//! The standby: a copy of the exchange at another site, which executes the primary's command log outside of
//! consensus (docs/internals/standby.md). A *site* is a single node or a cluster.
//!
//! | files | purpose |
//! |---|---|
//! | `role_file`, `folder` | the file that marks a standby, and the check before a start |
//! | `flags` | state shared between the stages and the link threads |
//! | `links`, `session`, `messages`, `peers` | the threads, one connection, its messages, and the status of each peer |
//! | `sender`, `sent_points`, `retention_holds` | on the primary: sends frames and snapshots, remembers how far, and keeps the log after a snapshot |
//! | `follower`, `snapshot_fetch`, `lag` | on the standby: receives them, and measures the lag |
//! | `differences` | on the standby: compares settings and clocks |
//! | `site` | the node's status, and the shared state of the link threads |
//! | `promotion`, `rejoin` | the operator's commands |
//! | `reboots` | whether a reboot may have taken the end of a log |

mod differences;
mod fetch_pause;
pub(crate) mod flags;
pub(crate) mod folder;
mod follower;
mod lag;
pub(crate) mod links;
mod messages;
mod peers;
mod promotion;
pub(crate) mod reboots;
pub(crate) mod rejoin;
mod retention_holds;
pub(crate) mod role_file;
mod sender;
mod sent_points;
mod session;
pub(crate) mod site;
mod snapshot_fetch;
