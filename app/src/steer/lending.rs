//! `outcry lending` and `outcry recall`: the terms on which a stock is lent, and the recall of its shares.

use std::io::Write;

use anyhow::{Context, Result};
use clap::Args;
use cli_support::escaped::Escaped;
use cli_support::text::decimal;
use exchange::arguments::Settings;
use gateway_core::state::lending::UNLIMITED;
use protocol::{Amount, Quantity};
use sdk::encoded;
use serde_json::{Value, json};

use super::phase::{choose, symbol_of};
use crate::contact::AdminClient;

#[derive(Debug, Args)]
pub struct Lending {
    /// The stock
    symbol: String,
    /// New yearly fee, as a part of the short value, as in 5%
    #[arg(long, value_name = "RATE", value_parser = demo_flags::account::borrow_fee)]
    fee: Option<u32>,
    /// New number of shares that all accounts together can borrow, or `unlimited`; existing loans stay
    #[arg(long, value_name = "QUANTITY", value_parser = borrowable_of)]
    borrowable: Option<String>,
    #[command(flatten)]
    settings: Settings,
}

#[derive(Debug, Args)]
pub struct Recall {
    /// The stock
    symbol: String,
    /// Shares to recall from each account; default: all that it has borrowed
    #[arg(value_parser = quantity_of)]
    quantity: Option<Quantity>,
    /// Account that must return them; default: every borrower
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    #[command(flatten)]
    settings: Settings,
}

pub fn lending(args: &Lending, out: &mut dyn Write) -> Result<()> {
    let is_change = args.fee.is_some() || args.borrowable.is_some();
    let purpose = if is_change { super::CHANGE } else { super::WATCH };
    let client = AdminClient::of(&args.settings, purpose)?;
    let path = path_of(&client, &args.symbol, "lending")?;
    let lending = if is_change {
        let fee = args.fee.map(|rate| decimal(Amount(rate.into())));
        client.request("PUT", &path, &json!({ "borrowFee": fee, "borrowable": args.borrowable }))?
    } else {
        client.get(&path)?
    };
    write_lending(&lending, out)
}

pub fn recall(args: &Recall, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, super::CHANGE)?;
    let path = path_of(&client, &args.symbol, "recall")?;
    let body = json!({ "account": args.account, "quantity": args.quantity.map(decimal) });
    let lending = client.request("POST", &path, &body).context("cannot recall the shares")?;
    let shares =
        args.quantity.map_or_else(|| "all".to_owned(), |most| format!("up to {}", decimal(most)));
    let whose = args.account.as_deref().unwrap_or("each borrower");
    writeln!(out, "recalled {shares} shares from {}", Escaped(whose))?;
    write_lending(&lending, out)
}

fn path_of(client: &AdminClient, symbol: &str, route: &str) -> Result<String> {
    let chosen = choose(client, &[symbol.to_owned()])?;
    let listed = chosen.first().map_or(symbol, symbol_of);
    Ok(format!("instruments/{}/{route}", encoded(listed)))
}

fn write_lending(lending: &Value, out: &mut dyn Write) -> Result<()> {
    let is_unlimited = lending["borrowable"] == UNLIMITED;
    let borrowable =
        if is_unlimited { UNLIMITED.to_owned() } else { decimal(amount(&lending["borrowable"])?) };
    writeln!(
        out,
        "{}: fee {} % a year, borrowable {borrowable}, lent {}",
        Escaped(symbol_of(lending)),
        decimal(Amount(amount(&lending["borrowFee"])?.0 * 100)),
        decimal(amount(&lending["lent"])?)
    )?;
    for loan in lending["loans"].as_array().into_iter().flatten() {
        let account = Escaped(loan["account"].as_str().unwrap_or_default());
        write!(out, "  {account} owes {}", decimal(amount(&loan["borrowed"])?))?;
        if let Some(buy_in) = loan.get("buyIn") {
            let quantity = decimal(amount(&buy_in["quantity"])?);
            write!(out, "; {quantity} will be bought in as soon as the stock trades")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn amount(value: &Value) -> Result<Amount> {
    let parsed = value.as_str().and_then(|text| Amount::parse(text).ok());
    parsed.with_context(|| format!("the exchange has sent {value} in place of a number"))
}

fn borrowable_of(text: &str) -> Result<String, &'static str> {
    if text != UNLIMITED && Quantity::parse(text).is_err() {
        return Err("expected a number of shares, as in 5000 or 0, or unlimited");
    }
    Ok(text.to_owned())
}

fn quantity_of(text: &str) -> Result<Quantity, &'static str> {
    let quantity = Quantity::parse(text).ok().filter(|quantity| !quantity.is_zero());
    quantity.ok_or("expected a number of shares above 0; leave it out to recall all")
}
