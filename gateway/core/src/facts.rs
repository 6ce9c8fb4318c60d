//! A fill or a balance together with the name of its asset, as the encoders of all APIs take them.

use std::fmt::Debug;

use accounts::{Account, Accounts, Balance};
use marketdata::Market;
use protocol::command::account_permission;
use protocol::event::OrderFilled;
use protocol::instrument::AssetName;
use protocol::{Amount, AssetId};

#[derive(Debug, Clone, Copy)]
pub struct FillFacts {
    pub fill: OrderFilled,
    pub commission_asset: AssetName,
}

impl FillFacts {
    #[inline]
    pub fn of(fill: &OrderFilled, market: &Market) -> FillFacts {
        FillFacts { fill: *fill, commission_asset: name_of(fill.commission_asset, market) }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct BalanceFacts {
    pub asset: AssetName,
    pub balance: Balance,
    /// `None` unless the account may sell short.
    pub borrowed: Option<Amount>,
}

impl BalanceFacts {
    #[inline(always)]
    pub fn of(
        accounts: &Accounts,
        account: &Account,
        asset: AssetId,
        market: &Market,
    ) -> BalanceFacts {
        let balance = accounts.balance(account, asset);
        let borrowed = account
            .may(account_permission::SHORT_SALES)
            .then(|| accounts.short_sales.borrowed(account.id, asset));
        BalanceFacts { asset: name_of(asset, market), balance, borrowed }
    }
}

#[inline]
fn name_of(asset: AssetId, market: &Market) -> AssetName {
    market.asset(asset).copied().unwrap_or(AssetName::EMPTY)
}
