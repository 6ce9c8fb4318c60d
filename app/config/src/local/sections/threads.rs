//! The `[threads]` settings: thread layout and CPU pinning.

use crate::local::setting::Value::{AutoOr, Flag, Text};
use crate::local::setting::{Setting, choice};
use crate::local::types::Fused;
use crate::local::values::{cores, default_order_threads, default_writers};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "threads.cores",
        default: "",
        about: "Cores to which the threads are [pinned](../operate/tuning.md#cores).",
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
        about: "How the sequencer, the engine and the order threads wait when they are idle. `spin` has the lowest \
                latency and uses a full core for each thread; `park` spins briefly, then sleeps.",
        value: choice!(waiting {
            "spin" => node::WaitStrategy::Spin,
            "yield" => node::WaitStrategy::Yield,
            "park" => node::WaitStrategy::Park,
        }),
    },
    Setting {
        key: "threads.fused",
        default: "auto",
        about: "Runs sequencer, replication and engine on one thread, except in a cluster. `auto` \
                does so with fewer than four cores.",
        value: choice!(fused {
            "auto" => Fused::Auto,
            "true" => Fused::Always,
            "false" => Fused::Never,
        }),
    },
    Setting {
        key: "threads.orders",
        default: "auto",
        about: "Threads that read requests, and send responses and user data. Each connection stays with \
                one of them. `auto` is one per three cores, rounded up, and at most four.",
        value: AutoOr(1..=16, "auto, {}", |it, count| {
            it.gateway.order_threads =
                count.map_or_else(|| Some(default_order_threads()), |it| it.try_into().ok())?;
            Some(())
        }),
    },
    Setting {
        key: "threads.writers",
        default: "auto",
        about: "Threads that serve the connections of market streams, Server-Sent Events and FIX market \
                data. With 0 the view thread does. `auto` is one per four cores, from \
                one to four, but none on a single core.",
        value: AutoOr(0..=64, "auto, {}", |it, count| {
            it.gateway.writers =
                count.map_or_else(|| Some(default_writers()), |it| it.try_into().ok())?;
            Some(())
        }),
    },
    Setting {
        key: "threads.strict_pinning",
        default: "false",
        about: "Startup fails if a configured core is unavailable. If false, only a warning is \
                logged.",
        value: Flag(|it| &mut it.strict_pinning),
    },
    Setting {
        key: "threads.exclusive",
        default: "false",
        about: "Keeps all other threads off the cores of `threads.cores`, or off one that is chosen. Startup fails if \
                no core is left for them.",
        value: Flag(|it| &mut it.is_exclusive),
    },
];
