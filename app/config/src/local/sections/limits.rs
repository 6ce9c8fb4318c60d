//! The `[limits]` settings: queue sizes and retention.

use crate::local::setting::Field::{Custom, U32, U64};
use crate::local::setting::Value::Number;
use crate::local::setting::{GIB, KIB, MIB, Setting, UNBOUNDED};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "limits.ring_bytes",
        default: "4194304",
        about: "Size of the queue from one gateway to the engine. When it is three quarters full, \
                new orders are rejected with -1008.",
        value: Number(
            64 * KIB..=GIB,
            "{} bytes, a power of two",
            Custom(|it, bytes| bytes.is_power_of_two().then(|| it.ring_bytes = bytes)),
        ),
    },
    Setting {
        key: "limits.frame_bytes_max",
        default: "1048576",
        about: "Size limit of a frame, which is one batch of commands.",
        value: Number(4 * KIB..=MIB, "{} bytes", U64(|it| &mut it.frame_bytes_max)),
    },
    Setting {
        key: "limits.uncommitted_bytes_max",
        default: "16777216",
        about: "Limit on commands that are not yet durable. Above it, new orders are rejected \
                with -1008.",
        value: Number(MIB..=GIB, "{} bytes", U64(|it| &mut it.uncommitted_bytes_max)),
    },
    Setting {
        key: "limits.snapshots_kept",
        default: "3",
        about: "Number of snapshots to keep. [Retention](../operate/retention.md) keeps some older \
                ones too.",
        value: Number(1..=100, "{} snapshots", U32(|it| &mut it.snapshots_kept)),
    },
    Setting {
        key: "limits.retention_bytes_max",
        default: "0",
        about: "Size limit of both logs together. If they exceed it after a snapshot, \
                [retention](../operate/retention.md) deletes the oldest segments.",
        value: Number(
            0..=UNBOUNDED,
            "{} bytes; 0 keeps everything",
            U64(|it| &mut it.retention_bytes_max),
        ),
    },
    Setting {
        key: "limits.reader_behind_bytes_max",
        default: "4294967296",
        about: "Retention waits for readers that lag by at most this many bytes of events. It \
                always waits for history databases.",
        value: Number(0..=UNBOUNDED, "{} bytes", U64(|it| &mut it.reader_behind_bytes_max)),
    },
];
