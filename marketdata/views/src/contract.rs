//! The read model of a futures contract: prices, funding and open interest.

use std::collections::{BTreeMap, VecDeque};

use protocol::futures::{
    ContractDefined, ContractDefinition, ContractPricesSet, FundingSettled, PositionSide,
};
use protocol::{
    AccountId, Amount, AssetId, InstrumentId, MINUTE_NS, Price, Quantity, SCALE, SECOND_NS, Stamp,
    TradeId, record,
};

use crate::candles::Candles;
use crate::earlier::Earlier;
use crate::trades::{TradeRow, push_bounded};

/// The number of funding payments that are kept per contract.
pub const FUNDINGS_MAX: usize = 1_000;

/// A funding payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Funding {
    pub time: Stamp,
    /// In units of 10^-8.
    pub rate: i64,
    pub mark: Price,
}

/// The open positions are sampled at this interval, for 30 days.
const SAMPLE_NS: u64 = 5 * MINUTE_NS;
const SAMPLES_MAX: usize = 30 * 288;

/// The prices of a contract that have candles, beside those of its trades.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PriceSeries {
    Mark,
    Index,
    /// The mark divided by the index.
    Ratio,
}

/// The candles of each [`PriceSeries`]. Each change of the prices counts as a trade without quantity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceCandles(pub(crate) [Candles; 3]);

impl PriceCandles {
    pub fn new(candles_max: usize) -> PriceCandles {
        PriceCandles(std::array::from_fn(|_| Candles::new(candles_max)))
    }

    /// Without an index, the mark stands for it.
    pub fn add(&mut self, time: Stamp, mark: Price, index: Price) {
        if mark.is_zero() {
            return;
        }
        let index = if index.is_zero() { mark } else { index };
        let ratio = u128::from(mark.0) * u128::from(SCALE) / u128::from(index.0);
        let ratio = u64::try_from(ratio).map_or(Price::MAX, Price);
        for (candles, price) in self.0.iter_mut().zip([mark, index, ratio]) {
            candles.apply(&TradeRow {
                id: TradeId::NONE,
                price,
                quantity: Quantity::ZERO,
                quote: Amount::ZERO,
                stamp: time.max(candles.latest()),
                buyer_is_maker: false,
                maker_order: protocol::OrderId::NONE,
                taker_order: protocol::OrderId::NONE,
                aggregate: protocol::AggregateTradeId::NONE,
            });
        }
    }
}

/// The recorded prices and funding of a contract from before the replay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContractPast {
    /// `None` if no marks were recorded: they are then the traded prices.
    pub prices: Option<PriceCandles>,
    /// `None` if no rates were recorded: the contract then pays its defined rate.
    pub fundings: Option<Vec<Funding>>,
}

record! { 0x038c, length 44,
    /// The open positions of a contract from this time until the next sample.
    pub struct PositionsSample {
        pub instrument: InstrumentId,
        pub time: Stamp,
        pub open_interest: Amount,
        pub mark: Price,
        /// The numbers of positions, without that of the insurance account. Both are 0 if they are unknown.
        pub longs: u32,
        pub shorts: u32,
    }
}

/// The public data of a contract.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Contract {
    pub instrument: InstrumentId,
    pub definition: ContractDefinition,
    pub wallet: AssetId,
    pub insurance: AccountId,
    /// When it was first defined.
    pub listed: Stamp,
    /// Both are 0 until the contract has a price.
    pub index: Price,
    pub mark: Price,
    /// In units of 10^-8.
    pub funding_rate: i64,
    pub next_funding: Stamp,
    pub is_pinned: bool,
    pub prices_updated: Stamp,
    /// The sum of all long positions.
    pub open_interest: Amount,
    /// In the order in which they were paid.
    pub fundings: VecDeque<Funding>,
    /// The quantities of the open positions. Views that release 0.3 has saved lack the short ones.
    pub positions: BTreeMap<(AccountId, PositionSide), Amount>,
    pub(crate) samples: VecDeque<PositionsSample>,
    pub(crate) prices: PriceCandles,
}

impl Contract {
    pub(crate) fn new(defined: &ContractDefined, listed: Stamp, candles_max: usize) -> Contract {
        Contract {
            instrument: defined.instrument,
            definition: defined.contract,
            wallet: defined.wallet,
            insurance: defined.insurance,
            listed,
            index: Price::ZERO,
            mark: Price::ZERO,
            funding_rate: defined.contract.funding_rate,
            next_funding: Stamp(0),
            is_pinned: false,
            prices_updated: Stamp(0),
            open_interest: Amount::ZERO,
            fundings: VecDeque::new(),
            positions: BTreeMap::new(),
            samples: VecDeque::new(),
            prices: PriceCandles::new(candles_max),
        }
    }

    /// The symbol that the futures API shows.
    pub fn symbol(&self) -> &str {
        self.definition.name.as_str()
    }

    /// The name that the futures API shows for the wallet.
    pub fn margin_asset(&self) -> &str {
        self.definition.margin_asset.as_str()
    }

    pub(crate) fn set_prices(&mut self, set: &ContractPricesSet) {
        (self.index, self.mark, self.prices_updated) = (set.index, set.mark, set.time);
        (self.funding_rate, self.next_funding) = (set.funding_rate, set.next_funding);
        self.is_pinned = set.is_pinned;
    }

