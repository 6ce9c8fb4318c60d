//! The check of the ITCH feed. A receiver runs through all faults and loses some packets on purpose.
//!
//! | module | what it is |
//! |---|---|
//! | `receiver` | the receiver's thread, and the comparison with each node's retransmissions and depth |
//! | `record` | the messages seen so far, and the violations among them |
//! | `market` | resting orders, and `GET depth` |

mod market;
mod receiver;
mod record;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::Result;
use itch::receiver::Addresses;
use load::LoadSymbol;
use sdk::Credentials;

use crate::cluster::InterruptCheck;
use crate::verdict::{Check, Verdict};
pub use market::Depth;
use market::Market;
pub use receiver::Receiver;

/// The time within which the receiver must have a message, and each node must retransmit it.
const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) enum FeedCheck {
    Running(Box<(Receiver, Market)>),
    LeftOut(String),
}

impl FeedCheck {
    /// Joins the feed. `credentials` are those of an account that no trader uses.
    pub(super) fn start(
        addresses: Addresses,
        nodes: &[String],
        symbol: LoadSymbol,
        credentials: Credentials,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<FeedCheck> {
        let market = Market { nodes: nodes.to_vec(), symbol, credentials };
        let receiver = Receiver::start(addresses)?;
        market.place_resting_orders(TIMEOUT)?;
        receiver.wait_for_position(TIMEOUT, interrupt_check)?;
        Ok(FeedCheck::Running(Box::new((receiver, market))))
    }

    /// Call it when all nodes are back after a fault.
    pub(super) fn compare_retransmissions(&mut self) -> Result<()> {
        match self {
            FeedCheck::Running(parts) => parts.0.compare_retransmissions(TIMEOUT),
            FeedCheck::LeftOut(_) => Ok(()),
        }
    }

    /// Call it when the traders have stopped and the nodes still run.
    pub(super) fn finish(self, elections: u64) -> Result<Check> {
        let verdict = match self {
            FeedCheck::LeftOut(reason) => Verdict::LeftOut(reason),
            FeedCheck::Running(parts) => {
                let (mut receiver, market) = *parts;
                // A receiver that has these in its book has read the feed to its end.
                market.place_resting_orders(TIMEOUT)?;
                receiver.compare_retransmissions(TIMEOUT)?;
                let (symbol, nodes) = (&market.symbol.symbol, market.nodes.len());
                receiver.finish(symbol, nodes, &|node| market.depth(node), elections, TIMEOUT)?
            }
        };
        Ok(Check { name: "ITCH feed", verdict })
    }
}
