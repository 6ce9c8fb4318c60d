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
        about: "This node's position in `cluster.nodes`, counted from 1. See \
                [cluster](../operate/cluster.md).",
        value: Number(0..=255, "{}; 0: no cluster", U8(|it| &mut it.cluster.node)),
    },
    Setting {
        key: "cluster.nodes",
        default: "",
        about: "Addresses on which the nodes listen for each other. Use the same list on all \
                nodes.",
        value: Text("a list of HOST:PORT, at most 8; empty: no cluster", |local, text| {
            addresses(text).map(|nodes| local.cluster.nodes = nodes)
        }),
    },
    Setting {
        key: "cluster.encryption",
        default: "auto",
        about: "Encrypts the links between nodes with TLS. See \
                [cluster](../operate/cluster.md#encrypt-the-links).",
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
        about: "A follower that has not heard from the leader for this long starts an election. `auto` is \
                four round trips between the nodes, from 100 ms to 5 s. A slow disk raises either value.",
        value: AutoOr(100..=60_000, "{} milliseconds, or auto", |it, ms| {
            it.cluster.election_timeout = ms.map(Duration::from_millis);
            Some(())
        }),
    },
    Setting {
        key: "cluster.addresses",
        default: "",
        about: "Client addresses of the nodes, in the order of `cluster.nodes`. The [web \
                UI](../operate/web-ui.md) switches to another one when its node is down.",
        value: Text("a list of HOST:PORT, at most 8; empty: not advertised", |local, text| {
            addresses(text).map(|list| local.gateway.addresses = list)
        }),
    },
    Setting {
        key: "cluster.kills",
        default: "false",
        about: "Lets the web UI request that a node be killed. Only `outcry cluster --demo`, \
                which sets this, carries out the request.",
        value: Flag(|it| &mut it.gateway.kills_nodes),
    },
];
