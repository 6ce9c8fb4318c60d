//! The `[standby]` settings: a copy of the exchange at another site.

use super::itch::set_address;
use crate::local::setting::Field::Millis;
use crate::local::setting::Setting;
use crate::local::setting::Value::{Number, Text};
use crate::local::values::addresses;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "standby.listen",
        default: "",
        value: Text("PORT (on 127.0.0.1) or ADDRESS:PORT; empty: off", |local, text| {
            set_address(&mut local.standby.listen, text)
        }),
    },
    Setting {
        key: "standby.of",
        default: "",
        value: Text("a list of HOST:PORT, at most 8; empty: none", |local, text| {
            addresses(text).map(|list| local.standby.of = list)
        }),
    },
    Setting {
        key: "standby.lag_max_ms",
        default: "5000",
        value: Number(
            100..=86_400_000,
            "{} milliseconds",
            Millis(|local| &mut local.standby.lag_max),
        ),
    },
];
