//! Finds the orders of a paper trader in symbols that follow no real market.

use accounts::Page;
use marketdata::Instrument;
use marketdata::mirror::Fidelity;
use protocol::{AccountId, Stamp};

use super::problems::Problem;
use crate::state::Views;

/// Only the newest orders are read, because older ones may be on the disk.
const ORDERS_MAX: usize = 1_000;

/// Orders from before `since` belong to an earlier run of the exchange.
pub(super) fn of(account: AccountId, since: Stamp, views: &Views) -> Vec<Problem> {
    let mirrors = views.host.fidelity();
    let Some(first) = mirrors.first() else { return Vec::new() };
    let is_unmirrored = |market: &&Instrument| {
        mirrors.iter().all(|mirror| mirror.symbol != market.definition.symbol)
    };
    let problems = views.market.all_instruments().filter(is_unmirrored).filter_map(|market| {
        let page = Page { start: since, ..Page::newest(ORDERS_MAX) };
        let count = views.accounts.orders_in(account, market.id, &page).len() as u64;
        let prices = if market.has_generated_prices() {
            "are generated"
        } else {
            "come only from local orders"
        };
        let text = format!(
            "the bot has ordered {}, which is not mirrored: its prices {prices}",
            market.symbol()
        );
        let advice = format!(
            "{} and name a new folder with --data",
            advice(market, first.venue(), &mirrors)
        );
        (count > 0).then(|| Problem { count, ..Problem::new("source", text, advice) })
    });
    problems.collect()
}

fn advice(market: &Instrument, venue: &str, mirrors: &[Fidelity]) -> String {
    if let Some(contract) = &market.contract {
        return format!("start with --mirror binance-usdm:{} --futures", contract.symbol());
    }
    let symbol = market.symbol();
    let has_suffix = |mirror: &&Fidelity| {
        mirror.symbol.as_str().split_once('_').is_some_and(|(plain, _)| plain == symbol)
    };
    if let Some(mirror) = mirrors.iter().find(has_suffix) {
        return format!("trade {}, or start with --mirror {}={symbol}", mirror.symbol, mirror.name);
    }
    match venue {
        "binance" | "binance-usdm" => format!("add --mirror binance:{symbol}"),
        _ => format!("add --mirror {venue}:{symbol}={symbol}"),
    }
}
