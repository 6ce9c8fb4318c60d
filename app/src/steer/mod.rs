//! The commands with which the owner of a bot watches and steers a running exchange (docs/guides/watch-a-bot.md).

mod fault;
mod lending;
mod phase;
mod price;
mod requests;

use std::io::Write;

use anyhow::{Result, anyhow};
use clap::Args;
use cli_support::text::{choices, decimal};
use exchange::arguments::Settings;
use markets::demo_account::ACCOUNT;
use protocol::Amount;
use protocol::instrument::AssetName;
use serde_json::{Value, json};

use crate::contact::{AdminClient, Rejected};
use crate::running_exchange::RunningExchange;
use crate::tips::command_for;
use crate::which_exchange::{Purpose, Role};
pub use fault::{Fault, fault};
pub use lending::{Lending, Recall, lending, recall};
pub use phase::{Phase, phase};
pub use price::{Move, move_price};
pub use requests::{Requests, requests};

const CHANGE: Purpose = Purpose::Change(Role::Primary);
const WATCH: Purpose = Purpose::Watch(Role::Primary);

#[derive(Debug, Args)]
pub struct Deposit {
    /// Funds to add, as in USD=1000 or USDT=1000; the futures wallet is USDT.F
    #[arg(required = true, value_name = "ASSET=AMOUNT", value_delimiter = ',')]
    #[arg(value_parser = demo_flags::account::funds)]
    funds: Vec<(AssetName, Amount)>,
    /// Account that gets them
    #[arg(long, value_name = "NAME", default_value = ACCOUNT)]
    account: String,
    /// Create an asset that no symbol has, such as LDBNB
    #[arg(long)]
    new_asset: bool,
    #[command(flatten)]
    settings: Settings,
}

pub fn deposit(args: &Deposit, out: &mut dyn Write) -> Result<()> {
    let client = AdminClient::of(&args.settings, CHANGE)?;
    for (asset, amount) in &args.funds {
        let body = json!({
            "account": args.account, "asset": asset.as_str(), "amount": amount.to_string(),
            "createsAsset": args.new_asset,
        });
        client.request("POST", "deposits", &body).map_err(|error| {
            let is_unknown =
                error.downcast_ref::<Rejected>().is_some_and(|rejected| rejected.status == 404);
            let advice = if is_unknown {
                advice_for_unknown_name(&client, args, (*asset, *amount))
            } else {
                None
            };
            let advice = advice.map(|advice| format!(": {advice}")).unwrap_or_default();
            anyhow!("cannot deposit {asset}: {error:#}{advice}")
        })?;
        writeln!(out, "deposited {} {asset} into {}", decimal(amount), args.account)?;
    }
    Ok(())
}

/// Either the account or the asset is unknown.
fn advice_for_unknown_name(
    client: &AdminClient,
    args: &Deposit,
    (asset, amount): (AssetName, Amount),
) -> Option<String> {
    let accounts = client.get("accounts").ok()?;
    let names = accounts.as_array()?.iter().filter_map(|entry| entry["name"].as_str());
    let has_account = names.clone().any(|name| name == args.account);
    let advice = if has_account {
        "no symbol has it; to create it, add --new-asset".to_owned()
    } else if args.account == ACCOUNT {
        format!("name the account with --account; {}", choices(ACCOUNT, names))
    } else {
        return Some(choices(&args.account, names));
    };
    let Some(running) = RunningExchange::of(client) else { return Some(advice) };
    let is_held = |account: &Value| {
        let mut balances = account["balances"].as_array().into_iter().flatten();
        balances.any(|balance| balance["asset"] == asset.as_str())
    };
    let is_known = !has_account && accounts.as_array()?.iter().any(is_held);
    let funds =
        format!("{}={}", if is_known { asset.as_str() } else { &running.quote }, decimal(amount));
    let account = if has_account { &args.account } else { &running.account };
    let mut words = vec!["deposit", &funds];
    if account != ACCOUNT {
        words.extend(["--account", account]);
    }
    Some(format!("{advice}; an example is {}", command_for(&words, &args.settings)))
}
