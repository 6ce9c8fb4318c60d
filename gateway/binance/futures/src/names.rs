//! Values as the futures API shows them.

use accounts::Order;
use protocol::futures::{ContractOptions, MarginType, mul_div};
use protocol::{Amount, OrderKind, SCALE, TimeInForce};

/// A post-only order is a LIMIT order with the time in force GTX.
pub(crate) const fn order_type(kind: OrderKind) -> &'static str {
    match kind {
        OrderKind::Market => "MARKET",
        _ => "LIMIT",
    }
}

pub(crate) fn time_in_force(
    kind: OrderKind,
    time_in_force: TimeInForce,
    options: ContractOptions,
) -> &'static str {
    match kind {
        _ if options.good_till_s != 0 => "GTD",
        _ if options.ends_with_position => "GTE_GTC",
        OrderKind::LimitMaker => "GTX",
        OrderKind::Market => "GTC",
        _ => time_in_force.as_str(),
    }
}

/// The average price of an order's fills; 0 if it has none.
pub(crate) fn average_price(order: &Order) -> Amount {
    match order.executed.0 {
        0 => Amount::ZERO,
        executed => Amount(mul_div(order.executed_quote.0, SCALE.into(), executed.into())),
    }
}

/// The margin type in positions and user data. Settings have `CROSSED` and `ISOLATED` instead.
pub(crate) const fn margin_type(margin_type: MarginType) -> &'static str {
    match margin_type {
        MarginType::Cross => "cross",
        MarginType::Isolated => "isolated",
    }
}

/// `goodTillDate` in milliseconds.
pub(crate) fn good_till_date(options: ContractOptions) -> i128 {
    i128::from(options.good_till_s) * 1_000
}
