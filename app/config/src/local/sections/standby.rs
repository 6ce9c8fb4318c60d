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
        about: "Address on which this node sends its log to [standbys](../operate/standby.md). The links are \
                encrypted, and authenticated with `secret.key`.",
        value: Text("PORT (on 127.0.0.1) or ADDRESS:PORT; empty: off", |local, text| {
            set_address(&mut local.standby.listen, text)
        }),
    },
    Setting {
        key: "standby.of",
        default: "",
        about: "The `standby.listen` addresses of the primary's nodes. A folder that has only `secret.key` becomes \
                their standby. After a promotion, the node uses them to fence the old primary.",
        value: Text("a list of HOST:PORT, at most 8; empty: none", |local, text| {
            addresses(text).map(|list| local.standby.of = list)
        }),
    },
    Setting {
        key: "standby.lag_max_ms",
        default: "5000",
        about: "With a larger lag, a standby rejects signed reads and a planned promotion, and both sites report it.",
        value: Number(
            100..=86_400_000,
            "{} milliseconds",
            Millis(|local| &mut local.standby.lag_max),
        ),
    },
];
