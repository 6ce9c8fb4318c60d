//! The `[log]` settings: durability, segments, snapshots, and the format of log lines.

use node::Archive;

use crate::local::setting::Field::{Custom, Millis, Seconds};
use crate::local::setting::Value::Number;
use crate::local::setting::{GIB, KIB, Setting, choice};
use crate::local::types::Durability;
use crate::local::types::LogFormat;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "log.durability",
        default: "sync",
        value: choice!(durability {
            "memory" => Durability::Memory,
            "async" => Durability::Async,
            "sync" => Durability::Sync,
        }),
    },
    Setting {
        key: "log.async_interval_ms",
        default: "100",
        value: Number(1..=60_000, "{} milliseconds", Millis(|it| &mut it.async_interval)),
    },
    Setting {
        key: "log.segment_bytes",
        default: "67108864",
        value: Number(
            64 * KIB..=4 * GIB - 4 * KIB,
            "{} bytes, a multiple of 4096",
            Custom(|it, bytes| bytes.is_multiple_of(4 * KIB).then(|| it.segment_bytes = bytes)),
        ),
    },
    Setting {
        key: "log.snapshot_interval_s",
        default: "300",
        value: Number(
            0..=31_536_000,
            "{} seconds; 0 disables them",
            Seconds(|it| &mut it.snapshot_interval),
        ),
    },
    Setting {
        key: "log.archive",
        default: "off",
        value: choice!(archive {
            "must" => Archive::Must,
            "may" => Archive::May,
            "off" => Archive::Off,
        }),
    },
    Setting {
        key: "log.format",
        default: "text",
        value: choice!(log_format {
            "text" => LogFormat::Text,
            "json" => LogFormat::Json,
        }),
    },
];
