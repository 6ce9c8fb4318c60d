//! The `[threads]` settings: thread layout and CPU pinning.

use crate::local::setting::Value::{AutoOr, Flag, Text};
use crate::local::setting::{Setting, choice};
use crate::local::types::Fused;
use crate::local::values::{cores, default_order_threads, default_writers};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "threads.cores",
        default: "",
        value: Text(
            "a list of distinct core numbers of the operating system, 0 to 1023: one for the \
             engine, or one for sequencer and replication and a second for the engine; auto: one is \
             chosen; empty: no pinning",
            |local, text| {
                local.chooses_core = text == "auto";
                local.cores = if local.chooses_core { Vec::new() } else { cores(text)? };
                Some(())
            },
        ),
    },
    Setting {
        key: "threads.waiting",
        default: "park",
        value: choice!(waiting {
            "spin" => node::WaitStrategy::Spin,
            "yield" => node::WaitStrategy::Yield,
            "park" => node::WaitStrategy::Park,
        }),
    },
    Setting {
        key: "threads.fused",
        default: "auto",
        value: choice!(fused {
            "auto" => Fused::Auto,
            "true" => Fused::Always,
            "false" => Fused::Never,
        }),
    },
    Setting {
        key: "threads.orders",
        default: "auto",
        value: AutoOr(1..=16, "auto, {}", |it, count| {
            it.gateway.order_threads =
                count.map_or_else(|| Some(default_order_threads()), |it| it.try_into().ok())?;
            Some(())
        }),
    },
    Setting {
        key: "threads.writers",
        default: "auto",
        value: AutoOr(0..=64, "auto, {}", |it, count| {
            it.gateway.writers =
                count.map_or_else(|| Some(default_writers()), |it| it.try_into().ok())?;
            Some(())
        }),
    },
    Setting {
        key: "threads.strict_pinning",
        default: "false",
        value: Flag(|it| &mut it.strict_pinning),
    },
    Setting { key: "threads.exclusive", default: "false", value: Flag(|it| &mut it.is_exclusive) },
];
