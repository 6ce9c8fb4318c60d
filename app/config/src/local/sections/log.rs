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
        about: "Selects the failures that an acknowledged order survives. See \
                [durability](../concepts/durability.md).",
        value: choice!(durability {
            "memory" => Durability::Memory,
            "async" => Durability::Async,
            "sync" => Durability::Sync,
        }),
    },
    Setting {
        key: "log.async_interval_ms",
        default: "100",
        about: "A power failure loses at most this much of the commands that do not wait for the disk.",
        value: Number(1..=60_000, "{} milliseconds", Millis(|it| &mut it.async_interval)),
    },
    Setting {
        key: "log.segment_bytes",
        default: "67108864",
        about: "Size of a segment file of the command log or event log. Its disk space is \
                preallocated. With `--market` the default is 4194304.",
        value: Number(
            64 * KIB..=4 * GIB - 4 * KIB,
            "{} bytes, a multiple of 4096",
            Custom(|it, bytes| bytes.is_multiple_of(4 * KIB).then(|| it.segment_bytes = bytes)),
        ),
    },
    Setting {
        key: "log.snapshot_interval_s",
        default: "300",
        about: "Time between snapshots in `serve`. A snapshot is skipped after fewer than 10000 \
                new commands, and taken early after 500000. An early one waits up to 60 s for the end \
                of a peak.",
        value: Number(
            0..=31_536_000,
            "{} seconds; 0 disables them",
            Seconds(|it| &mut it.snapshot_interval),
        ),
    },
    Setting {
        key: "log.archive",
        default: "off",
        about: "[Archives](../operate/retention.md#archive) segments in `DIR/archive`, \
                compressed, before retention deletes them. If that fails, `must` keeps the \
                segment and `may` deletes it.",
        value: choice!(archive {
            "must" => Archive::Must,
            "may" => Archive::May,
            "off" => Archive::Off,
        }),
    },
    Setting {
        key: "log.format",
        default: "text",
        about: "Format of the log lines on standard error. With `json` each line is one object, and \
                the start-up banner goes to standard output. `RUST_LOG` sets the level.",
        value: choice!(log_format {
            "text" => LogFormat::Text,
            "json" => LogFormat::Json,
        }),
    },
];
