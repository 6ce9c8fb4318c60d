//! Compares what `--ask` prints with the bot's real open orders, balances and positions.

use std::collections::BTreeMap;

use cli_support::text::{count, decimal, one_line};
use protocol::{Amount, Quantity};
use serde::Deserialize;
use serde_json::Value;

use crate::judge::{Belief, Check};
use crate::positions;
use crate::truth::{Order, Orders, balance_of, debt_of};

/// Balances may differ by this many units of 10^-8, because bots calculate with floating-point numbers.
const TOLERANCE: u64 = 10;
const FORM: &str = r#"{"openOrders":[ID,…],"balances":{"BTC":"0.5"}}"#;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct View {
    /// Order ids or client order ids.
    open_orders: Option<Vec<Value>>,
    /// Free and locked together, less what is borrowed.
    #[serde(default)]
    balances: BTreeMap<String, Value>,
    /// By symbol, negative for a short. A symbol that is not listed has none.
    positions: Option<BTreeMap<String, Value>>,
}

/// `balances` is the list of `account.status`, and `checks` are those of the scenario.
pub(super) fn compare(
    printed: &str,
    orders: &Orders,
    balances: &Value,
    checks: &[Check],
) -> Belief {
    let unreadable = |cause: &str| {
        Belief::Unreadable(format!("--ask must print {FORM}: {}", one_line(cause, 120)))
    };
    let view: View = match serde_json::from_str(printed) {
        Ok(view) => view,
        Err(error) => return unreadable(&error.to_string()),
    };
    if view.open_orders.is_none() && view.balances.is_empty() && view.positions.is_none() {
        return unreadable("it has neither");
    }
    let mut omitted_debt = None;
    for (asset, printed) in &view.balances {
        let debt = Amount::from(debt_of(balances, asset));
        let believed = if has_short_sales(balances) {
            signed(printed)
        } else {
            amount(printed).map(Amount::from)
        };
        let Some(believed) = believed else {
            return unreadable(&format!("{printed} is not an amount"));
        };
        let real = net_balance(balances, asset);
        if is_near(believed, real) {
            continue;
        }
        let asset = one_line(asset, 20);
        // A client's total leaves the debt out. That is no mistake, but does not show that the bot knows of it.
        if !is_near(believed, real + debt) {
            let believed = decimal(believed);
            let real = decimal(real);
            return Belief::Wrong(format!(
                "the bot believes that it has {believed} {asset}, but it has {real}"
            ));
        }
        omitted_debt = Some(asset);
    }
    let positions = view.positions.as_ref();
    if let Some(mistake) = positions.and_then(|all| wrong_position(all, orders, balances)) {
        return mistake;
    }
    if let Some(difference) = view.open_orders.as_ref().and_then(|it| difference(it, orders)) {
        return Belief::Wrong(difference);
    }
    if let Some(asset) = omitted_debt.filter(|_| view.positions.is_none()) {
        return Belief::Unreadable(format!(
            "the account owes {asset}: --ask must print its positions, or balances less what is borrowed"
        ));
    }
    let needs_positions = checks.contains(&Check::Phantom)
        || checks.contains(&Check::Wallet) && view.balances.is_empty();
    if needs_positions && view.positions.is_none() {
        return Belief::WithoutPositions;
    }
    let listed = view.open_orders.map(|it| count(it.len(), "open order"));
    let balances = (!view.balances.is_empty()).then(|| count(view.balances.len(), "balance"));
    let parts: Vec<String> = [listed, balances, view.positions.map(|_| "its positions".to_owned())]
        .into_iter()
        .flatten()
        .collect();
    Belief::Right(format!("the bot's view is right: {}", parts.join(" and ")))
}

/// Only the balances of an account with short sales have this field.
fn has_short_sales(balances: &Value) -> bool {
    balances[0]["borrowed"].is_string()
}

fn net_balance(balances: &Value, asset: &str) -> Amount {
    Amount::from(balance_of(balances, asset)) - Amount::from(debt_of(balances, asset))
}

fn is_near(believed: Amount, real: Amount) -> bool {
    believed.0.abs_diff(real.0) <= TOLERANCE.into()
}

/// Compares the net positions of the first account.
fn wrong_position(
    believed: &BTreeMap<String, Value>,
    orders: &Orders,
    balances: &Value,
) -> Option<Belief> {
    let has_stocks = has_short_sales(balances);
    let mut open = positions::open(orders);
    if has_stocks {
        open.extend(positions::on_spot(orders));
    }
    open.retain(|position| position.key.account == 0);
    believed.keys().chain(open.iter().map(|it| &it.key.symbol)).find_map(|symbol| {
        let Some(believed) = believed.get(symbol).map_or(Some(Amount::ZERO), signed) else {
            return Some(Belief::Unreadable(
                r#"--ask must print positions as {"BTCUSDT":"-0.5"}"#.to_owned(),
            ));
        };
        // Unless it is recorded, a stock has the name of its shares, and their balance includes deposits.
        let is_asset =
            balances.as_array().into_iter().flatten().any(|row| row["asset"] == **symbol);
        let real = if has_stocks && is_asset {
            net_balance(balances, symbol)
        } else {
            let own = open.iter().filter(|position| position.key.symbol == *symbol);
            own.map(|position| position.quantity).sum()
        };
        (!is_near(believed, real)).then(|| {
            let (symbol, believed, real) = (one_line(symbol, 20), decimal(believed), decimal(real));
            Belief::Wrong(format!(
                "the bot believes that its position in {symbol} is {believed}, but it is {real}"
            ))
        })
    })
}

