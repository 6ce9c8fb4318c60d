//! The routes that add accounts to the ranking, and begin a new round for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::state::Views;
use gateway_core::state::own_accounts::UNRANKED_ACCOUNTS;
use gateway_core::state::rounds::Reset;
use protocol::command::{AccountName, DefineAccount, Transfer, TransferId, account_permission};
use protocol::instrument::AssetName;
use protocol::rounds::ADDED_FUNDS;
use protocol::rules::RULES_ROUNDS;
use protocol::{Amount, AssetId, Command, Envelope, TransferDirection};
use serde::Deserialize;

use super::accounts::account_name;
use super::ranking::{RankedAccount, Ranking};
use super::request::{Admin, AdminResult, amount, find, object, rejection};
use super::steps::Outcome;

/// What a new account gets of the ranking's currency, unless the request names its funds.
const DEFAULT_FUNDS: &str = "10000";

/// Amounts by the name of their asset.
type Funds = BTreeMap<String, String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewAccounts {
    names: Vec<String>,
    #[serde(default)]
    funds: Funds,
    #[serde(default)]
    short_sales: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewRound {
    #[serde(default)]
    names: BTreeSet<String>,
    #[serde(default)]
    all: bool,
    #[serde(default)]
    funds: Funds,
}

struct Deposit {
    id: AssetId,
    asset: AssetName,
    amount: Amount,
}

impl Admin<'_> {
    pub(super) async fn add_ranked_accounts(&self) -> AdminResult {
        let requested: NewAccounts = self.read()?;
        let gateway = Arc::clone(self.gateway);
        self.run_alone(async move {
            Admin { gateway: &gateway, body: &[], query: "" }.add_accounts(requested).await
        })
        .await
    }

    async fn add_accounts(&self, mut requested: NewAccounts) -> AdminResult {
        let (ranking, _) = self.current_ranking().await?;
        if requested.funds.is_empty() {
            requested.funds.insert(ranking.quote.clone(), DEFAULT_FUNDS.to_owned());
        }
        let names = new_names(&self.core()?.views, &requested.names, &ranking)?;
        let deposits = deposits(&self.core()?.views, &requested.funds)?;
        let mut permissions = account_permission::ALL;
        if requested.short_sales {
            permissions |= account_permission::SHORT_SALES;
        }
        let mut steps = Vec::new();
        for &name in &names {
            steps.push(
                DefineAccount { envelope: Envelope::INTERNAL, name, trade_group: 0, permissions }
                    .into(),
            );
            steps.extend(deposits.iter().map(|deposit| deposit.command_for(name)));
        }
        let mut outcome = Outcome::default();
        self.run_steps(&steps, &mut outcome).await;
        outcome.check("not all accounts were added with their funds")?;
        Ok(object(|json| {
            json.texts_field("names", names.iter().map(|name| name.as_str()));
            json.objects_field("funds", &deposits, |json, deposit| {
                json.text_field("asset", deposit.asset.as_str());
                json.decimal_field("amount", deposit.amount);
            });
        }))
    }

    pub(super) async fn reset_accounts(&self) -> AdminResult {
        let requested: NewRound = self.read()?;
        let gateway = Arc::clone(self.gateway);
        self.run_alone(async move {
            Admin { gateway: &gateway, body: &[], query: "" }.reset(&requested).await
        })
        .await
    }

    async fn reset(&self, requested: &NewRound) -> AdminResult {
        let (ranking, _) = self.current_ranking().await?;
        let chosen = chosen_accounts(requested, &ranking)?;
        let reset = plan_reset(&self.core()?.views, &chosen, &requested.funds)?;
        let ended = self.end_round(&reset).await;
        // The bots must trade again even if a step has failed.
        let mut resumed = Outcome::default();
        let releases = reset.resume_trading(&self.core()?.views);
        self.run_steps(&releases, &mut resumed).await;
        let mut ended = ended?;
        resumed.check("some accounts are still stopped, so send the reset again")?;
        if let Some(accounts) = ended["accounts"].as_array_mut() {
            accounts
                .retain(|account| chosen.iter().any(|own| account["name"] == own.name.as_str()));
        }
        Ok(ended.to_string())
    }

    /// Returns the ranking at the moment when the accounts have stopped trading.
    async fn end_round(&self, reset: &Reset) -> Result<serde_json::Value, ApiError> {
        const UNFINISHED: &str = "the reset is not complete, so send it again";
        let mut outcome = Outcome::default();
        let stops = reset.stop_trading(&self.core()?.views);
        self.run_steps(&stops, &mut outcome).await;
        outcome.check(UNFINISHED)?;
        let (_, ended) = self.current_ranking().await?;
        for plan in [Reset::remove_positions, Reset::restore_funds, Reset::begin_rounds] {
            let steps = plan(reset, &self.core()?.views);
            self.run_steps(&steps, &mut outcome).await;
            outcome.check(UNFINISHED)?;
        }
        Ok(ended)
    }
}

