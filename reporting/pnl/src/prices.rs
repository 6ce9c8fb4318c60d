//! The last price of each symbol, and the value of assets in the quote asset of a report.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

use protocol::{AssetId, InstrumentId, Price};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::math::{LIMIT, UNIT, mul_div};

#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub(crate) struct Pair {
    pub(crate) symbol: String,
    pub(crate) base: AssetId,
    pub(crate) quote: AssetId,
    /// It is named after its base asset, or has trading days.
    pub(crate) is_stock: bool,
    /// Both are 0 until it has a price.
    pub(crate) first: Price,
    pub(crate) last: Price,
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
struct Asset {
    name: String,
    /// Its symbols that have a price.
    pairs: Vec<InstrumentId>,
    /// `None` while it has no value.
    route: Option<Route>,
}

/// The first conversion on the way to the quote asset, and the number of conversions.
#[derive(Debug, Clone, Copy, Archive, Serialize, Deserialize)]
struct Route {
    via: InstrumentId,
    length: u32,
}

/// **Invariants:** a route leads to an asset with a shorter route. Only the quote asset's has length 0.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Prices {
    pub(crate) quote_name: String,
    #[rkyv(with = AsVec)]
    assets: BTreeMap<AssetId, Asset>,
    #[rkyv(with = AsVec)]
    pub(crate) pairs: BTreeMap<InstrumentId, Pair>,
}

impl Prices {
    pub(crate) fn new(quote_name: &str) -> Prices {
        Prices { quote_name: quote_name.to_owned(), ..Prices::default() }
    }

    pub(crate) fn define_asset(&mut self, id: AssetId, name: &str) {
        let asset = self.assets.entry(id).or_default();
        name.clone_into(&mut asset.name);
        if name == self.quote_name {
            asset.route = Some(Route { via: InstrumentId::NONE, length: 0 });
        }
    }

    pub(crate) fn name(&self, asset: AssetId) -> &str {
        self.assets.get(&asset).map_or("", |it| &it.name)
    }

    /// The asset of this name, if it has a value.
    pub(crate) fn valued(&self, name: &str) -> Option<AssetId> {
        self.assets
            .iter()
            .find(|(_, asset)| asset.name == name && asset.route.is_some())
            .map(|(id, _)| *id)
    }

    /// The symbol of the stock whose shares this asset is.
    pub(crate) fn stock_of(&self, shares: AssetId) -> Option<InstrumentId> {
        let mut pairs = self.pairs.iter();
        pairs.find(|(_, pair)| pair.base == shares && pair.is_stock).map(|(id, _)| *id)
    }

    fn route(&self, asset: AssetId) -> Option<Route> {
        self.assets.get(&asset)?.route
    }

    pub(crate) fn has_value(&self, asset: AssetId) -> bool {
        self.route(asset).is_some()
    }

    /// The number of prices on which the asset's value depends.
    pub(crate) fn conversions(&self, asset: AssetId) -> u32 {
        self.route(asset).map_or(0, |route| route.length)
    }

    pub(crate) fn is_quote(&self, asset: AssetId) -> bool {
        self.route(asset).is_some_and(|it| it.length == 0)
    }

    pub(crate) fn last(&self, id: InstrumentId) -> Option<Price> {
        self.pairs.get(&id).map(|it| it.last).filter(|it| !it.is_zero())
    }

    /// Sets a price above zero. Returns the assets that have a value from now on.
    pub(crate) fn set(&mut self, id: InstrumentId, price: Price) -> Vec<AssetId> {
        let Some(pair) = self.pairs.get_mut(&id) else { return Vec::new() };
        pair.last = price;
        if !pair.first.is_zero() {
            return Vec::new();
        }
        pair.first = price;
        for asset in [pair.base, pair.quote] {
            self.assets.entry(asset).or_default().pairs.push(id);
        }
        self.extend_routes(id)
    }

    /// Calls `visit` for each asset whose route uses this symbol.
    pub(crate) fn for_each_valued_by(&self, symbol: InstrumentId, visit: &mut impl FnMut(AssetId)) {
        let Some(pair) = self.pairs.get(&symbol) else { return };
        for id in [pair.base, pair.quote] {
            let Some(asset) = self.assets.get(&id) else { continue };
            if asset.route.is_some_and(|route| route.via == symbol) {
                visit(id);
                for other in asset.pairs.iter().filter(|other| **other != symbol) {
                    self.for_each_valued_by(*other, visit);
                }
            }
        }
    }

    /// Uses a new symbol wherever it gives a shorter route.
    fn extend_routes(&mut self, new: InstrumentId) -> Vec<AssetId> {
        let (mut queue, mut valued) = (VecDeque::from([new]), Vec::new());
        while let Some(via) = queue.pop_front() {
            let Some(&Pair { base, quote, .. }) = self.pairs.get(&via) else { continue };
            for (asset, other) in [(base, quote), (quote, base)] {
                let Some(length) = self.route(other).map(|it| it.length + 1) else { continue };
                let entry = self.assets.entry(asset).or_default();
                if entry.route.is_none_or(|it| length < it.length) {
                    valued.extend(
                        entry.route.replace(Route { via, length }).is_none().then_some(asset),
                    );
                    queue.extend(&entry.pairs);
                }
            }
        }
        valued
    }

    /// The value of a quantity at the last prices, rounded toward zero at each conversion. It is 0 for an
    /// asset without a value.
    pub(crate) fn value(&self, mut asset: AssetId, mut quantity: i128) -> i128 {
        while let Some(route) = self.route(asset) {
            let Some(pair) = self.pairs.get(&route.via).filter(|_| quantity.abs() < LIMIT) else {
                return quantity.clamp(-LIMIT, LIMIT);
            };
            let price = i128::from(pair.last.0);
            (asset, quantity) = match asset == pair.base {
                true => (pair.quote, mul_div(quantity, price, UNIT)),
                false => (pair.base, mul_div(quantity, UNIT, price)),
            };
        }
        0
    }
}

/// Chooses the asset of a report from the base and quote assets of symbols: the most frequent quote asset that
/// is no symbol's base, and the first of them in a tie.
pub fn default_quote<'a>(pairs: &[(&'a str, &'a str)]) -> Option<&'a str> {
    let mut counts: BTreeMap<&str, (usize, Reverse<usize>)> = BTreeMap::new();
    for (at, (_, quote)) in pairs.iter().enumerate() {
        counts.entry(quote).or_insert((0, Reverse(at))).0 += 1;
    }
    let is_base = |asset: &str| pairs.iter().any(|it| it.0 == asset);
    counts.into_iter().max_by_key(|(quote, rank)| (!is_base(quote), *rank)).map(|it| it.0)
}
