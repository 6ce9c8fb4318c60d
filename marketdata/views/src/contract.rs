//! The read model of a futures contract: prices, funding and open interest.

use std::collections::{BTreeMap, VecDeque};

use protocol::futures::{
    ContractDefined, ContractDefinition, ContractPricesSet, FundingSettled, PositionSide,
};
use protocol::{AccountId, Amount, AssetId, InstrumentId, Price, Quantity, Stamp, TradeId};

use crate::candles::Candles;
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
    pub(crate) longs: BTreeMap<(AccountId, PositionSide), Amount>,
    /// Each change of the prices counts as a trade without quantity.
    pub(crate) marks: Candles,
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
            longs: BTreeMap::new(),
            marks: Candles::new(candles_max),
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

    /// Adds the current mark to the candles.
    pub(crate) fn record_mark(&mut self) {
        if !self.mark.is_zero() {
            self.marks.apply(&TradeRow {
                id: TradeId::NONE,
                price: self.mark,
                quantity: Quantity::ZERO,
                quote: Amount::ZERO,
                stamp: self.prices_updated.max(self.marks.latest()),
                buyer_is_maker: false,
                maker_order: protocol::OrderId::NONE,
                taker_order: protocol::OrderId::NONE,
                aggregate: protocol::AggregateTradeId::NONE,
            });
        }
    }

    pub(crate) fn add_funding(&mut self, settled: &FundingSettled) {
        let FundingSettled { time, rate, mark, .. } = *settled;
        push_bounded(&mut self.fundings, Funding { time, rate, mark }, FUNDINGS_MAX);
    }

    pub(crate) fn set_position(&mut self, owner: (AccountId, PositionSide), quantity: Amount) {
        let long = quantity.max(Amount::ZERO);
        let before = match long.is_zero() {
            true => self.longs.remove(&owner),
            false => self.longs.insert(owner, long),
        };
        let others = self.open_interest.0.saturating_sub(before.unwrap_or_default().0);
        self.open_interest = Amount(others.saturating_add(long.0));
    }
}
