//! `outcry requests`: prints the requests of bots and their responses as they happen.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use anyhow::Result;
use bot_runner::problems::{self, Problem};
use clap::Args;
use cli_support::Signals;
use cli_support::text::one_line;
use exchange::arguments::Settings;
use gateway_core::calendar::time_text;
use serde_json::Value;

use crate::contact::AdminClient;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The number of earlier requests that it begins with while it follows.
const EARLIER_MAX: usize = 20;
/// Without `--full`, in characters.
const TEXT_LENGTH_MAX: usize = 160;
/// Parameters that every signed request has. Only `--full` shows them.
const ROUTINE_PARAMS: [&str; 4] = ["timestamp=", "recvWindow=", "signature=", "apiKey="];

#[derive(Debug, Args)]
pub struct Requests {
    /// Print the kept requests and exit
    #[arg(long)]
    once: bool,
    /// Show only rejections, injected faults, and streams that can never send
    #[arg(long)]
    errors: bool,
    /// Show all parameters, and responses of up to 2,000 characters
    #[arg(long)]
    full: bool,
    /// Print one JSON object for each request
    #[arg(long, conflicts_with = "full")]
    json: bool,
    #[command(flatten)]
    settings: Settings,
}

/// Follows until a stop signal or the end of the exchange. Then it lists the bots' problems.
pub fn requests(args: &Requests, signals: &Signals, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, super::WATCH)?;
    let mut newest_of_node = BTreeMap::new();
    for base in client.running_nodes()? {
        let page = client.request_at(&base, "GET", "requests", &Value::Null)?;
        let all = Vec::from_iter(entries(&page).filter(|entry| args.shows(entry)));
        let skipped = if args.once { 0 } else { all.len().saturating_sub(EARLIER_MAX) };
        all[skipped..].iter().try_for_each(|entry| args.print(entry, out))?;
        newest_of_node.insert(base, page["newest"].as_u64().unwrap_or(0));
    }
    while !args.once && !signals.stop.load(Ordering::Acquire) {
        out.flush()?;
        thread::sleep(POLL_INTERVAL);
        for base in client.running_nodes()? {
            let after = newest_of_node.entry(base.clone()).or_insert(0);
            let path = format!("requests?after={after}");
            let Ok(page) = client.request_at(&base, "GET", &path, &Value::Null) else { continue };
            if let Some(lost @ 1..) = page["lost"].as_u64().filter(|_| !args.json) {
                writeln!(out, "({lost} requests came too fast to be shown)")?;
            }
            entries(&page)
                .filter(|entry| args.shows(entry))
                .try_for_each(|entry| args.print(entry, out))?;
            // A node that has restarted counts from 1 again.
            let newest = page["newest"].as_u64().unwrap_or(0);
            *after = if newest < *after { 0 } else { newest };
        }
    }
    if !args.json {
        let lists = client.request_all("GET", "problems", &Value::Null)?;
        let lists = lists.into_iter().map(serde_json::from_value::<Vec<Problem>>);
        let found = problems::merged(lists.flatten().flatten());
        write!(out, "{}", problems::text(&found))?;
    }
    Ok(())
}

fn entries(page: &Value) -> impl Iterator<Item = &Value> {
    page["requests"].as_array().into_iter().flatten()
}

impl Requests {
    fn shows(&self, entry: &Value) -> bool {
        !self.errors
            || !entry["code"].is_null()
            || entry["via"] == "fault"
            || entry["isSilent"] == true
            || entry["isRejected"] == true
    }

    fn print(&self, entry: &Value, out: &mut dyn Write) -> Result<()> {
        if self.json {
            return Ok(writeln!(out, "{entry}")?);
        }
        let text = |field: &str| entry[field].as_str().unwrap_or_default();
        let length_max = if self.full { usize::MAX } else { TEXT_LENGTH_MAX };
        let is_shown =
            |param: &&str| self.full || !ROUTINE_PARAMS.iter().any(|name| param.starts_with(name));
        let params = Vec::from_iter(text("params").split(' ').filter(is_shown)).join(" ");
        let kind = if ["stream", "fix", "fault"].contains(&text("via")) { text("via") } else { "" };
        let request = [kind, text("request"), &params].join(" ");
        let numbers = ["status", "code"].map(|field| &entry[field]);
        let numbers =
            numbers.iter().filter(|number| !number.is_null()).map(|number| format!("{number} "));
        writeln!(
            out,
            "{}  {:8}  {}\n{:24}→ {}{}",
            time_of_day(entry["time"].as_u64().unwrap_or(0)),
            one_line(entry["account"].as_str().unwrap_or("-"), TEXT_LENGTH_MAX),
            one_line(request.trim(), length_max),
            "",
            String::from_iter(numbers),
            one_line(text("response"), length_max),
        )?;
        Ok(())
    }
}

/// In UTC.
fn time_of_day(unix_ms: u64) -> String {
    let second_of_day = (unix_ms / 1_000 % 86_400) as u32;
    format!("{}.{:03}", time_text(second_of_day), unix_ms % 1_000)
}
