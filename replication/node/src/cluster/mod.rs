//! The node as a member of a cluster. Consensus itself is in the [`replication`] crate.
//!
//! | files | purpose |
//! |---|---|
//! | `config`, `links` | cluster configuration; connections to the other nodes |
//! | `encryption` | whether the cluster requires encrypted links |
//! | `status`, `status_publisher`, `view`, `status_logger` | cluster status: shared and logged |
//! | `health`, `health_exchange` | comparison of clocks, versions and state hashes between nodes |
//! | `status_exchange` | round trip times, and each node's current capabilities |
//! | `lag` | how far this node is behind |
//! | `clocks` | cluster time: the median of the nodes' clocks |
//! | `snapshot_messages`, `snapshot_sender`, `snapshot_receiver` | snapshot transfer to a node that is too far behind |
//! | `outgoing_snapshot`, `incoming_snapshot`, `received_snapshot` | the files at both ends of a transfer, also to a standby |

mod clocks;
pub(crate) mod config;
pub(crate) mod encryption;
pub(crate) mod health;
mod health_exchange;
pub(crate) mod incoming_snapshot;
mod lag;
pub(crate) mod links;
pub(crate) mod outgoing_snapshot;
pub(crate) mod received_snapshot;
mod snapshot_messages;
pub(crate) mod snapshot_receiver;
mod snapshot_sender;
#[cfg(test)]
mod snapshot_tests;
pub(crate) mod status;
mod status_exchange;
mod status_logger;
pub(crate) mod status_publisher;
pub(crate) mod view;
