//! The user's targets for the outage (RTO) and the loss (RPO) of a fault.

use std::time::Duration;

use cli_support::text::count;
use serde_json::{Value, json};

use crate::requests::Request;

/// The downtime per day that an availability of 99.99 % allows.
pub(crate) const DOWNTIME_BUDGET_US: u64 = 8_640_000;

/// `--rto` and `--rpo`, if they are given.
#[derive(Debug, Clone, Copy, Default)]
pub struct RecoveryTargets {
    pub rto: Option<Duration>,
    pub rpo: Option<Duration>,
}

impl RecoveryTargets {
    pub(crate) fn rto_us(&self) -> u64 {
        self.rto.map_or(DOWNTIME_BUDGET_US, microseconds)
    }

    /// `--rto`, or its default.
    pub(crate) fn outage_max(&self) -> Duration {
        Duration::from_micros(self.rto_us())
    }

    pub(crate) fn rpo_us(&self) -> Option<u64> {
        self.rpo.map(microseconds)
    }
}

fn microseconds(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

/// Acknowledged orders and cancels that are gone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Loss {
    pub(crate) orders: u64,
    /// The time of trading that they cover.
    pub(crate) span_us: u64,
}

impl Loss {
    /// The span goes from the oldest one's response to the fault, or to the newest one's response if that is later.
    pub(crate) fn of<'a>(lost: impl Iterator<Item = &'a Request>, fault_us: u64) -> Loss {
        let responses_us = Vec::from_iter(lost.map(|request| request.ended_us));
        let end_us = responses_us.iter().copied().fold(fault_us, u64::max);
        let start_us = responses_us.iter().copied().min().unwrap_or(end_us);
        Loss { orders: responses_us.len() as u64, span_us: end_us - start_us }
    }
}

/// The outage and the loss of one kind of fault, beside their targets.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Recovery {
    /// `None` for a step that has no outage of its own.
    pub(crate) outage_us: Option<u64>,
    pub(crate) rto_us: u64,
    /// The outages of one run together, which must stay within a day's budget. `None` with `--rto`.
    pub(crate) downtime_us: Option<u64>,
    pub(crate) loss: Loss,
    /// `None` allows any loss.
    pub(crate) rpo_us: Option<u64>,
    /// The trading that the nodes' durability allows this fault to lose. The drill's own timing may lose less.
    pub(crate) possible_loss: Duration,
}

impl Recovery {
    /// The headings of [`Recovery::cells`].
    pub(crate) const HEADINGS: [&str; 6] =
        ["Outage", "RTO", "Lost orders", "Lost time", "RPO", "Targets"];

    pub(crate) fn cells(&self) -> [String; 6] {
        [
            self.outage_us.map_or_else(|| "-".to_owned(), time_text),
            time_text(self.rto_us),
            self.loss.orders.to_string(),
            time_text(self.loss.span_us),
            self.rpo_us.map_or_else(|| "none".to_owned(), time_text),
            self.verdict().to_owned(),
        ]
    }

