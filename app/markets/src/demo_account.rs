//! The demo's account of `KEY_A`, as `--funds` and the other flags of the account describe it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use config::contract::WALLET_SUFFIX;
use config::{Config, Deposit, Fees, Source, Venue};
use demo_flags::account::AccountFlags;
use node::venue::{Rates, VenueState};
use protocol::command::{AccountName, TransferId};
use protocol::instrument::AssetName;
use protocol::rounds::{CHOSEN_FUNDS, SHORT_SELLERS_FUNDS};
use protocol::{Amount, FeeScope, SCALE};
use tracing::warn;

/// The owner of `KEY_A`.
pub const ACCOUNT: &str = "demo-a";
/// The accounts that `--short-sales` is about: the owners of `KEY_A` and `KEY_B`.
pub const SHORT_SELLERS: [&str; 2] = [ACCOUNT, "demo-b"];
/// What each of them gets of each stock's currency. With much more, margin would never limit a bot.
pub const SHORT_SELLER_CASH: Amount = Amount(100_000 * SCALE as i128);
/// The error for `--short-sales` in a folder that has begun without it.
pub const BEGUN_WITH_SHARES: &str = "the accounts in this data folder have begun without --short-sales, so they \
    have shares: name a new folder with --data";

/// Sets the account's commission. The flags take precedence over the configuration.
pub fn set_commission(
    flags: &AccountFlags,
    configured: &mut Venue,
    demo: &mut Venue,
) -> Result<()> {
    let name = AccountName::new(ACCOUNT)?;
    if let Some(fee) = flags.fee {
        let scope = FeeScope::Account;
        let rates = Rates { maker: fee.maker, taker: fee.taker };
        configured.fees.retain(|fees| fees.scope != scope || fees.name != name);
        configured.fees.push(Fees { scope, name, rates, source: Source::Flag("fee".to_owned()) });
    }
    if flags.fee_in_bnb {
        let accounts = configured.accounts.iter_mut().chain(&mut demo.accounts);
        accounts
            .filter(|account| account.name == name)
            .for_each(|account| account.bnb_burn = Some(true));
    }
    Ok(())
}

/// Gives this yearly fee to the stocks that have none of their own.
pub fn set_borrow_fee(venue: &mut Venue, fee_rate: u32) {
    for stock in venue.instruments.iter_mut().filter(|instrument| instrument.is_stock()) {
        let terms = stock.lending.get_or_insert_default();
        if terms.fee_rate == 0 {
            terms.fee_rate = fee_rate;
        }
    }
}

pub fn allow_short_sales(venue: &mut Venue) {
    for account in &mut venue.accounts {
        if SHORT_SELLERS.contains(&account.name.as_str()) {
            account.short_sales = Some(true);
        }
    }
}

/// Whether a flag has made this deposit, in place of the usual ones.
pub(crate) fn is_of_flag(id: &TransferId) -> bool {
    is_chosen(id) || is_short_sellers_cash(id)
}

fn is_short_sellers_cash(id: &TransferId) -> bool {
    id.as_str().starts_with(SHORT_SELLERS_FUNDS)
}

/// Whether `--short-sales` has set this account's balances, in this start or an earlier one.
pub(crate) fn has_cash_alone(demo: &Venue, account: AccountName) -> bool {
    let mut own = demo.deposits.iter().filter(|deposit| deposit.account == account);
    own.any(|deposit| is_short_sellers_cash(&deposit.id))
}

/// Replaces the usual balances of the short sellers by cash.
fn give_cash_alone(configured: &Venue, demo: &mut Venue, state: &VenueState) -> Result<()> {
    let stocks = configured.stocks().chain(demo.stocks());
    let currencies = BTreeSet::from_iter(stocks.map(|stock| stock.definition.quote));
    let is_replaced = |deposit: &mut Deposit| {
        deposit.is_opening() && SHORT_SELLERS.contains(&deposit.account.as_str())
    };
    let mut accounts = BTreeSet::new();
    for usual in demo.deposits.extract_if(.., is_replaced) {
        ensure!(!state.transfers.contains_key(&usual.id), BEGUN_WITH_SHARES);
        accounts.insert(usual.account);
    }
    for account in accounts {
        for &asset in &currencies {
            let id = TransferId::new(&format!("{SHORT_SELLERS_FUNDS}{account}/{asset}"))?;
            let source = Source::Flag("short-sales".to_owned());
            demo.deposits.push(Deposit { id, account, asset, amount: SHORT_SELLER_CASH, source });
        }
    }
    Ok(())
}

