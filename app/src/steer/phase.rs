//! `outcry phase`: sets the status of many symbols at once, such as to open a closed market, or ends the trading day.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::{Context, Result, ensure};
use clap::Args;
use cli_support::text::choices;
use exchange::arguments::Settings;
use gateway_core::calendar::{parse_status, settable_words};
use protocol::InstrumentStatus;
use sdk::encoded;
use serde_json::{Value, json};

use crate::contact::AdminClient;

#[derive(Debug, Args)]
pub struct Phase {
    /// New status: opening-auction, trading, closing-auction, closed, halt, break or cancel-only. With trading days
    /// also resume, which lifts a halt, and end-of-day
    #[arg(value_name = "STATUS", value_parser = change_of)]
    change: Change,
    /// Symbols; default: all listed ones that have a calendar. A halt of some of them then stays
    #[arg(value_name = "SYMBOL", value_delimiter = ',')]
    symbols: Vec<String>,
    #[command(flatten)]
    settings: Settings,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    Status(InstrumentStatus),
    Resume,
    EndOfDay,
}

fn change_of(text: &str) -> Result<Change, String> {
    match text.to_uppercase().replace('-', "_").as_str() {
        "RESUME" => Ok(Change::Resume),
        "END_OF_DAY" => Ok(Change::EndOfDay),
        status => parse_status(status).map(Change::Status).ok_or_else(|| {
            let statuses = settable_words().to_lowercase().replace('_', "-");
            format!("write one of {statuses}, resume, end-of-day")
        }),
    }
}

pub fn phase(args: &Phase, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, super::CHANGE)?;
    let mut chosen = choose(&client, &args.symbols)?;
    let is_named = !args.symbols.is_empty();
    match args.change {
        Change::EndOfDay if is_named => {
            return chosen
                .iter()
                .try_for_each(|instrument| end_day(&client, Some(symbol_of(instrument)), out));
        }
        Change::EndOfDay => return end_day(&client, None, out),
        Change::Resume => {
            chosen.retain(|instrument| instrument["status"] == "HALT");
            ensure!(!chosen.is_empty(), "none of these symbols is halted");
            for instrument in &chosen {
                if has_days(instrument) {
                    send(&client, "DELETE", instrument, "halt", &Value::Null)?;
                } else {
                    set_status(&client, instrument, InstrumentStatus::Trading, false)?;
                }
            }
        }
        Change::Status(status) => {
            // After a halt of the whole market, the next phase is meant for all that it has halted.
            let keeps_halts = !is_named && !chosen.iter().all(is_stopped);
            chosen.retain(|instrument| {
                !keeps_halts || has_days(instrument) || !is_stopped(instrument)
            });
            for instrument in &chosen {
                set_status(&client, instrument, status, keeps_halts || !status.accepts_orders())?;
            }
        }
    }
    let symbols = Vec::from_iter(chosen.iter().map(|instrument| symbol_of(instrument).to_owned()));
    write_statuses(&choose(&client, &symbols)?, out)
}

/// Returns the named instruments, or else the listed ones that have a calendar.
pub(super) fn choose(client: &AdminClient, symbols: &[String]) -> Result<Vec<Value>> {
    let all = client.get("instruments")?;
    let all = all.as_array().context("the exchange lists no symbols")?;
    if symbols.is_empty() {
        let is_scheduled = |instrument: &&Value| {
            instrument["hasCalendar"] == true && instrument["isDelisted"] != true
        };
        let scheduled = Vec::from_iter(all.iter().filter(is_scheduled).cloned());
        ensure!(
            !scheduled.is_empty(),
            "no listed symbol has a calendar: name the symbols after the status, such as {}",
            all.first().map_or("", symbol_of)
        );
        return Ok(scheduled);
    }
    let find = |symbol: &String| {
        let found =
            all.iter().find(|instrument| symbol_of(instrument).eq_ignore_ascii_case(symbol));
        found.cloned().with_context(|| {
            format!("there is no symbol {symbol}: {}", choices(symbol, all.iter().map(symbol_of)))
        })
    };
    symbols.iter().map(find).collect()
}

fn set_status(
    client: &AdminClient,
    instrument: &Value,
    status: InstrumentStatus,
    keeps_halt: bool,
) -> Result<()> {
    let day = &instrument["tradingDay"];
    let name = status.as_str();
    let (field, is_set) = match status {
        _ if day.is_null() => ("status", instrument["status"] == name),
        InstrumentStatus::Halt => ("status", day["isHalted"] == true),
        _ if keeps_halt && day["isHalted"] == true => ("phase", day["phase"] == name),
        _ => ("status", instrument["status"] == name),
    };
    if is_set {
        return Ok(());
    }
    send(client, "PUT", instrument, field, &json!({ field: name }))
}

fn send(
    client: &AdminClient,
    method: &str,
    instrument: &Value,
    route: &str,
    body: &Value,
) -> Result<()> {
    let symbol = symbol_of(instrument);
    let sent = client.request(method, &format!("instruments/{}/{route}", encoded(symbol)), body);
    sent.map(drop).with_context(|| format!("cannot change {symbol} and the symbols after it"))
}

fn end_day(client: &AdminClient, symbol: Option<&str>, out: &mut dyn Write) -> Result<()> {
    let ended = client.request("POST", "end-of-day", &json!({ "symbol": symbol }))?;
    let [date, next] = ["date", "nextDate"].map(|name| ended[name].as_str().unwrap_or_default());
    let whose = symbol.map(|symbol| format!(" of {symbol}")).unwrap_or_default();
    let what = if ended["hadBegun"] == false {
        "had not begun, and has ended without trading"
    } else {
        "has ended"
    };
    Ok(writeln!(
        out,
        "the trading day {date}{whose} {what}. The next is {next}; `outcry phase trading` opens it now"
    )?)
}

/// Writes what the statuses are now, and how long they last.
fn write_statuses(instruments: &[Value], out: &mut dyn Write) -> Result<()> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for instrument in instruments {
        let status = instrument["status"].as_str().unwrap_or_default();
        let until = match status {
            _ if instrument["tradingDay"]["isHalted"] == true => ", until `outcry phase resume`",
            "VOLATILITY_AUCTION" => {
                "; trading resumes after it, or at once with `outcry phase trading`"
            }
            "CLOSED" if has_days(instrument) => {
                ", until the calendar's next change; `outcry phase end-of-day` also ends the day"
            }
            _ if instrument["hasCalendar"] == true => ", until the calendar's next change",
            _ => "",
        };
        groups.entry((status, until)).or_default().push(symbol_of(instrument));
    }
    for ((status, until), symbols) in groups {
        let which = match symbols[..] {
            [only] => format!("{only} has"),
            _ => format!("{} symbols have", symbols.len()),
        };
        writeln!(out, "{which} the status {status}{until}")?;
    }
    Ok(())
}

pub(super) fn symbol_of(instrument: &Value) -> &str {
    instrument["symbol"].as_str().unwrap_or_default()
}

fn has_days(instrument: &Value) -> bool {
    instrument["tradingDay"].is_object()
}

/// Without trading days, only the status shows that an operator has stopped it.
fn is_stopped(instrument: &Value) -> bool {
    if has_days(instrument) {
        return instrument["tradingDay"]["isHalted"] == true;
    }
    ["HALT", "BREAK", "CANCEL_ONLY"].iter().any(|status| instrument["status"] == *status)
}
