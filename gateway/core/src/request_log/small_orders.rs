//! Finds the orders of a bot that Binance would reject as too small. The default minimum here is 5 for every contract.

use accounts::{Order, Page};
use protocol::{AccountId, Amount, SCALE, Stamp, notional};

use super::problems::Problem;
use crate::state::Views;

/// The contracts for which Binance asks more, with their minimum value in USDT.
const MINIMUMS: [(&str, i128); 2] = [("BTCUSDT.P", 100), ("ETHUSDT.P", 20)];
/// Only the newest orders are read, because older ones may be on the disk.
const ORDERS_MAX: usize = 1_000;

/// Orders from before `since` belong to an earlier run of the exchange.
pub(super) fn of(account: AccountId, since: Stamp, views: &Views) -> impl Iterator<Item = Problem> {
    views.market.all_instruments().filter_map(move |market| {
        let name = market.definition.symbol.as_str();
        let (symbol, minimum) = MINIMUMS.into_iter().find(|(symbol, _)| name == *symbol)?;
        let page = Page { start: since, ..Page::newest(ORDERS_MAX) };
        let orders = views.accounts.orders_in(account, market.id, &page).into_iter();
        let count = orders.filter(|order| is_below(order, minimum)).count() as u64;
        (count > 0).then(|| Problem { count, ..problem(symbol, minimum) })
    })
}

fn is_below(order: &Order, minimum: i128) -> bool {
    let value = if order.price.is_zero() {
        order.executed_quote
    } else {
        notional(order.price, order.quantity)
    };
    let may_be_small =
        order.is_liquidation() || order.contract.is_some_and(|terms| terms.is_reduce_only);
    !may_be_small && !value.is_zero() && value < Amount(minimum * i128::from(SCALE))
}

fn problem(symbol: &str, minimum: i128) -> Problem {
    let text =
        format!("an order in {symbol} was worth less than the {minimum} USDT that Binance asks");
    let advice = format!(
        "to have it rejected here too, give the contract min_notional = {{ min_notional = {minimum} }} in --config"
    );
    Problem::new("filter", text, advice)
}
