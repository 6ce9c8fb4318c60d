//! The limits on open orders that `[venue]` states.

use protocol::command::VenueLimits;

/// Each limit with its key in the file.
pub(crate) fn by_key(limits: &mut VenueLimits) -> [(&'static str, &mut u32); 4] {
    [
        ("open_orders_max", &mut limits.open_orders_max),
        ("algo_orders_max", &mut limits.algo_orders_max),
        ("iceberg_orders_max", &mut limits.iceberg_orders_max),
        ("order_lists_max", &mut limits.order_lists_max),
    ]
}

pub(crate) fn fields(mut limits: VenueLimits) -> [(&'static str, u32); 4] {
    by_key(&mut limits).map(|(key, limit)| (key, *limit))
}
