//! The parts of an account, which are spot and each futures wallet, and their total in one currency.

use protocol::{Amount, AssetId, Stamp};
use rkyv::{Archive, Deserialize, Serialize};

use crate::events::EventTracker;
use crate::growth::Growth;
use crate::history::EquityPoint;
use crate::prices::Prices;

/// In a list of parts, spot comes first. Its quote asset is the currency of the total.
#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub(crate) struct Part {
    pub(crate) events: EventTracker,
    /// The spot asset in which it counts.
    pub(crate) asset: String,
}

/// Converts the amounts of a part to the currency of the total.
#[derive(Clone, Copy)]
pub(crate) struct Conversion<'a>(Option<(&'a Prices, AssetId)>);

impl<'a> Conversion<'a> {
    /// `None` while no spot price connects the part's asset with the currency.
    pub(crate) fn for_part(parts: &'a [Part], part: &Part) -> Option<Conversion<'a>> {
        let prices = &parts[0].events.tracker.prices;
        if part.asset == prices.quote_name {
            return Some(Conversion(None));
        }
        Some(Conversion(Some((prices, prices.valued(&part.asset)?))))
    }

    pub(crate) fn of(self, amount: i128) -> i128 {
        self.0.map_or(amount, |(prices, asset)| prices.value(asset, amount))
    }

    pub(crate) fn amount(self, amount: Amount) -> Amount {
        Amount(self.of(amount.0))
    }
}

/// The whole account as of the last measurement.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Total {
    /// What has been paid into each part, in that part's asset.
    paid_in: Vec<i128>,
    pub(crate) from: Option<Stamp>,
    pub(crate) has_started: bool,
    pub(crate) start_value: i128,
    pub(crate) transfers: i128,
    pub(crate) value: i128,
    pub(crate) growth: Growth,
}

impl Total {
    /// Values the parts. Returns `None` as long as the account has had no funds.
    pub(crate) fn measure(&mut self, parts: &[Part], now: Stamp) -> Option<EquityPoint> {
        let mut arrived = 0;
        self.value = 0;
        self.growth.may_be_negative = parts[0].events.tracker.may_borrow();
        self.paid_in.resize(parts.len(), 0);
        for (part, paid_before) in parts.iter().zip(&mut self.paid_in) {
            let Some(conversion) = Conversion::for_part(parts, part) else { continue };
            let tracker = &part.events.tracker;
            let paid_in = tracker.start_value + tracker.transfers;
            arrived += conversion.of(paid_in - *paid_before);
            self.value += conversion.of(tracker.value());
            *paid_before = paid_in;
        }
        if arrived != 0 {
            *(if self.has_started { &mut self.transfers } else { &mut self.start_value }) +=
                arrived;
            self.growth.mark(self.value - arrived);
            self.growth.restart(self.value);
            self.from.get_or_insert(now);
        }
        self.has_started |= parts.iter().any(|part| part.events.tracker.has_started);
        let drawdown = self.growth.mark(self.value);
        let total_return = self.growth.total_return();
        let point = EquityPoint { time: now, value: Amount(self.value), total_return, drawdown };
        self.from.is_some().then_some(point)
    }

    pub(crate) fn profit(&self) -> Amount {
        Amount(self.value - self.start_value - self.transfers)
    }
}
