//! The `[itch]` settings: the order-by-order feed by multicast.

use std::net::SocketAddr;

use crate::local::setting::Field::{U8, U32, U64};
use crate::local::setting::Setting;
use crate::local::setting::Value::{Number, Text};
use crate::local::values::{listen, multicast_groups};

pub(super) const ADDRESS: &str =
    "PORT (on 127.0.0.1) or ADDRESS:PORT; port 0: a free one; empty: off";

pub(super) fn set_address(address: &mut Option<SocketAddr>, text: &str) -> Option<()> {
    *address = if text.is_empty() { None } else { Some(listen(text)?) };
    Some(())
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "itch.groups",
        default: "",
        value: Text(
            "a list of one or two different GROUP:PORT, such as 239.255.77.1:9100; empty: off",
            |local, text| multicast_groups(text).map(|groups| local.itch.groups = groups),
        ),
    },
    Setting {
        key: "itch.interface",
        default: "127.0.0.1",
        value: Text("an IPv4 address of this machine", |local, text| {
            text.parse().ok().map(|address| local.itch.interface = address)
        }),
    },
    Setting {
        key: "itch.xdp_interface",
        default: "",
        value: Text("a name, such as eth1; empty: UDP sockets", |local, text| {
            local.itch.xdp_interface = (!text.is_empty()).then(|| text.to_owned());
            Some(())
        }),
    },
    Setting {
        key: "itch.ttl",
        default: "0",
        value: Number(0..=255, "{}", U8(|it| &mut it.itch.ttl)),
    },
    Setting {
        key: "itch.requests",
        default: "",
        value: Text(ADDRESS, |local, text| set_address(&mut local.itch.requests, text)),
    },
    Setting {
        key: "itch.snapshots",
        default: "",
        value: Text(ADDRESS, |local, text| set_address(&mut local.itch.snapshots, text)),
    },
    Setting {
        key: "itch.resend_messages",
        default: "1000000",
        value: Number(100..=100_000_000, "{} messages", U64(|it| &mut it.itch.resend_messages)),
    },
    Setting {
        key: "itch.requests_per_second",
        default: "1000",
        value: Number(1..=1_000_000, "{} requests", U32(|it| &mut it.itch.requests_per_second)),
    },
    Setting {
        key: "itch.drop_percent",
        default: "0",
        value: Number(0..=99, "{} percent", U8(|it| &mut it.itch.drop_percent)),
    },
];
