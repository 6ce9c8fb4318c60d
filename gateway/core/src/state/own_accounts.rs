//! Tells the exchange's own accounts from those of its users.

use std::collections::BTreeSet;

use accounts::Account;

use super::Views;

/// The accounts of the demo's own bots.
pub const DEMO_BOTS: [&str; 3] = ["demo-maker", "demo-noise", "demo-taker"];
/// The accounts that the exchange trades with itself.
pub const UNRANKED_ACCOUNTS: [&str; 5] =
    [DEMO_BOTS[0], DEMO_BOTS[1], DEMO_BOTS[2], "insurance", "outcry-mirror"];

/// The accounts that a checkpoint restores: all but those of mirrors, of insurance, and of the demo's bots. Those bots
/// quote the generated price, which a revert does not move back.
pub(super) fn local_accounts(views: &Views) -> impl Iterator<Item = &Account> {
    let mirrors = views.controls.mirrors.values().map(|it| it.account);
    let insurance = views.market.contracts().map(|(_, contract)| contract.insurance);
    let bots = demo_bots(views).map(|account| account.id);
    let house = BTreeSet::from_iter(mirrors.chain(insurance).chain(bots));
    views.accounts.iter().filter(move |it| !house.contains(&it.id))
}

pub(super) fn demo_bots(views: &Views) -> impl Iterator<Item = &Account> {
    DEMO_BOTS.iter().filter_map(|name| views.accounts.by_name(name))
}
