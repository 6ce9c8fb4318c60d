//! The marks and the funding of a recorded contract from before the replay.

use feed::update::Change;
use marketdata::{ContractPast, Funding, PriceCandles};
use protocol::{MINUTE_NS, Price, Stamp};

/// The candles that are kept of each interval.
const CANDLES_MAX: usize = 5_000;

#[derive(Debug, Default)]
pub(crate) struct ContractPastBuilder {
    prices: Option<PriceCandles>,
    fundings: Option<Vec<Funding>>,
    mark: Price,
    /// After this, the traded price is the mark.
    mark_valid_until: Stamp,
    /// The time of the next payment, and its rate if that is known.
    next: Option<(Stamp, Option<i64>)>,
}

impl ContractPastBuilder {
    /// `now` is the exchange's time, which is `shift_ns` after the recorded one.
    pub(crate) fn apply(&mut self, change: &Change, now: Stamp, shift_ns: i64) {
        let shifted = |time: Stamp| Stamp(time.0.saturating_add_signed(shift_ns));
        match *change {
            Change::Mark { mark, index, until } if !mark.is_zero() => {
                (self.mark, self.mark_valid_until) = (mark, shifted(until));
                self.prices
                    .get_or_insert_with(|| PriceCandles::new(CANDLES_MAX))
                    .add(now, mark, index);
            }
            Change::Trade { price, .. } if now > self.mark_valid_until => {
                self.mark = price;
                self.prices.iter_mut().for_each(|it| it.add(now, price, price));
            }
            Change::FundingRate { rate, time } => {
                let (due, known) = self.next.unwrap_or_default();
                let (time, fundings) = (
                    if time.0 == 0 { due } else { shifted(time) },
                    self.fundings.get_or_insert_default(),
                );
                let is_paid =
                    due.0 > 0 && due < time && due.0 <= now.0 + MINUTE_NS && !self.mark.is_zero();
                fundings.extend(known.filter(|_| is_paid).map(|rate| Funding {
                    time: due,
                    rate,
                    mark: self.mark,
                }));
                self.next = Some((time, rate.or(known)));
            }
            _ => {}
        }
    }

    /// The replay pays what is due from `end` on.
    pub(crate) fn finish(mut self, end: Stamp) -> ContractPast {
        self.fundings.iter_mut().for_each(|all| all.retain(|it| it.time < end));
        ContractPast { prices: self.prices, fundings: self.fundings }
    }
}
