//! The exchange's part of the report of `drill bot`: its outages and losses, beside the time until the bot traded again.

use std::collections::HashMap;

use certify::drill_report::DrillFinding;
use certify::judge::{Finding, Outcome};
use certify::record::{Entry, Kind, Response};
use certify::text::{Millis, duration};
use cli_support::text::count;
use html_page::escaped;
use serde_json::Value;

use crate::audit::OrderIdentity;
use crate::fault::Fault;
use crate::recovery::time_text;
use crate::report::{Grid, Report, json, outage_grid};

/// The violations that a finding quotes.
const VIOLATIONS_SHOWN_MAX: usize = 3;
const NOTES: &str = "\
    <dt>Outage<dd>The longest time in which no node served an order, although that was unusual before the fault. \
    The drill measures it with orders of its own, which never trade.\
    <dt>Downtime<dd>All outages of the worst run together.\
    <dt>Lost orders<dd>Acknowledged orders of the bot or the drill that a node's log lacks.\
    <dt>Traded again<dd>The longest time from a fault until the bot had a new order accepted. It includes the pauses of \
    the bot's strategy.";

/// A fault, and the time until the next one.
pub(crate) struct FaultPeriod {
    pub(crate) fault: Fault,
    pub(crate) began: Millis,
    /// The start of the exchange's longest outage, or else of the fault. A user's command takes effect later than it
    /// begins.
    pub(crate) outage_began: Millis,
    pub(crate) over: Millis,
}

/// The bot's requests that send orders, with their responses.
fn order_calls(record: &[Entry]) -> impl Iterator<Item = (Millis, &Entry, &Response)> {
    let mut sent_at = HashMap::new();
    record.iter().filter_map(move |entry| match &entry.kind {
        Kind::Request(request) if request.sends_order() => {
            sent_at.insert(entry.number, entry.time);
            None
        }
        Kind::Response(response) => Some((sent_at.remove(&response.request)?, entry, response)),
        _ => None,
    })
}

/// Each spot order that was acknowledged to the bot, with the time of the response.
pub(crate) fn acknowledged_orders(record: &[Entry]) -> Vec<(Millis, OrderIdentity)> {
    let mut orders = Vec::new();
    for (_, entry, response) in order_calls(record).filter(|(.., response)| response.is_success()) {
        let body = &response.body;
        let of_list = body["orderReports"].as_array().into_iter().flatten();
        let reports = [body, &body["newOrderResponse"]].into_iter().chain(of_list);
        // The responses of futures have no such time.
        let of_spot = reports.filter(|report| report["transactTime"].is_u64());
        for report in of_spot {
            let Some(id) = report["orderId"].as_u64() else { continue };
            let client_id = report["clientOrderId"].as_str().unwrap_or_default().to_owned();
            orders.push((entry.time, OrderIdentity { id, client_id }));
        }
    }
    orders
}

impl FaultPeriod {
    /// The time from the fault to the first accepted order that was sent after the fault had taken effect.
    pub(crate) fn traded_again_after(&self, record: &[Entry]) -> Option<Millis> {
        let has_failed = |entry: &&Entry| {
            (self.began..self.over).contains(&entry.time)
                && matches!(&entry.kind, Kind::Response(response)
                    if response.leaves_outcome_unknown() || response.status >= Some(500))
        };
        let first_failure = record.iter().find(has_failed).map_or(0, |entry| entry.time);
        let since = self.outage_began.max(first_failure);
        let (_, accepted, _) = order_calls(record)
            .find(|(sent_at, _, response)| *sent_at >= since && response.is_success())?;
        Some(accepted.time.saturating_sub(self.began))
    }
}

/// The results of the exchange and of the bot for each kind of fault.
pub(crate) struct BotOutages<'a> {
    pub(crate) exchange: &'a Report,
    pub(crate) periods: &'a [FaultPeriod],
    pub(crate) record: &'a [Entry],
}

