//! The `[latency]` settings: latency measurement.

use crate::local::setting::Field::Usize;
use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, Number};

pub(super) const SETTINGS: &[Setting] = &[
    Setting { key: "latency.measure", default: "true", value: Flag(|it| &mut it.measures_latency) },
    Setting {
        key: "latency.traced_orders",
        default: "1000000",
        value: Number(0..=100_000_000, "{} orders", Usize(|it| &mut it.gateway.traced_orders)),
    },
];
