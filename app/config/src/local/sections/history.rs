//! The `[history]` settings: how much history the gateway keeps.

use crate::local::setting::Field::{Custom, U64, Usize};
use crate::local::setting::Value::Number;
use crate::local::setting::{Setting, UNBOUNDED};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "history.trades",
        default: "10000",
        about: "Public trades kept for each symbol. The same limit applies to aggregate trades.",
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
        about: "Non-empty candles kept for each symbol and interval.",
        value: Number(1..=1_000_000, "{} candles", Usize(|it| &mut it.gateway.history.candles)),
    },
    Setting {
        key: "history.past_candles",
        default: "100000",
        about: "Non-empty candles of 1s, 1m, 15m, 1h and 1d kept for each symbol from the part of \
                a recording [before `--from`](market-history.md).",
        value: Number(1..=10_000_000, "{} candles", Usize(|it| &mut it.past_candles)),
    },
    Setting {
        key: "history.closed_orders",
        default: "4000",
        about: "Closed orders without fills kept for each account and symbol.",
        value: Number(1..=10_000_000, "{} orders", Usize(|it| &mut it.gateway.closed_orders_max)),
    },
    Setting {
        key: "history.fills",
        default: "10000000",
        about: "Fills, and orders with fills, kept for each account and symbol. [A total \
                limit](binance.md#old-orders-and-fills) applies too.",
        value: Number(1..=100_000_000, "{} fills", Usize(|it| &mut it.gateway.fills_max)),
    },
    Setting {
        key: "history.resume_messages",
        default: "10000",
        about: "Messages kept for each Server-Sent Events stream, so that clients can \
                [resume](binance.md#server-sent-events).",
        value: Number(0..=10_000_000, "{} messages", Usize(|it| &mut it.gateway.resume_messages)),
    },
    Setting {
        key: "history.replay_bytes_max",
        default: "134217728",
        about: "Limit on how much of the event log `serve` reads at startup. With a longer log, \
                it starts from a snapshot and the history saved with it.",
        value: Number(0..=UNBOUNDED, "{} bytes", U64(|it| &mut it.replay_bytes_max)),
    },
];
