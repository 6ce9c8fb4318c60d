//! The `[history]` settings: how much history the gateway keeps.

use crate::local::setting::Field::{Custom, U64, Usize};
use crate::local::setting::Value::Number;
use crate::local::setting::{Setting, UNBOUNDED};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "history.trades",
        default: "10000",
        value: Number(
            1..=10_000_000,
            "{} trades",
            Custom(|it, number| {
                it.gateway.history.trades = usize::try_from(number).ok()?;
                it.gateway.history.aggregate_trades = it.gateway.history.trades;
                Some(())
            }),
        ),
    },
    Setting {
        key: "history.candles",
        default: "1500",
        value: Number(1..=1_000_000, "{} candles", Usize(|it| &mut it.gateway.history.candles)),
    },
    Setting {
        key: "history.past_candles",
        default: "100000",
        value: Number(1..=10_000_000, "{} candles", Usize(|it| &mut it.past_candles)),
    },
    Setting {
        key: "history.closed_orders",
        default: "4000",
        value: Number(1..=10_000_000, "{} orders", Usize(|it| &mut it.gateway.closed_orders_max)),
    },
    Setting {
        key: "history.fills",
        default: "10000000",
        value: Number(1..=100_000_000, "{} fills", Usize(|it| &mut it.gateway.fills_max)),
    },
    Setting {
        key: "history.resume_messages",
        default: "10000",
        value: Number(0..=10_000_000, "{} messages", Usize(|it| &mut it.gateway.resume_messages)),
    },
    Setting {
        key: "history.replay_bytes_max",
        default: "134217728",
        value: Number(0..=UNBOUNDED, "{} bytes", U64(|it| &mut it.replay_bytes_max)),
    },
];
