//! Values whose fields the file and the admin API change separately, each with a checksum in the log.

use node::venue::Rates;
use protocol::command::{RiskLimits, TradingRules};
use protocol::hash::hash_bytes;
use protocol::mirror::MirrorPolicy;
use protocol::short_sales::{LendingTerms, MarginRates};

use super::venue::Account;

pub(super) trait Fields<const N: usize>: PartialEq + Sized {
    fn checksums(&self) -> [u32; N];

    /// Takes the selected fields from `other`.
    fn with(self, other: &Self, selected: [bool; N]) -> Self;
}

/// The members in one pair of brackets are valid only together, so they count as one field.
macro_rules! fields {
    ($type:ty, $count:literal, $([$($member:ident $(.$inner:tt)?),+]),+) => {
        impl Fields<$count> for $type {
            fn checksums(&self) -> [u32; $count] {
                [$(checksum(&[$(self.$member $(.$inner)? as u128),+])),+]
            }

            fn with(mut self, other: &Self, selected: [bool; $count]) -> Self {
                let mut selected = selected.into_iter();
                $(if selected.next() == Some(true) {
                    $(self.$member = other.$member;)+
                })+
                self
            }
        }
    };
}

fields!(Account, 2, [trade_group], [permissions]);
fields!(Rates, 2, [maker], [taker]);
fields!(LendingTerms, 2, [fee_rate], [borrowable.0]);
fields!(MarginRates, 3, [initial], [maintenance_long], [maintenance_short]);
fields!(RiskLimits, 4, [order_notional_max.0], [open_orders_max], [day_quantity_max.0], [collar]);
fields!(MirrorPolicy, 6, [impact], [impact_ms], [queue], [crossing], [depth], [withdrawn_status]);
fields!(
    TradingRules,
    7,
    [bid_limit_up],
    [bid_limit_down],
    [ask_limit_up],
    [ask_limit_down],
    [external_reference.0],
    [bucket_width_ms, bucket_count],
    [volatility_band, volatility_minutes, volatility_auction_s]
);

pub(super) fn checksum(values: &[u128]) -> u32 {
    let bytes: Vec<u8> = values.iter().flat_map(|value| value.to_le_bytes()).collect();
    hash_bytes(&bytes, 0) as u32
}
