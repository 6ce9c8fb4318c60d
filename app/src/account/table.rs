//! A ranking as a table for the terminal.

use cli_support::escaped::Escaped;
use pnl::Ratio;
use pnl::text::{percent, rounded, signed};
use protocol::{Amount, SCALE};
use serde_json::Value;

use crate::standby::list;

const HEADINGS: [&str; 9] =
    ["rank", "account", "round", "return", "value", "profit", "drawdown", "fills", "fees"];
const NAME_COLUMN: usize = 1;
/// If no account is worth this much, cents would hide too much.
const VALUE_IN_CENTS_MIN: Amount = Amount(1_000 * SCALE as i128);

pub(super) fn text(ranking: &Value) -> String {
    let accounts = list(&ranking["accounts"]);
    let has_cents =
        accounts.iter().any(|account| number(&account["value"]) >= Some(VALUE_IN_CENTS_MIN));
    let decimals = if has_cents { 2 } else { 8 };
    let mut rows = vec![HEADINGS.map(str::to_owned)];
    rows.extend(accounts.iter().map(|account| row(account, decimals)));
    let mut text = aligned(&rows);
    text +=
        &format!("Amounts are in {}.\n", Escaped(ranking["quote"].as_str().unwrap_or_default()));
    if accounts.iter().any(|account| account["truncated"] == true) {
        text += "* The log no longer has the start of this round, so the figures begin later.\n";
    }
    text
}

fn row(account: &Value, decimals: u32) -> [String; 9] {
    let money = |field: &str| rounded(number(&account[field]).unwrap_or_default(), decimals);
    let ratio = |field: &str| percent(number(&account[field]).map(|Amount(units)| Ratio(units)));
    let mark = if account["truncated"] == true { "*" } else { "" };
    [
        account["rank"].to_string(),
        Escaped(account["name"].as_str().unwrap_or_default()).to_string(),
        format!("{}{mark}", account["round"]),
        signed(ratio("return")),
        money("value"),
        signed(money("profit")),
        ratio("maxDrawdown"),
        account["fills"].to_string(),
        money("fees"),
    ]
}

fn number(field: &Value) -> Option<Amount> {
    let text = field.as_str()?;
    match text.strip_prefix('-') {
        Some(size) => Amount::parse(size).ok().map(|size| -size),
        None => Amount::parse(text).ok(),
    }
}

fn aligned(rows: &[[String; 9]]) -> String {
    let width_of = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
    let widths: [usize; 9] = std::array::from_fn(|column| width_of(column).unwrap_or_default());
    let mut text = String::new();
    for row in rows {
        let cells = row.iter().zip(widths).enumerate().map(|(column, (cell, width))| {
            if column == NAME_COLUMN {
                format!("{cell:<width$}")
            } else {
                format!("{cell:>width$}")
            }
        });
        text += &(Vec::from_iter(cells).join("  ") + "\n");
    }
    text
}
