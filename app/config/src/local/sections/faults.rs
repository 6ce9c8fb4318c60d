//! The `[faults]` settings: fault injection.

use crate::local::setting::Field::U64;
use crate::local::setting::Setting;
use crate::local::setting::Value::{Flag, Number};

pub(super) const SETTINGS: &[Setting] = &[
    Setting { key: "faults.enabled", default: "false", value: Flag(|it| &mut it.injects_faults) },
    Setting {
        key: "faults.seed",
        default: "0",
        value: Number(0..=i64::MAX as u64, "any number from 0", U64(|it| &mut it.fault_seed)),
    },
];
