//! `outcry standby`: the status of a site, the promotion of a standby, and the return of a former primary.

use std::io::Write;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use clap::Subcommand;
use cli_support::text::shell_word;
use config::Names;
use exchange::arguments::Settings;
use exchange::settings::load_with_names;
use exchange::start::start_flags;
use inspect::lost;
use inspect::point_in_time::utc;
use node::offline::Unconfirmed;
use node::{LOST_NAME, Rejoined};
use protocol::{MILLISECOND_NS, Stamp};
use serde_json::{Value, json};
use store::Lock;

use crate::contact::AdminClient;
use crate::data_folder::DataFolder;
use crate::which_exchange::{Purpose, Role};

/// A promoted standby writes a snapshot and starts from it, which takes longer with a large state.
const RESTART_TIMEOUT: Duration = Duration::from_secs(600);
/// It releases its data folder for a moment when it starts again.
const LOCK_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, Subcommand)]
pub enum Standby {
    /// Show whether the exchange is the primary or a standby, and the lag
    Status(Settings),
    /// Make a standby the primary: fence the old one, and take over without loss
    Promote {
        /// Promote even if the primary cannot be fenced; its newest orders may be lost
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        settings: Settings,
    },
    /// Turn the folder of a stopped former primary into a standby, and list the orders that only it has
    Rejoin {
        #[command(flatten)]
        data: DataFolder,
        /// The `standby.listen` addresses of the new primary
        #[arg(long, value_name = "HOST:PORT,...", value_delimiter = ',', required = true)]
        of: Vec<String>,
    },
}

pub fn run(command: Standby, out: &mut dyn Write) -> Result<()> {
    match command {
        Standby::Status(settings) => status(&settings, out),
        Standby::Promote { force, settings } => promote(&settings, force, out),
        Standby::Rejoin { data, of } => rejoin(&data.path(Purpose::Repair)?, &of, out),
    }
}

pub fn status(settings: &Settings, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(settings, Purpose::Watch(Role::Standby))?;
    // The commands that are printed must reach the same exchange from any folder.
    let is_named = settings.config.is_some() || settings.data.is_some() || !settings.set.is_empty();
    let found =
        client.exchange.as_ref().filter(|_| !is_named).map(|exchange| exchange.folder.clone());
    let settings = &Settings { data: found.or(settings.data.clone()), ..settings.clone() };
    let site = client.get("standby")?;
    writeln!(out, "{}, at command {}", text(&site["role"]), site["sequence"])?;
    for standby in list(&site["standbys"]) {
        let address = match (standby["address"].as_str(), site["role"] == "standby") {
            (None, _) => String::new(),
            (Some(address), true) => format!(" {address}"),
            (Some(address), false) => format!(" from {address}"),
        };
        writeln!(
            out,
            "standby {}  {}{address}  lag {} ms  commands behind: {}",
            text(&standby["id"]),
            text(&standby["state"]),
            standby["lagMs"],
            standby["behindCommands"]
        )?;
    }
    if !site["promotion"].is_null() {
        writeln!(out, "last promotion: {}", promotion_text(&site["promotion"]))?;
        if site["promotion"]["isFormerPrimaryFenced"] == true {
            writeln!(out, "the former primary is fenced")?;
        }
    }
    for line in list(&site["problems"]).iter().chain(site.get("nextStep")) {
        writeln!(out, "{}", text(line))?;
    }
    write_next_command(&site, settings, out)
}

/// Prints the command that `nextStep` names, with all its arguments.
fn write_next_command(site: &Value, settings: &Settings, out: &mut dyn Write) -> Result<()> {
    if site["role"] == "standby" {
        let flags = start_flags::words_of(settings).join(" ");
        writeln!(out, "promote it with: outcry standby promote {flags}")?;
    } else if let Some(address) = site["successorAddress"].as_str() {
        let data = load_with_names(settings, Names::AlsoOthers)?.local.data_directory;
        let folder = shell_word(&data.to_string_lossy());
        let address = shell_word(address);
        writeln!(out, "rejoin it with: outcry standby rejoin {folder} --of {address}")?;
    } else if site["takeover"] == "finished" {
        writeln!(out, "for that, the new primary must run with standby.listen")?;
    }
    Ok(())
}

