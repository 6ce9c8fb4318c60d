//! The `[cluster]` settings: members, encryption and elections.

use std::time::Duration;

use replication::Encryption;

use crate::local::setting::Field::U8;
use crate::local::setting::Value::{AutoOr, Flag, Number, Text};
use crate::local::setting::{Setting, choice};
use crate::local::values::addresses;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "cluster.node",
        default: "0",
        value: Number(0..=255, "{}; 0: no cluster", U8(|it| &mut it.cluster.node)),
    },
    Setting {
        key: "cluster.nodes",
        default: "",
        value: Text("a list of HOST:PORT, at most 8; empty: no cluster", |local, text| {
            addresses(text).map(|nodes| local.cluster.nodes = nodes)
        }),
    },
    Setting {
        key: "cluster.encryption",
        default: "auto",
        value: choice!(cluster.encryption {
            "auto" => Encryption::Auto,
            "off" => Encryption::Off,
            "preferred" => Encryption::Preferred,
            "required" => Encryption::Required,
        }),
    },
    Setting {
        key: "cluster.election_timeout_ms",
        default: "auto",
        value: AutoOr(100..=60_000, "{} milliseconds, or auto", |it, ms| {
            it.cluster.election_timeout = ms.map(Duration::from_millis);
            Some(())
        }),
    },
    Setting {
        key: "cluster.addresses",
        default: "",
        value: Text("a list of HOST:PORT, at most 8; empty: not advertised", |local, text| {
            addresses(text).map(|list| local.gateway.addresses = list)
        }),
    },
    Setting {
        key: "cluster.kills",
        default: "false",
        value: Flag(|it| &mut it.gateway.kills_nodes),
    },
];
