//! All holdings of an account, with their value. A price or a fill costs the same however many there are.

use std::collections::{BTreeMap, BTreeSet};

use protocol::AssetId;
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::ledger::Holding;
use crate::prices::Prices;

/// A holding that is worth less than one part in this many of another is only what a sale has left over.
const HOLDING_PARTS: i128 = 100;

/// What a holding was worth at the last update.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Archive, Serialize, Deserialize)]
struct Valuation {
    value: i128,
    /// How much of the account depends on its price. It is 0 for the quote asset.
    exposure: i128,
    is_converted_twice: bool,
}

/// **Invariants:** `total` and `by_exposure` follow from `valuations`, which are current for all assets but the
/// `outdated` ones.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Holdings {
    #[rkyv(with = AsVec)]
    by_asset: BTreeMap<AssetId, Holding>,
    #[rkyv(with = AsVec)]
    valuations: BTreeMap<AssetId, Valuation>,
    #[rkyv(with = AsVec)]
    outdated: BTreeSet<AssetId>,
    #[rkyv(with = AsVec)]
    by_exposure: BTreeSet<(i128, AssetId)>,
    total: i128,
}

impl Holdings {
    pub(crate) fn get(&self, asset: AssetId) -> Option<&Holding> {
        self.by_asset.get(&asset)
    }

    /// Adds an empty holding if the account has none of this asset.
    pub(crate) fn change(&mut self, asset: AssetId) -> &mut Holding {
        self.outdated.insert(asset);
        self.by_asset.entry(asset).or_default()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (AssetId, &Holding)> + Clone {
        self.by_asset.iter().map(|(asset, holding)| (*asset, holding))
    }

    pub(crate) fn assets(&self) -> Vec<AssetId> {
        self.by_asset.keys().copied().collect()
    }

    /// Must be called for each asset whose price in the quote asset has changed.
    pub(crate) fn reprice(&mut self, asset: AssetId) {
        if self.by_asset.contains_key(&asset) {
            self.outdated.insert(asset);
        }
    }

    pub(crate) fn value(&self, prices: &Prices) -> i128 {
        let change = |asset: &AssetId| {
            let before = self.valuations.get(asset).map_or(0, |valuation| valuation.value);
            self.valuation(*asset, prices).value - before
        };
        self.total + self.outdated.iter().map(change).sum::<i128>()
    }

    pub(crate) fn update(&mut self, prices: &Prices) {
        while let Some(asset) = self.outdated.pop_first() {
            let now = self.valuation(asset, prices);
            let before = self.valuations.insert(asset, now).unwrap_or_default();
            self.total += now.value - before.value;
            if now.exposure != before.exposure {
                self.by_exposure.remove(&(before.exposure, asset));
                self.by_exposure.insert((now.exposure, asset));
            }
        }
    }

    /// Call [`Holdings::update`] first.
    pub(crate) fn depend_on_several_prices(&self) -> bool {
        debug_assert!(self.outdated.is_empty());
        let mut largest_first = self.by_exposure.iter().rev();
        let Some((largest, asset)) = largest_first.next() else { return false };
        let second = if self.valuations[asset].is_converted_twice {
            *largest
        } else {
            largest_first.next().map_or(0, |(exposure, _)| *exposure)
        };
        second > largest / HOLDING_PARTS
    }

    fn valuation(&self, asset: AssetId, prices: &Prices) -> Valuation {
        let Some(holding) = self.get(asset) else { return Valuation::default() };
        let value = prices.value(asset, holding.quantity());
        let conversions = prices.conversions(asset);
        let exposure = if conversions == 0 {
            0
        } else if holding.is_short() {
            value.abs()
        } else {
            value.max(0)
        };
        Valuation { value, exposure, is_converted_twice: conversions >= 2 }
    }
}