/// Returns when the exchange takes orders.
pub fn promote(settings: &Settings, force: bool, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(settings, Purpose::Promote)?;
    let running_here = client.exchange.as_ref().filter(|exchange| exchange.is_running);
    let before = client.get("standby")?;
    let promotion = client.request("POST", "standby/promote", &json!({ "force": force }))?;
    writeln!(out, "promoted {}", promotion_text(&promotion))?;
    if let Some(lag) = promotion["lagMs"].as_u64() {
        writeln!(
            out,
            "the lag was {lag} ms. `outcry standby rejoin` at the old primary lists the lost orders"
        )?;
    }
    for difference in list(&before["differences"]).iter().filter(|_| force) {
        writeln!(out, "ignored: {}", text(difference))?;
    }
    out.flush()?;
    let deadline = Instant::now() + RESTART_TIMEOUT;
    let mut seen_at = Instant::now();
    loop {
        if running_here.is_none_or(|exchange| Lock::is_held(&exchange.data)) {
            seen_at = Instant::now();
        }
        ensure!(
            seen_at.elapsed() < LOCK_TIMEOUT,
            "its process has ended, so nobody trades: its log says why. Start it again, and it is the primary"
        );
        match client.get("standby") {
            Ok(site) if site["role"] == "primary" => {
                let problems = list(&site["problems"]).iter().map(text);
                for problem in problems.filter(|_| force) {
                    writeln!(out, "{problem}")?;
                }
                break;
            }
            Ok(site) if site["role"] == "fenced" => bail!("{}", text(&site["nextStep"])),
            _ if Instant::now() > deadline => bail!("it does not serve yet: its log says why"),
            _ => thread::sleep(POLL_INTERVAL),
        }
    }
    Ok(writeln!(out, "this exchange is the primary")?)
}

/// Says where an epoch began, and what may be lost.
pub(crate) fn promotion_text(promotion: &Value) -> String {
    let last = &promotion["lastCommand"];
    if promotion["idGap"] == 0 {
        return format!("after command {last}, without loss");
    }
    let time = utc(Stamp(promotion["completeUntil"].as_u64().unwrap_or(0) * MILLISECOND_NS));
    format!(
        "after command {last}: orders from {time} on may be lost, and ids skip ahead by {}",
        promotion["idGap"]
    )
}

pub fn rejoin(data: &Path, addresses: &[String], out: &mut dyn Write) -> Result<()> {
    let describe = |former: &_| Ok(format!("{:#}\n", lost::describe(former)?));
    let folder = shell_word(&data.to_string_lossy());
    match node::rejoin(data, addresses, describe)? {
        Rejoined::Unchanged => writeln!(out, "{folder} is a standby already, and is unchanged")?,
        Rejoined::Moved(kept) => {
            write_summary(&data.join(LOST_NAME), out)?;
            writeln!(out, "the old data is in {}", kept.display())?;
        }
    }
    let of = shell_word(&format!("standby.of={}", addresses.join(",")));
    writeln!(
        out,
        "if this site was a cluster, its other nodes must stay stopped until they have rejoined too"
    )?;
    match start_flags::read(data) {
        Some(flags) => {
            writeln!(out, "start it with: outcry serve --data {folder} {flags} --set {of}")?
        }
        None => {
            writeln!(out, "start it as before, but without cluster settings, and add: --set {of}")?
        }
    }
    Ok(())
}

fn write_summary(path: &Path, out: &mut dyn Write) -> Result<()> {
    let content = std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let lost: Value = serde_json::from_slice(&content)?;
    let time = text(&lost["completeUntil"]);
    writeln!(out, "both sites have the commands up to {}, at {time}", lost["lastCommonCommand"])?;
    if let Some(first) = lost["firstUnconfirmedCommand"].as_u64() {
        let last = lost["lastCommand"].as_u64().unwrap_or(first);
        writeln!(out, "{}", Unconfirmed { first, last })?;
    }
    let accounts = Vec::from_iter(lost["accounts"].as_object().into_iter().flatten());
    let exchange_changes = list(&lost["exchange"]).len();
    let gaps = list(&lost["gaps"]);
    for gap in gaps {
        writeln!(out, "more may be lost than is listed: {}", text(gap))?;
    }
    if accounts.is_empty() && exchange_changes == 0 {
        let verb = if gaps.is_empty() { "lost" } else { "listed" };
        return Ok(writeln!(out, "no order, fill, transfer or other change is {verb}")?);
    }
    writeln!(out, "only this folder has these; {} lists them:", path.display())?;
    if exchange_changes > 0 {
        writeln!(out, "  changes of the exchange: {exchange_changes}")?;
    }
    for (account, lists) in accounts {
        let counts = lost::LISTS.into_iter().map(|name| (name, list(&lists[name]).len()));
        let counts =
            counts.filter(|(_, count)| *count > 0).map(|(name, count)| format!("{name} {count}"));
        writeln!(out, "  {account}: {}", Vec::from_iter(counts).join(", "))?;
    }
    Ok(())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
