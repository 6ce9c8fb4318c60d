//! The limits on open orders that `[venue]` states.

use protocol::command::VenueLimits;

/// Limits of the venue. One that is not given is left alone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Limits {
    pub open_orders_max: Option<u32>,
    pub algo_orders_max: Option<u32>,
    pub iceberg_orders_max: Option<u32>,
    pub order_lists_max: Option<u32>,
}

impl Limits {
    /// Returns the current limits, overridden by those that are given.
    pub fn over(&self, current: VenueLimits) -> VenueLimits {
        VenueLimits {
            open_orders_max: self.open_orders_max.unwrap_or(current.open_orders_max),
            algo_orders_max: self.algo_orders_max.unwrap_or(current.algo_orders_max),
            iceberg_orders_max: self.iceberg_orders_max.unwrap_or(current.iceberg_orders_max),
            order_lists_max: self.order_lists_max.unwrap_or(current.order_lists_max),
        }
    }

    /// Drops the limits that `other` also gives.
    pub(crate) fn remove_overridden_by(&mut self, other: &Limits) {
        let leave = |mine: &mut Option<u32>, other: Option<u32>| {
            if other.is_some() {
                *mine = None;
            }
        };
        leave(&mut self.open_orders_max, other.open_orders_max);
        leave(&mut self.algo_orders_max, other.algo_orders_max);
        leave(&mut self.iceberg_orders_max, other.iceberg_orders_max);
        leave(&mut self.order_lists_max, other.order_lists_max);
    }
}