    /// Adds the current prices to the candles.
    pub(crate) fn record_prices(&mut self) {
        self.prices.add(self.prices_updated, self.mark, self.index);
    }

    /// The open positions at a multiple of five minutes; `None` if that is before the first sample.
    pub fn positions_at(&self, time: Stamp) -> Option<PositionsSample> {
        let sample = *self
            .samples
            .get(self.samples.partition_point(|it| it.time <= time).checked_sub(1)?)?;
        Some(if self.samples.back() == Some(&sample) {
            self.sample(time)
        } else {
            PositionsSample { time, ..sample }
        })
    }

    /// Call it before each change. The newest sample gets its values only when its time has passed.
    pub(crate) fn update_samples(&mut self, now: Stamp) {
        if self.samples.back().is_none_or(|it| it.time <= now) {
            let passed = self.samples.pop_back().map(|it| self.sample(it.time));
            self.samples.extend(passed);
            let next = self.sample(Stamp((now.0 / SAMPLE_NS + 1).saturating_mul(SAMPLE_NS)));
            push_bounded(&mut self.samples, next, SAMPLES_MAX);
        }
    }

    fn sample(&self, time: Stamp) -> PositionsSample {
        let is_complete = self.positions.values().fold(0, |sum, it| it.0.wrapping_add(sum)) == 0;
        let counted = || self.positions.iter().filter(|it| is_complete && it.0.0 != self.insurance);
        let [longs, shorts] =
            [1, -1].map(|sign| counted().filter(|it| it.1.0.signum() == sign).count() as u32);
        let Contract { instrument, open_interest, mark, .. } = *self;
        PositionsSample { instrument, time, open_interest, mark, longs, shorts }
    }

    /// Sets the history. What `past` lacks follows from the earlier traded prices.
    pub(crate) fn set_past(&mut self, past: ContractPast, traded: &Earlier) {
        match past.prices {
            Some(prices) => self.prices = prices,
            None => {
                for series in [PriceSeries::Mark, PriceSeries::Index] {
                    self.prices.0[series as usize].earlier = Some(traded.clone());
                }
            }
        }
        if self.fundings.is_empty() {
            let fundings = past.fundings.unwrap_or_else(|| self.defined_fundings(traded));
            self.fundings.extend(&fundings[fundings.len().saturating_sub(FUNDINGS_MAX)..]);
        }
    }

    fn defined_fundings(&self, traded: &Earlier) -> Vec<Funding> {
        let (last, _) = self.definition.funding_times(traded.ends());
        let interval = u64::from(self.definition.funding_interval_s) * SECOND_NS;
        let paid = |back: u64| {
            let time = Stamp(last.0.checked_sub(back.checked_mul(interval)?)?);
            Some(Funding {
                time,
                rate: self.definition.funding_rate,
                mark: traded.price_before(time)?,
            })
        };
        (0..FUNDINGS_MAX as u64).rev().filter_map(paid).collect()
    }

    pub(crate) fn add_funding(&mut self, settled: &FundingSettled) {
        let FundingSettled { time, rate, mark, .. } = *settled;
        push_bounded(&mut self.fundings, Funding { time, rate, mark }, FUNDINGS_MAX);
    }

    pub(crate) fn set_position(&mut self, owner: (AccountId, PositionSide), quantity: Amount) {
        let long = quantity.max(Amount::ZERO);
        let before = match quantity.is_zero() {
            true => self.positions.remove(&owner),
            false => self.positions.insert(owner, quantity),
        };
        let others = self.open_interest.0.saturating_sub(before.unwrap_or_default().0.max(0));
        self.open_interest = Amount(others.saturating_add(long.0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::Text;

    #[test]
    fn a_sample_has_the_positions_at_its_time() {
        let contract = ContractDefinition {
            name: Text::EMPTY,
            margin_asset: Text::EMPTY,
            index_symbol: Text::EMPTY,
            brackets: Default::default(),
            funding_interval_s: 1,
            funding_rate: 0,
            liquidation_fee: 0,
            take_bound: 0,
        };
        let defined = ContractDefined {
            instrument: InstrumentId(1),
            wallet: AssetId(1),
            insurance: AccountId(9),
            contract,
        };
        let mut contract = Contract::new(&defined, Stamp(0), 1);
        for (minute, account, quantity) in
            [(1, 1, 3), (1, 2, -3), (12, 3, 4), (12, 9, -4), (20, 1, 0), (20, 2, 0)]
        {
            contract.update_samples(Stamp(minute * MINUTE_NS));
            contract.set_position((AccountId(account), PositionSide::Both), Amount(quantity));
        }
        let at = |minute| {
            contract
                .positions_at(Stamp(minute * MINUTE_NS))
                .map(|it| (it.open_interest.0, it.longs, it.shorts))
        };
        assert_eq!(at(0), None);
        assert_eq!(
            [5, 10, 15, 20, 25].map(at),
            [(3, 1, 1), (3, 1, 1), (7, 2, 1), (7, 2, 1), (4, 1, 0)].map(Some)
        );
    }
}