    pub(crate) fn verdict(&self) -> &'static str {
        if self.is_met() { "met" } else { "missed" }
    }

    pub(crate) fn possible_loss_text(&self) -> String {
        match self.possible_loss {
            Duration::MAX => "no limit".to_owned(),
            time => time_text(microseconds(time)),
        }
    }

    pub(crate) fn is_met(&self) -> bool {
        self.meets_rto() && self.meets_budget() && self.meets_rpo()
    }

    fn meets_rto(&self) -> bool {
        self.outage_us.is_none_or(|outage_us| outage_us <= self.rto_us)
    }

    fn meets_budget(&self) -> bool {
        self.downtime_us.is_none_or(|downtime_us| downtime_us <= DOWNTIME_BUDGET_US)
    }

    pub(crate) fn meets_rpo(&self) -> bool {
        self.has_lost_within_rpo()
            && self.rpo_us.is_none_or(|rpo_us| microseconds(self.possible_loss) <= rpo_us)
    }

    fn has_lost_within_rpo(&self) -> bool {
        match self.rpo_us {
            None => true,
            // A single order covers no time.
            Some(0) => self.loss.orders == 0,
            Some(rpo_us) => self.loss.span_us <= rpo_us,
        }
    }

    /// A sentence if an outage, or the downtime, was too long.
    pub(crate) fn missed_rto(&self, title: &str) -> Option<String> {
        let [outage, rto, ..] = self.cells();
        if !self.meets_rto() {
            return Some(format!("{title}: the outage lasted {outage}; the RTO is {rto}"));
        }
        if self.meets_budget() {
            return None;
        }
        Some(format!(
            "{title}: the outages of one run lasted {} together; a day's budget is {}, and --rto \
             judges each outage by itself",
            time_text(self.downtime_us.unwrap_or(0)),
            time_text(DOWNTIME_BUDGET_US)
        ))
    }

    /// One sentence for each missed target.
    pub(crate) fn missed(&self, title: &str) -> Vec<String> {
        let [_, _, _, span, rpo, _] = self.cells();
        let mut missed = Vec::from_iter(self.missed_rto(title));
        if !self.has_lost_within_rpo() {
            let orders = count(self.loss.orders as usize, "acknowledged order");
            missed.push(format!(
                "{title}: {orders} lost, from up to {span} of trading; the RPO is {rpo}"
            ));
        } else if !self.meets_rpo() {
            let possible = match self.possible_loss {
                Duration::MAX => {
                    "durability memory can lose all since the last snapshot".to_owned()
                }
                interval => format!(
                    "durability async can lose {} (log.async_interval_ms)",
                    time_text(microseconds(interval))
                ),
            };
            missed.push(format!("{title}: {possible}; the RPO is {rpo}"));
        }
        missed
    }

    pub(crate) fn json(&self) -> Value {
        json!({
            "outageUs": self.outage_us,
            "rtoUs": self.rto_us,
            "lostOrders": self.loss.orders,
            "lostUs": self.loss.span_us,
            "possibleLossUs": (self.possible_loss != Duration::MAX).then(|| microseconds(self.possible_loss)),
            "rpoUs": self.rpo_us,
            "isMet": self.is_met(),
        })
    }

    /// The cells in one line, for a format without tables.
    pub(crate) fn line(&self, title: &str) -> String {
        let [outage, rto, orders, span, rpo, verdict] = self.cells();
        format!(
            "{title}: outage {outage} (RTO {rto}); lost orders {orders}, lost time {span} (RPO {rpo}); targets {verdict}"
        )
    }
}

/// As in `0`, `4.1 ms` or `8.64 s`. It rounds up, so that a time above a target does not look like the target.
pub(crate) fn time_text(us: u64) -> String {
    if us == 0 {
        "0".to_owned()
    } else if us < 1_000_000 {
        let tenths = us.div_ceil(100);
        format!("{}.{} ms", tenths / 10, tenths % 10)
    } else {
        let hundredths = us.div_ceil(10_000);
        format!("{}.{:02} s", hundredths / 100, hundredths % 100)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_met_up_to_its_value_and_an_rpo_of_zero_allows_no_order() {
        for (outage_us, orders, span_us, rpo_us, missed) in [
            (1_000, 0, 0, Some(0), ""),
            (1_001, 0, 0, Some(0), "x: the outage lasted 1.1 ms; the RTO is 1.0 ms"),
            (
                0,
                1,
                0,
                Some(0),
                "x: 1 acknowledged order lost, from up to 0 of trading; the RPO is 0",
            ),
            (0, 9, 2_000_000, Some(2_000_000), ""),
            (
                0,
                9,
                2_000_001,
                Some(2_000_000),
                "x: 9 acknowledged orders lost, from up to 2.01 s of trading; the RPO is 2.00 s",
            ),
            (0, 9, 2_000_001, None, ""),
        ] {
            let loss = Loss { orders, span_us };
            let recovery = Recovery {
                outage_us: Some(outage_us),
                rto_us: 1_000,
                downtime_us: None,
                loss,
                rpo_us,
                possible_loss: Duration::ZERO,
            };
            assert_eq!(recovery.missed("x").concat(), missed);
            assert_eq!(recovery.is_met(), missed.is_empty());
        }
    }
}
