//! The delay between two batches of a cluster node that shares its cores.
//!
//! A round of replication costs about the same for one command as for fifty. Without a delay the nodes make rounds
//! until the cores are full, at any rate, and nothing is left for a backlog or for a node that returns.

/// Each command of a batch but the first delays the next batch by this much. So a client with one order in flight
/// never waits, and the delay keeps growing only above 10,000 commands a second.
const DELAY_PER_COMMAND_NS: u64 = 100_000;
const DELAY_MAX_NS: u64 = 2_000_000;

#[derive(Debug, Default)]
pub(crate) struct BatchDelay {
    pub(crate) is_enabled: bool,
    /// The commands that were proposed or forwarded in this iteration.
    pub(crate) commands: u64,
    until: u64,
}

impl BatchDelay {
    pub(crate) fn remaining_ns(&self, now: u64) -> u64 {
        self.until.saturating_sub(now)
    }

    pub(crate) fn end_poll(&mut self, now: u64) {
        let commands = std::mem::take(&mut self.commands);
        if self.is_enabled && commands > 1 {
            self.until = now + DELAY_MAX_NS.min((commands - 1) * DELAY_PER_COMMAND_NS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_batch_of_several_commands_delays_the_next() {
        for (is_enabled, commands, expected) in [
            (true, 0, 0),
            (true, 1, 0),
            (true, 3, 200_000),
            (true, 900, DELAY_MAX_NS),
            (false, 900, 0),
        ] {
            let mut delay = BatchDelay { is_enabled, commands, until: 0 };
            delay.end_poll(7);
            assert_eq!(delay.remaining_ns(7), expected);
            delay.end_poll(8);
            assert_eq!(delay.remaining_ns(7 + expected), 0, "an idle iteration adds nothing");
        }
    }
}