fn is_chosen(id: &TransferId) -> bool {
    id.as_str().starts_with(CHOSEN_FUNDS)
}

/// Whether `--funds` has set the account's balances, in this start or an earlier one.
pub(crate) fn has_chosen_funds(demo: &Venue, state: &VenueState) -> bool {
    demo.deposits.iter().map(|deposit| &deposit.id).chain(state.transfers.keys()).any(is_chosen)
}

/// Returns the demo with the chosen funds in place of its own. Only a new data folder can get them.
pub fn with_funds(
    flags: &AccountFlags,
    configured: &Venue,
    demo: &Config,
    state: &VenueState,
) -> Result<Config> {
    let account = AccountName::new(ACCOUNT)?;
    let mut demo = demo.clone();
    // A later start without the flag must not add shares, which would close the short positions.
    if flags.short_sales || state.transfers.keys().any(is_short_sellers_cash) {
        give_cash_alone(configured, &mut demo.venue, state)?;
    }
    let instruments = configured.instruments.iter().chain(&demo.venue.instruments);
    let mut assets =
        BTreeSet::from_iter(state.assets().filter_map(|asset| state.asset_name(asset)));
    assets.extend(
        instruments
            .flat_map(|instrument| [instrument.definition.base, instrument.definition.quote]),
    );
    assets.extend(&configured.assets);
    let mut chosen = BTreeMap::new();
    for &(asset, amount) in &flags.funds {
        if !assets.contains(&asset) {
            add_unlisted(asset, &mut demo.venue)?;
        }
        let id = TransferId::new(&format!("{CHOSEN_FUNDS}{asset}"))?;
        chosen.insert(
            id,
            Deposit { id, account, asset, amount, source: Source::Flag("funds".to_owned()) },
        );
    }
    if !chosen.is_empty() {
        ensure!(
            configured.deposits.iter().all(|deposit| deposit.account != account),
            "both --funds and the configuration give funds to {ACCOUNT}: keep one"
        );
        check_unchanged(&chosen, state)?;
    }
    demo.venue.deposits.extend(chosen.into_values());
    if has_chosen_funds(&demo.venue, state) {
        demo.venue.deposits.retain(|deposit| deposit.account != account || is_chosen(&deposit.id));
    }
    Ok(demo)
}

/// Adds an asset of `--funds` that no symbol has. The warning is for a typing error.
pub fn add_unlisted(asset: AssetName, demo: &mut Venue) -> Result<()> {
    ensure!(
        !asset.as_str().ends_with(WALLET_SUFFIX),
        "--funds {asset}: no contract has this wallet: add one with --symbols, or leave it out"
    );
    warn!("--funds {asset}: no symbol has this asset, so the bot cannot trade it");
    demo.assets.push(asset);
    Ok(())
}

/// Fails if an earlier start has given the account other funds than these.
fn check_unchanged(chosen: &BTreeMap<TransferId, Deposit>, state: &VenueState) -> Result<()> {
    let Some(account) = state.accounts.get(&AccountName::new(ACCOUNT)?) else { return Ok(()) };
    let earlier = Vec::from_iter(
        state.transfers.iter().filter(|(_, transfer)| transfer.account == account.id),
    );
    let mut is_same = earlier.iter().filter(|(id, _)| is_chosen(id)).count() == chosen.len();
    for (id, deposit) in chosen {
        is_same &=
            state.transfers.get(id).is_some_and(|transfer| transfer.amount == deposit.amount);
    }
    ensure!(
        earlier.is_empty() || is_same,
        "{ACCOUNT} already has other funds in this data folder: leave --funds out, or name a new folder with --data"
    );
    Ok(())
}
