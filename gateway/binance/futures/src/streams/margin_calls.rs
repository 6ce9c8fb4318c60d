//! `MARGIN_CALL`: a warning that the maintenance margin has reached 80 % of the equity. It is repeated each hour.

use std::collections::{BTreeMap, BTreeSet};

use accounts::PositionFigures;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::futures::{MarginType, PositionSide, scaled};
use protocol::{AccountId, Amount, AssetId, Event, InstrumentId, MINUTE_NS, SCALE, Stamp};

use super::listen_keys::ListenKeys;
use crate::order_json::symbol;

const MARGIN_RATIO: u64 = SCALE / 100 * 80;
const REPEAT_NS: u64 = 60 * MINUTE_NS;

/// A wallet with one of its isolated positions, or without one for its cross positions.
type Group = (AssetId, Option<(InstrumentId, PositionSide)>);

#[derive(Debug, Default)]
pub(super) struct MarginCalls {
    has_new_mark: bool,
    changed: BTreeSet<AccountId>,
    /// The groups that are at risk, each with the time of its last warning.
    warned: BTreeMap<AccountId, BTreeMap<Group, Stamp>>,
}

impl MarginCalls {
    pub(super) fn note(&mut self, event: &Event) {
        match event {
            Event::ContractPricesSet(_) => self.has_new_mark = true,
            Event::PositionChanged(it) => _ = self.changed.insert(it.account),
            _ => {}
        }
    }

    /// Call it between two commands.
    pub(super) fn send_due(&mut self, views: &Views, keys: &ListenKeys) {
        if !self.has_new_mark && self.changed.is_empty() {
            return;
        }
        let (has_new_mark, changed) =
            (std::mem::take(&mut self.has_new_mark), std::mem::take(&mut self.changed));
        for account in keys.listened().filter(|it| has_new_mark || changed.contains(it)) {
            let warned = self.warned.remove(&account).unwrap_or_default();
            for (group, (collateral, positions)) in groups(views, account) {
                let equity = collateral + positions.iter().map(|it| it.unrealised).sum();
                if positions.iter().map(|it| it.maintenance_margin).sum::<Amount>()
                    < scaled(equity, MARGIN_RATIO)
                {
                    continue;
                }
                let recent =
                    warned.get(&group).filter(|it| views.stamp.0.saturating_sub(it.0) < REPEAT_NS);
                self.warned
                    .entry(account)
                    .or_default()
                    .insert(group, *recent.unwrap_or(&views.stamp));
                if recent.is_none() {
                    let cross_wallet = group.1.is_none().then_some(collateral);
                    keys.send(account, "MARGIN_CALL", views.stamp, &|json| {
                        write(json, cross_wallet, &positions, views)
                    });
                }
            }
        }
    }
}

/// The wallet balance and the open positions of each group.
fn groups(views: &Views, account: AccountId) -> BTreeMap<Group, (Amount, Vec<PositionFigures>)> {
    let mut groups = BTreeMap::new();
    for (wallet, _) in views.market.wallets() {
        let margin = views.accounts.margin(account, wallet);
        for it in margin.positions.into_iter().filter(|it| !it.position.is_flat()) {
            let (own, collateral) = match it.margin_type {
                MarginType::Cross => (None, margin.cross_wallet),
                MarginType::Isolated => (Some((it.instrument, it.side)), it.position.wallet),
            };
            groups.entry((wallet, own)).or_insert((collateral, Vec::new())).1.push(it);
        }
    }
    groups
}

fn write(
    json: &mut Json,
    cross_wallet: Option<Amount>,
    positions: &[PositionFigures],
    views: &Views,
) {
    cross_wallet.into_iter().for_each(|it| json.decimal_field("cw", it));
    json.objects_field("p", positions, |json, it| {
        json.text_field("s", symbol(&views.market, it.instrument));
        json.text_field("ps", it.side.as_str());
        json.decimal_field("pa", it.position.quantity);
        json.text_field("mt", it.margin_type.as_str());
        json.decimal_field("iw", it.position.wallet);
        json.decimal_field("mp", it.mark);
        json.decimal_field("up", it.unrealised);
        json.decimal_field("mm", it.maintenance_margin);
    });
}
