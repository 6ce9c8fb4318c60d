//! The commands with which the owner of a bot watches and steers a running exchange (docs/guides/watch-a-bot.md).

mod fault;
mod price;
mod requests;

use std::io::Write;

use anyhow::{Context, Result};
use clap::Args;
use cli_support::text::decimal;
use protocol::Amount;
use protocol::instrument::AssetName;
use serde_json::json;

use crate::arguments::Settings;
use crate::contact::AdminClient;
use crate::demo_account::ACCOUNT;
pub use fault::{Fault, fault};
pub use price::{Move, move_price};
pub use requests::{Requests, requests};

#[derive(Debug, Args)]
pub struct Deposit {
    /// Funds to add, as in USDT=1000; the futures wallet is USDT.F
    #[arg(required = true, value_name = "ASSET=AMOUNT", value_delimiter = ',')]
    #[arg(value_parser = bot_runner::account::funds)]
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
    let client = AdminClient::of(&args.settings)?;
    for (asset, amount) in &args.funds {
        let body = json!({
            "account": args.account, "asset": asset.as_str(), "amount": amount.to_string(),
            "createsAsset": args.new_asset,
        });
        client.request("POST", "deposits", &body).with_context(|| {
            let hint = if args.new_asset {
                ""
            } else {
                " (an asset that no symbol has needs --new-asset)"
            };
            format!("cannot deposit {asset}{hint}")
        })?;
        writeln!(out, "deposited {} {asset} into {}", decimal(amount), args.account)?;
    }
    Ok(())
}
