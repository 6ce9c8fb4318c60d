//! The `[limits]` settings: queue sizes and retention.

use crate::local::setting::Field::{Custom, U32, U64};
use crate::local::setting::Value::Number;
use crate::local::setting::{GIB, KIB, MIB, Setting, UNBOUNDED};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "limits.ring_bytes",
        default: "4194304",
        value: Number(
            64 * KIB..=GIB,
            "{} bytes, a power of two",
            Custom(|it, bytes| bytes.is_power_of_two().then(|| it.ring_bytes = bytes)),
        ),
    },
    Setting {
        key: "limits.frame_bytes_max",
        default: "1048576",
        value: Number(4 * KIB..=MIB, "{} bytes", U64(|it| &mut it.frame_bytes_max)),
    },
    Setting {
        key: "limits.uncommitted_bytes_max",
        default: "16777216",
        value: Number(MIB..=GIB, "{} bytes", U64(|it| &mut it.uncommitted_bytes_max)),
    },
    Setting {
        key: "limits.snapshots_kept",
        default: "3",
        value: Number(1..=100, "{} snapshots", U32(|it| &mut it.snapshots_kept)),
    },
    Setting {
        key: "limits.retention_bytes_max",
        default: "0",
        value: Number(
            0..=UNBOUNDED,
            "{} bytes; 0 keeps everything",
            U64(|it| &mut it.retention_bytes_max),
        ),
    },
    Setting {
        key: "limits.reader_behind_bytes_max",
        default: "4294967296",
        value: Number(0..=UNBOUNDED, "{} bytes", U64(|it| &mut it.reader_behind_bytes_max)),
    },
];