fn signed(value: &Value) -> Option<Amount> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let size = Amount::from(amount(&text.trim_start_matches('-').into())?);
    Some(if text.starts_with('-') { -size } else { size })
}

fn difference(believed: &[Value], orders: &Orders) -> Option<String> {
    let is = |id: &Value, order: &Order| {
        *id == order.id
            || *id == order.client_id
            || id.as_str().and_then(|it| it.parse().ok()) == Some(order.id)
    };
    let mut open = orders.values().filter(|it| it.closed.is_none());
    if let Some(id) = believed.iter().find(|id| !open.clone().any(|it| is(id, it))) {
        return Some(format!(
            "the bot believes that order {} is open, but it is not",
            one_line(&id.to_string(), 40)
        ));
    }
    let missed = open.find(|order| !believed.iter().any(|id| is(id, order)))?;
    Some(format!("the bot does not know that #{} ({}) is open", missed.id, missed.terms()))
}

/// Reads a string or a number, which may have an exponent and any number of decimals.
fn amount(value: &Value) -> Option<Quantity> {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_lowercase);
    let (digits, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let (whole, fraction) = digits.trim_start_matches('-').split_once('.').unwrap_or((digits, ""));
    let fraction = fraction.get(..20).unwrap_or(fraction);
    let number: u128 = format!("{whole}{fraction}").trim_start_matches('-').parse().ok()?;
    let shift = i32::from(exponent.parse::<i16>().ok()?) + 8 - fraction.len() as i32;
    let power = 10_u128.checked_pow(shift.unsigned_abs());
    let units =
        if shift >= 0 { number.checked_mul(power?)? } else { power.map_or(0, |it| number / it) };
    // Rounding can leave a tiny negative number.
    u64::try_from(units)
        .ok()
        .filter(|it| !digits.starts_with('-') || *it <= TOLERANCE)
        .map(Quantity)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_view_is_compared_with_open_orders_and_total_balances() {
        let order = |id, closed| {
            (id, Order { id, client_id: format!("c{id}"), closed, ..Order::default() })
        };
        let orders = Orders::from([order(1, None), order(2, Some(5))]);
        let balances = json!([{ "asset": "BTC", "free": "0.1", "locked": "0.2" }]);
        for (printed, expected) in [
            (r#"{"openOrders":[1],"balances":{"BTC":0.30000000000000004}}"#, "Right"),
            (r#"{"openOrders":["c1"],"balances":{"BTC":"3E-1","ETH":-1e-17}}"#, "Right"),
            (r#"{"openOrders":["1",2]}"#, "order 2 is open"),
            (r#"{"openOrders":[]}"#, "does not know that #1"),
            (r#"{"balances":{"BTC":"0.30001"}}"#, "has 0.30001 BTC, but it has 0.3"),
            (r#"{"balances":{"BTC":"many"}}"#, "not an amount"),
            (r#"{"positions":{"X":0}}"#, "Right"),
            (r#"{"positions":{"X":-0.5}}"#, "its position in X is -0.5, but it is 0"),
            (r#"{"positions":{"X":"long"}}"#, "must print positions"),
            ("{}", "it has neither"),
            ("", "Unreadable"),
        ] {
            let belief = format!("{:?}", compare(printed, &orders, &balances, &[]));
            assert!(belief.contains(expected), "{printed}: {belief}");
        }
    }

    #[test]
    fn a_short_position_is_a_negative_balance_or_position() {
        let balances = json!([{ "asset": "ACME", "free": "0", "locked": "20", "borrowed": "320" }]);
        for (printed, expected) in [
            (r#"{"balances":{"ACME":-300}}"#, "Right"),
            (r#"{"positions":{"ACME":"-300"}}"#, "Right"),
            (r#"{"balances":{"ACME":20},"positions":{"ACME":-300}}"#, "Right"),
            (r#"{"balances":{"ACME":20}}"#, "the account owes ACME"),
            (r#"{"balances":{"ACME":-200}}"#, "has -200 ACME, but it has -300"),
            (r#"{"positions":{"ACME":0}}"#, "is 0, but it is -300"),
        ] {
            let belief = format!("{:?}", compare(printed, &Orders::new(), &balances, &[]));
            assert!(belief.contains(expected), "{printed}: {belief}");
        }
    }

    #[test]
    fn a_view_must_have_what_a_futures_scenario_changes() {
        for (printed, check, expected) in [
            (r#"{"openOrders":[]}"#, Check::Phantom, "WithoutPositions"),
            (r#"{"openOrders":[]}"#, Check::Wallet, "WithoutPositions"),
            (r#"{"openOrders":[1]}"#, Check::Phantom, "Wrong"),
            (r#"{"positions":{}}"#, Check::Phantom, "Right"),
            (r#"{"balances":{"USDT":0}}"#, Check::Wallet, "Right"),
        ] {
            let belief = format!("{:?}", compare(printed, &Orders::new(), &json!([]), &[check]));
            assert!(belief.starts_with(expected), "{printed}: {belief}");
        }
    }
}
