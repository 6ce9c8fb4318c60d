//! `outcry phase`: sets the status of many symbols at once, such as to open a closed market.

use std::io::Write;

use anyhow::{Context, Result, ensure};
use clap::Args;
use cli_support::text::choices;
use gateway_core::calendar::{parse_status, settable_words};
use protocol::InstrumentStatus;
use sdk::encoded;
use serde_json::{Value, json};

use crate::arguments::Settings;
use crate::contact::AdminClient;

#[derive(Debug, Args)]
pub struct Phase {
    /// New status: opening-auction, trading, closing-auction, closed, halt, break or cancel-only
    #[arg(value_parser = status_of)]
    status: InstrumentStatus,
    /// Symbols; default: all that have a calendar, unless they are halted or delisted
    #[arg(value_name = "SYMBOL", value_delimiter = ',')]
    symbols: Vec<String>,
    #[command(flatten)]
    settings: Settings,
}

fn status_of(text: &str) -> Result<InstrumentStatus, String> {
    let status = parse_status(&text.to_uppercase().replace('-', "_"));
    status.ok_or_else(|| {
        format!("write one of {}", settable_words().to_lowercase().replace('_', "-"))
    })
}

pub fn phase(args: &Phase, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, super::CHANGE)?;
    let listed = client.get("instruments")?;
    let listed = listed.as_array().context("the exchange lists no symbols")?;
    let mut chosen = Vec::new();
    for symbol in &args.symbols {
        let found =
            listed.iter().find(|instrument| symbol_of(instrument).eq_ignore_ascii_case(symbol));
        chosen.push(found.with_context(|| {
            format!(
                "there is no symbol {symbol}: {}",
                choices(symbol, listed.iter().map(symbol_of))
            )
        })?);
    }
    if args.symbols.is_empty() {
        let scheduled = listed.iter().filter(|instrument| instrument["hasCalendar"] == true);
        let (stopped, open): (Vec<_>, Vec<_>) =
            scheduled.partition(|instrument| is_stopped(instrument));
        // After a halt of the whole market, the next phase is meant for all that it has halted.
        let halted = stopped.into_iter().filter(|instrument| instrument["status"] != "BREAK");
        chosen = if open.is_empty() { halted.collect() } else { open };
        ensure!(
            !chosen.is_empty(),
            "no listed symbol has a calendar: name the symbols after the status"
        );
    }
    let body = json!({ "status": args.status.as_str() });
    for instrument in chosen.iter().filter(|instrument| instrument["status"] != body["status"]) {
        let symbol = symbol_of(instrument);
        let sent = client.request("PUT", &format!("instruments/{}/status", encoded(symbol)), &body);
        sent.with_context(|| format!("cannot change {symbol} and the symbols after it"))?;
    }
    let which = match chosen[..] {
        [only] => format!("{} has", symbol_of(only)),
        _ => format!("{} symbols have", chosen.len()),
    };
    let has_calendar = chosen.iter().any(|instrument| instrument["hasCalendar"] == true);
    let until = if has_calendar { ", until the calendar's next change" } else { "" };
    Ok(writeln!(out, "{which} the status {}{until}", args.status)?)
}

fn symbol_of(instrument: &Value) -> &str {
    instrument["symbol"].as_str().unwrap_or_default()
}

fn is_stopped(instrument: &Value) -> bool {
    ["HALT", "BREAK", "CANCEL_ONLY"].iter().any(|status| instrument["status"] == *status)
}
