//! `outcry move`: makes a price jump.

use std::io::Write;

use anyhow::{Context, Result, ensure};
use clap::Args;
use cli_support::rate;
use cli_support::text::{choices, decimal};
use exchange::arguments::Settings;
use marketdata::names::{DEFAULT_SYMBOLS_WORD, Pair};
use protocol::{Price, SCALE};
use sdk::{Rest, encoded};
use serde_json::{Value, json};

use crate::contact::AdminClient;
use crate::running_exchange::RunningExchange;
use crate::tips::command_for;

/// The account that trades a price that is not generated to its target, and its funds in each asset.
const MOVER: &str = "price-mover";
const MOVER_FUNDS: &str = "10000000000";

#[derive(Debug, Args)]
pub struct Move {
    /// Symbol, as in STK001, BTCUSDT or for a contract BTCUSDT.P
    symbol: String,
    /// New price, or a change such as -5% or +2%
    #[arg(allow_hyphen_values = true)]
    price: String,
    /// For a symbol without generated prices: trade the price there, with invented funds in the account price-mover
    #[arg(long)]
    by_trading: bool,
    #[command(flatten)]
    settings: Settings,
}

pub fn move_price(args: &Move, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, super::CHANGE)?;
    let instrument = find(&client, &args.symbol, args)?;
    let symbol = instrument["symbol"].as_str().unwrap_or_default();
    let path = format!("instruments/{}", encoded(symbol));
    let generated = price_in(&instrument["generatedPrice"]);
    let is_contract = instrument["contract"].is_object();
    ensure!(
        generated.is_some() || args.by_trading,
        "{symbol} has no generated prices: add --by-trading, which trades its price there"
    );
    let current = match generated {
        Some(price) => Some(price),
        None if is_contract => price_in(&instrument["contract"]["mark"]),
        None => price_in(&public(&client, "ticker/price", symbol)?["price"]),
    };
    let tick = price_in(&client.get(&path)?["tickSize"]);
    let price = target(&args.price, current, tick.unwrap_or(Price(1)))?;
    let mut body = json!({ "price": price.to_string() });
    if generated.is_none() {
        prepare_mover(&client, symbol, is_contract)?;
        body["account"] = MOVER.into();
        body["markOnly"] = is_contract.into();
    }
    client.request("POST", &format!("{path}/move"), &body)?;
    let is_in_auction = find(&client, symbol, args)?["status"]
        .as_str()
        .is_some_and(|status| status.ends_with("AUCTION"));
    let note = if is_in_auction { "; it trades there when its auction ends" } else { "" };
    Ok(writeln!(out, "{symbol} has moved to {}{note}", decimal(price))?)
}

/// Returns the symbol's entry in the list of instruments.
fn find(client: &AdminClient, symbol: &str, args: &Move) -> Result<Value> {
    let instruments = client.get("instruments")?;
    let instruments = instruments.as_array().map_or(&[][..], Vec::as_slice);
    let usual_name = Pair::parse(symbol).map(|pair| pair.symbol()).unwrap_or_default();
    let named = |name: &str| instruments.iter().find(|instrument| instrument["symbol"] == name);
    let found = named(symbol)
        .or_else(|| named(&usual_name))
        .or_else(|| named(&symbol.to_uppercase()))
        .cloned();
    found.with_context(|| {
        let running = RunningExchange::of(client);
        let has_stocks = running.as_ref().is_some_and(|running| running.is_stock);
        let advice = match Pair::meant_by(symbol).filter(|_| !has_stocks) {
            Some(pair) if named(&pair.symbol()).is_some() => format!("did you mean {}?", pair.symbol()),
            Some(pair) if pair.symbol() != usual_name => {
                format!("name both assets, and start the demo with --symbols {pair},{DEFAULT_SYMBOLS_WORD}")
            }
            Some(pair) if pair.listing().is_some() => {
                format!("start the demo with --symbols {pair},{DEFAULT_SYMBOLS_WORD}")
            }
            _ => choices(symbol, instruments.iter().filter_map(|entry| entry["symbol"].as_str())),
        };
        let example = running.map(|running| example_move(&running, args)).unwrap_or_default();
        format!("the exchange has no symbol {symbol}: {advice}{example}")
    })
}

fn example_move(running: &RunningExchange, args: &Move) -> String {
    // A price that was meant for another symbol could be far off.
    let change = if args.price.ends_with('%') { &args.price } else { "+1%" };
    let mut words = vec!["move", &running.symbol, change];
    words.extend((!running.has_generated_prices).then_some("--by-trading"));
    format!("; an example is {}", command_for(&words, &args.settings))
}

fn price_in(value: &Value) -> Option<Price> {
    Price::parse(value.as_str()?).ok().filter(|price| !price.is_zero())
}

fn public(client: &AdminClient, route: &str, symbol: &str) -> Result<Value> {
    let node = Rest::new(&client.running_nodes()?[0]);
    Ok(node.get(&format!("/api/v3/{route}?symbol={}", encoded(symbol)))?.success()?)
}

fn target(text: &str, current: Option<Price>, tick: Price) -> Result<Price> {
    let expected =
        || format!("{text}: expected a price such as 59400, or a change such as -5% or +2%");
    let on_tick = |price: Price| Price((price.0 + tick.0 / 2) / tick.0 * tick.0);
    if !text.trim_end().ends_with('%') {
        return Price::parse(text.trim()).ok().map(on_tick).with_context(expected);
    }
    let factor = rate::signed(text).and_then(|change| SCALE.checked_add_signed(change));
    let factor = factor.filter(|factor| *factor > 0).with_context(expected)?;
    let current = current.context("the symbol has no price yet: give a price, not a change")?;
    Ok(on_tick(generator::scaled(current, Price(factor), Price(SCALE))))
}

/// Creates and funds the account. That fails from the second move on, and the move itself reports what is missing.
fn prepare_mover(client: &AdminClient, symbol: &str, is_contract: bool) -> Result<()> {
    let _ = client.request("POST", "accounts", &json!({ "name": MOVER }));
    if is_contract {
        return Ok(());
    }
    let listing = public(client, "exchangeInfo", symbol)?;
    for side in ["baseAsset", "quoteAsset"] {
        let asset = listing["symbols"][0][side].as_str().unwrap_or_default();
        let id = format!("{MOVER}/{asset}");
        let deposit = json!({ "id": id, "account": MOVER, "asset": asset, "amount": MOVER_FUNDS });
        let _ = client.request("POST", "deposits", &deposit);
    }
    Ok(())
}