impl BotOutages<'_> {
    /// The checks `outage` and `losses`.
    pub(crate) fn findings(&self) -> Vec<DrillFinding> {
        let row = |name: &str, (outcome, evidence)| DrillFinding {
            name: name.to_owned(),
            finding: Finding { outcome, evidence, entry: None },
            began: None,
        };
        vec![row("outage", self.outage()), row("losses", self.losses())]
    }

    fn outage(&self) -> (Outcome, String) {
        let rows = &self.exchange.rows;
        let Some(worst) = rows.iter().max_by_key(|row| row.downtime.longest_us) else {
            return (Outcome::NotTried, "no fault was injected".to_owned());
        };
        let missed = rows.iter().filter_map(|row| row.recovery.missed_rto(row.fault.title()));
        let missed = Vec::from_iter(missed);
        if !missed.is_empty() {
            return (Outcome::Failed, missed.join("; "));
        }
        let longest = time_text(worst.downtime.longest_us);
        let rto = time_text(worst.recovery.rto_us);
        (Outcome::Passed, format!("the exchange's longest outage was {longest}; the RTO is {rto}"))
    }

    fn losses(&self) -> (Outcome, String) {
        let mut violations = self.exchange.all_violations();
        if violations.len() > VIOLATIONS_SHOWN_MAX {
            let more = violations.drain(VIOLATIONS_SHOWN_MAX..).count();
            violations.push(format!("and {}", count(more, "more violation")));
        }
        if !violations.is_empty() {
            return (Outcome::Failed, violations.join("; "));
        }
        match self.exchange.incompleteness() {
            Some(reason) => (Outcome::Unclear, reason),
            None => {
                let text = "every node has each acknowledged order, and executed none twice";
                (Outcome::Passed, text.to_owned())
            }
        }
    }

    /// The longest time of all runs. `None` if the bot placed no order after one of them.
    fn traded_again_after(&self, fault: Fault) -> Option<Millis> {
        let mut periods = self.periods.iter().filter(|period| period.fault == fault);
        periods.try_fold(0, |longest, period| {
            Some(period.traded_again_after(self.record)?.max(longest))
        })
    }

    pub(crate) fn grid(&self) -> Grid {
        let mut grid = outage_grid(self.exchange);
        grid.headings.push("Bot traded again after");
        for (shown, row) in grid.rows.iter_mut().zip(&self.exchange.rows) {
            let time = self.traded_again_after(row.fault);
            shown.cells.push(time.map_or_else(|| "no new order".to_owned(), duration));
        }
        grid
    }

    /// `bot_conclusion` leaves out the checks of the exchange.
    pub(crate) fn html(&self, bot_conclusion: &str) -> String {
        let (_, outage) = self.outage();
        let (_, losses) = self.losses();
        format!(
            "<h2>The exchange and the bot</h2>\n<dl class=\"facts\"><dt>Cluster<dd>{}<dt>Outage<dd>{}<dt>Losses<dd>{}\
             <dt>Bot<dd>{}</dl>\n<br><div class=\"kinds\" tabindex=\"0\">{}</div>\n<br><dl class=\"facts command\">{NOTES}</dl>\n",
            escaped(&self.exchange.conditions.cluster_text()),
            escaped(&outage),
            escaped(&losses),
            escaped(bot_conclusion),
            self.grid().html()
        )
    }

    /// The objects of `drill failover`, each with the bot's time.
    pub(crate) fn json(&self) -> Value {
        let rows = self.exchange.rows.iter().map(|row| {
            let mut object = json::fault(row);
            object["botTradedAgainMs"] = self.traded_again_after(row.fault).into();
            object
        });
        rows.collect()
    }
}

/// Adds the acknowledged orders of the bot that the log lacks, each to the row of the fault that followed it.
pub(crate) fn add_lost_orders(
    exchange: &mut Report,
    periods: &[FaultPeriod],
    lost: &[(Millis, OrderIdentity)],
) {
    for (time, OrderIdentity { id, .. }) in lost {
        exchange
            .violations
            .push(format!("order {id} was acknowledged to the bot and is missing in the log"));
        let period = periods.iter().find(|period| period.outage_began >= *time).or(periods.last());
        let fault = period.map(|period| period.fault);
        if let Some(row) = exchange.rows.iter_mut().find(|row| Some(row.fault) == fault) {
            row.recovery.loss.orders += 1;
            row.counts.lost += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use certify::record::{Params, Request};
    use serde_json::json;

    use super::*;
    use crate::report::limits::kills_with_outages;

    /// Each order has the times of its request and its response, and its id unless the response was lost.
    fn record(orders: &[(Millis, Millis, Option<u64>)]) -> Vec<Entry> {
        let mut record = Vec::new();
        for &(sent, answered, id) in orders {
            let number = record.len() as u64 + 1;
            let request =
                Request { method: "order.place".to_owned(), params: Params::new(), api: None };
            let response = Response {
                request: number,
                status: id.map(|_| 200),
                body: json!({ "orderId": id, "clientOrderId": "own", "transactTime": answered }),
                delivered: id.is_some(),
                ..Response::default()
            };
            record.push(Entry { number, time: sent, connection: 1, kind: Kind::Request(request) });
            let kind = Kind::Response(response);
            record.push(Entry { number: number + 1, time: answered, connection: 1, kind });
        }
        record
    }

    const PERIOD: FaultPeriod =
        FaultPeriod { fault: Fault::Kill, began: 1_000, outage_began: 1_200, over: 9_000 };

    #[test]
    fn an_order_from_before_the_effect_of_a_fault_is_not_the_bots_return() {
        let before = (1_100, 1_110, Some(1));
        for (orders, expected) in [
            (vec![before], None),
            (vec![before, (1_250, 1_700, Some(2))], Some(700)),
            (
                vec![(1_210, 1_220, Some(1)), (1_300, 1_400, None), (4_000, 4_010, Some(2))],
                Some(3_010),
            ),
        ] {
            assert_eq!(PERIOD.traded_again_after(&record(&orders)), expected, "{orders:?}");
        }
    }

    #[test]
    fn a_long_outage_and_a_lost_order_of_the_bot_each_fail_their_check() {
        let record = record(&[(900, 910, Some(7)), (950, 960, None)]);
        let acknowledged = acknowledged_orders(&record);
        assert_eq!(acknowledged, [(910, OrderIdentity { id: 7, client_id: "own".to_owned() })]);
        for (outage_us, lost, expected) in [
            (8_640_000, &[][..], [Outcome::Passed, Outcome::Passed]),
            (8_640_001, &[], [Outcome::Failed, Outcome::Passed]),
            (1_000, &acknowledged[..], [Outcome::Passed, Outcome::Failed]),
        ] {
            let mut exchange = Report::of(&kills_with_outages(&[&[outage_us]]), false);
            add_lost_orders(&mut exchange, &[PERIOD], lost);
            let results = BotOutages { exchange: &exchange, periods: &[PERIOD], record: &record };
            let outcomes = Vec::from_iter(results.findings().iter().map(|row| row.finding.outcome));
            assert_eq!(outcomes, expected);
            assert_eq!(results.json()[0]["lost"], lost.len());
            assert!(results.grid().text().contains(&time_text(outage_us)));
        }
    }
}