impl Deposit {
    fn command_for(&self, account: AccountName) -> Command {
        let Deposit { id, asset, amount } = *self;
        // An account's name and an asset's number always fit.
        let transfer =
            TransferId::new(&format!("{ADDED_FUNDS}{account}/{}", id.0)).unwrap_or_default();
        let direction = TransferDirection::Deposit;
        Transfer { envelope: Envelope::INTERNAL, transfer, account, asset, direction, amount }
            .into()
    }
}

fn new_names(
    views: &Views,
    texts: &[String],
    ranking: &Ranking,
) -> Result<Vec<AccountName>, ApiError> {
    if texts.is_empty() {
        return Err(rejection(400, "names: name at least one account"));
    }
    let room = ranking.accounts_max - ranking.accounts.len();
    if texts.len() > room {
        let text = format!(
            "an exchange ranks at most {} accounts, so this one has room for {room} more",
            ranking.accounts_max
        );
        return Err(rejection(409, text));
    }
    let mut names = Vec::new();
    for text in texts {
        let name = account_name(text)?;
        if UNRANKED_ACCOUNTS.contains(&name.as_str()) {
            return Err(rejection(
                409,
                format!("the exchange keeps the name {name} for itself: take another one"),
            ));
        }
        if views.accounts.by_name(text).is_some() {
            return Err(rejection(
                409,
                format!("account {name} exists: take another name, or reset it"),
            ));
        }
        if names.contains(&name) {
            return Err(rejection(400, format!("account {name} is named twice: keep one")));
        }
        names.push(name);
    }
    Ok(names)
}

fn deposits(views: &Views, funds: &Funds) -> Result<Vec<Deposit>, ApiError> {
    let deposit = |(name, text): (&String, &String)| {
        let found = views.market.all_assets().find(|(_, asset)| asset.as_str() == name);
        let unknown = || rejection(404, format!("funds: the exchange has no asset {name:?}"));
        let (id, &asset) = found.ok_or_else(unknown)?;
        let amount = amount("funds", text)?;
        if amount <= Amount::ZERO {
            return Err(rejection(400, format!("funds: the amount of {asset} must be above 0")));
        }
        Ok(Deposit { id, asset, amount })
    };
    funds.iter().map(deposit).collect()
}

fn chosen_accounts<'a>(
    requested: &NewRound,
    ranking: &'a Ranking,
) -> Result<Vec<&'a RankedAccount>, ApiError> {
    if requested.all != requested.names.is_empty() {
        return Err(rejection(400, "send either names or all"));
    }
    if requested.all {
        let added = Vec::from_iter(ranking.accounts.iter().filter(|account| account.is_added));
        if added.is_empty() {
            return Err(rejection(
                409,
                "no account was made by `outcry account add`: name the accounts to reset",
            ));
        }
        return Ok(added);
    }
    let ranked = |name: &String| {
        let found = ranking.accounts.iter().find(|account| account.name == *name);
        found.ok_or_else(|| rejection(404, format!("no ranked account has the name {name:?}")))
    };
    requested.names.iter().map(ranked).collect()
}

fn plan_reset(
    views: &Views,
    chosen: &[&RankedAccount],
    given_funds: &Funds,
) -> Result<Reset, ApiError> {
    if views.controls.rules_version < RULES_ROUNDS {
        return Err(rejection(
            409,
            "a node of the previous release does not know rounds: upgrade all nodes",
        ));
    }
    let mut reset = Reset::default();
    for ranked in chosen {
        let funds = if given_funds.is_empty() { &ranked.starting_funds } else { given_funds };
        if funds.is_empty() {
            let text = format!(
                "account {} has no starting funds, only deposits: name the funds of its round with --funds",
                ranked.name
            );
            return Err(rejection(409, text));
        }
        let funds = Vec::from_iter(
            deposits(views, funds)?.iter().map(|deposit| (deposit.id, deposit.amount)),
        );
        reset.add(find(views, &ranked.name)?, &funds);
    }
    Ok(reset)
}
