//! Finds the symbols whose price follows from other symbols: the same pair on another market, or the third
//! side of a triangle such as ETH/USDT, BTC/USDT and ETH/BTC.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use feed::update::Listing;

/// The listings whose returns add up to that of a symbol, each with the factor 1 or -1.
pub(super) type Legs = Vec<(usize, f32)>;

/// Returns all listings with their legs. One that has legs comes directly after the last of them.
pub(super) fn in_order(listings: &[Listing]) -> Vec<(usize, Legs)> {
    let mut quotes = BTreeMap::<&str, usize>::new();
    listings.iter().for_each(|it| *quotes.entry(&it.quote).or_default() += 1);
    let mut sorted = Vec::from_iter(listings.iter().enumerate());
    sorted.sort_by_key(|(_, it)| {
        (Reverse(quotes[it.quote.as_str()]), &it.symbol, &it.market, &it.venue)
    });
    let mut conversions = BTreeMap::<(&str, &str), (usize, f32)>::new();
    let mut order = Vec::<(usize, Legs)>::new();
    for (index, Listing { base, quote, .. }) in sorted {
        let leg = |from: &str, to: &str| conversions.get(&(from, to)).copied();
        let through = |asset: &&str| Some(vec![leg(base, asset)?, leg(asset, quote)?]);
        let direct = leg(base, quote).map(|it| vec![it]);
        let legs = direct.or_else(|| quotes.keys().find_map(through)).unwrap_or_default();
        conversions.entry((base, quote)).or_insert((index, 1.0));
        conversions.entry((quote, base)).or_insert((index, -1.0));
        let last_leg =
            legs.iter().filter_map(|leg| order.iter().rposition(|it| it.0 == leg.0)).max();
        order.insert(last_leg.map_or(order.len(), |at| at + 1), (index, legs));
    }
    order
}
