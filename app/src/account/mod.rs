//! `outcry account`: adds accounts for several bots, ranks them, and begins their next round
//! (docs/guides/several-bots.md).

pub(crate) mod env_file;
mod table;

use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use clap::{Args, Subcommand};
use cli_support::progress_line::ProgressLine;
use cli_support::text::{choices, count, decimal};
use exchange::arguments::Settings;
use markets::demo_account::ACCOUNT;
use protocol::instrument::AssetName;
use protocol::{Amount, MILLISECOND_NS, Stamp};
use sdk::{Credentials, encoded};
use serde_json::{Value, json};

use self::env_file::KeyFiles;
use crate::contact::{AdminClient, Rejected};
use crate::standby::list;
use crate::tips::command_for;
use crate::which_exchange::{Purpose, Role};

const CHANGE: Purpose = Purpose::Change(Role::Primary);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, Subcommand)]
pub enum Account {
    /// Make funded accounts, each with a key in an env file of its own
    Add(Add),
    /// Rank the accounts by their return in the current round
    List(List),
    /// Begin a new round: cancel orders, close positions and loans, and restore the starting funds
    ///
    /// Prints the result of the round that has ended.
    Reset(Reset),
}

#[derive(Debug, Args)]
pub struct Add {
    /// Names of the new accounts
    #[arg(required = true, value_name = "NAME")]
    names: Vec<String>,
    /// Starting funds of each, as in USDT=1000,BTC=0.1; default: 10,000 of the quote currency
    #[arg(long, value_name = "ASSET=AMOUNT", value_delimiter = ',')]
    #[arg(value_parser = demo_flags::account::funds)]
    funds: Vec<(AssetName, Amount)>,
    /// Let them sell stocks short; they may anyway if the demo's accounts may
    #[arg(long)]
    short_sales: bool,
    #[command(flatten)]
    settings: Settings,
}

#[derive(Debug, Args)]
pub struct List {
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    settings: Settings,
}

#[derive(Debug, Args)]
pub struct Reset {
    /// Names of the accounts
    #[arg(required_unless_present = "all", conflicts_with = "all", value_name = "NAME")]
    names: Vec<String>,
    /// Reset all accounts that `account add` has made
    #[arg(long)]
    all: bool,
    /// Funds of each in this round, in place of its starting funds
    #[arg(long, value_name = "ASSET=AMOUNT", value_delimiter = ',')]
    #[arg(value_parser = demo_flags::account::funds)]
    funds: Vec<(AssetName, Amount)>,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    settings: Settings,
}

pub fn account(command: &Account, out: &mut dyn Write) -> Result<()> {
    match command {
        Account::Add(args) => add(args, out),
        Account::List(args) => show_list(args, out),
        Account::Reset(args) => reset(args, out),
    }
}

fn add(args: &Add, out: &mut dyn Write) -> Result<()> {
    let funds = funds_by_asset(&args.funds)?;
    let client = AdminClient::of(&args.settings, CHANGE)?;
    let ranking = current_ranking(&client)?;
    let files = KeyFiles::of(&client)?;
    // For a name that exists, the exchange has the better message.
    let is_new = |name: &&String| names_in(&ranking).all(|known| known != *name);
    files.prepare(args.names.iter().filter(is_new))?;
    let short_sales = args.short_sales || demo_sells_short(&client);
    let body = json!({ "names": args.names, "funds": funds, "shortSales": short_sales });
    let added = client.request("POST", "ranking/accounts", &body)?;
    let funds = list(&added["funds"]).iter().map(|deposit| {
        let text = |field: &str| deposit[field].as_str().unwrap_or_default().to_owned();
        format!("{} {}", decimal(text("amount")), text("asset"))
    });
    let funds = Vec::from_iter(funds).join(" and ");
    for name in &args.names {
        let saved = add_key(&client, name).and_then(|key| files.write(name, &key));
        let path = saved.with_context(|| {
            format!("account {name} was added without a key file: make its key with the admin API (`outcry docs reference/admin`)")
        })?;
        writeln!(out, "added {name} with {funds}; its key is in {}", path.display())?;
    }
    let exec = command_for(&["exec", &format!("--account={}", args.names[0])], &args.settings);
    Ok(writeln!(out, "to run a bot: {} -- python3 bot.py", exec.trim_matches('`'))?)
}

fn demo_sells_short(client: &AdminClient) -> bool {
    client.get(&format!("accounts/{ACCOUNT}")).is_ok_and(|account| account["shortSales"] == true)
}

fn add_key(client: &AdminClient, name: &str) -> Result<Credentials> {
    let added = client.request("POST", &format!("accounts/{}/keys", encoded(name)), &json!({}))?;
    let field =
        |name: &str| added[name].as_str().with_context(|| format!("the response has no {name}"));
    Ok(Credentials::new(field("key")?, field("secret")?))
}

fn show_list(args: &List, out: &mut dyn Write) -> Result<()> {
    let ranking =
        current_ranking(&AdminClient::of(&args.settings, Purpose::Watch(Role::Primary))?)?;
    if args.json {
        return Ok(writeln!(out, "{ranking:#}")?);
    }
    Ok(write!(out, "{}", table::text(&ranking))?)
}

fn reset(args: &Reset, out: &mut dyn Write) -> Result<()> {
    let funds = funds_by_asset(&args.funds)?;
    let client = AdminClient::of(&args.settings, CHANGE)?;
    let ranking = current_ranking(&client)?;
    let body = json!({ "names": args.names, "all": args.all, "funds": funds });
    let ended = client.request("POST", "ranking/reset", &body).map_err(|error| {
        if !error.is::<Rejected>() {
            return anyhow!("{error:#}: the reset may be incomplete, so run the command again");
        }
        let is_unknown = |name: &&String| names_in(&ranking).all(|known| known != *name);
        match args.names.iter().find(is_unknown) {
            Some(name) => anyhow!("{error:#}: {}", choices(name, names_in(&ranking))),
            None => error,
        }
    })?;
    if args.json {
        return Ok(writeln!(out, "{ended:#}")?);
    }
    write!(out, "{}", table::text(&ended))?;
    let accounts = count(list(&ended["accounts"]).len(), "account");
    Ok(writeln!(out, "That round has ended, and a new one has begun for {accounts}.")?)
}

/// Asks until the exchange has read its whole log, which can take a while the first time.
fn current_ranking(client: &AdminClient) -> Result<Value> {
    let mut progress = ProgressLine::new(PROGRESS_INTERVAL);
    loop {
        let ranking = client.get("ranking")?;
        if ranking["isCurrent"] == true {
            return Ok(ranking);
        }
        if progress.poll_due() {
            let reached = Stamp(ranking["time"].as_u64().unwrap_or_default() * MILLISECOND_NS);
            progress.show(format!("reading the log: at {} UTC", pnl::text::time(reached)));
        }
    }
}

fn names_in(ranking: &Value) -> impl Iterator<Item = &str> {
    list(&ranking["accounts"]).iter().filter_map(|account| account["name"].as_str())
}

fn funds_by_asset(funds: &[(AssetName, Amount)]) -> Result<BTreeMap<String, String>> {
    let mut by_asset = BTreeMap::new();
    for (asset, amount) in funds {
        let earlier = by_asset.insert(asset.to_string(), amount.to_string());
        ensure!(earlier.is_none(), "--funds names {asset} twice: keep one");
    }
    Ok(by_asset)
}
