//! The `[server]` settings: listening address, connection limits and timeouts.

use std::time::Duration;

use crate::local::setting::Field::{Micros, Millis, Seconds, U32, Usize};
use crate::local::setting::Value::{AutoOr, Flag, Number, Text};
use crate::local::setting::{IDEMPOTENCY_WINDOW, Setting, choice};
use crate::local::values::{items, listen, origins};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "server.listen",
        default: "127.0.0.1:8080",
        value: Text(
            "ADDRESS:PORT with a numeric address or localhost, or only a PORT, on 127.0.0.1; port \
             0 picks a free port",
            |local, text| listen(text).map(|address| local.listen = address),
        ),
    },
    Setting {
        key: "server.extra_ports",
        default: "",
        value: Text("a list of ports", |local, text| {
            let ports = items(text).map(|port| port.parse().ok().filter(|port| *port > 0));
            ports.collect::<Option<_>>().map(|ports| local.extra_ports = ports)
        }),
    },
    Setting {
        key: "server.sockets_max",
        default: "8192",
        value: Number(1..=1_000_000, "{} sockets", Usize(|it| &mut it.gateway.sockets_max)),
    },
    Setting {
        key: "server.connections_max",
        default: "4096",
        value: Number(1..=1_000_000, "{} connections", Usize(|it| &mut it.gateway.connections_max)),
    },
    Setting {
        key: "server.connects_per_five_minutes",
        default: "auto",
        value: AutoOr(0..=1_000_000, "auto, or {} attempts; 0: no limit", |it, number| {
            it.gateway.connects_per_five_minutes = u32::try_from(number.unwrap_or(300)).ok()?;
            it.gateway.connects_count_local = number.is_some();
            Some(())
        }),
    },
    Setting {
        key: "server.streams_max",
        default: "1024",
        value: Number(1..=100_000, "{} streams", Usize(|it| &mut it.gateway.streams_max)),
    },
    Setting {
        key: "server.stream_messages_per_second",
        default: "5",
        value: Number(
            0..=1_000_000,
            "{} messages; 0: no limit",
            U32(|it| &mut it.gateway.stream_messages_per_second),
        ),
    },
    Setting {
        key: "server.request_bytes_max",
        default: "65536",
        value: Number(
            1_024..=16_777_216,
            "{} bytes",
            Usize(|it| &mut it.gateway.request_bytes_max),
        ),
    },
    Setting {
        key: "server.pending_max",
        default: "65536",
        value: Number(1..=4_194_304, "{} requests", Usize(|it| &mut it.gateway.pending_max)),
    },
    Setting {
        key: "server.outbox_messages_max",
        default: "65536",
        value: Number(
            16..=16_777_216,
            "{} messages",
            Usize(|it| &mut it.gateway.outbox.messages_max),
        ),
    },
    Setting {
        key: "server.outbox_bytes_max",
        default: "33554432",
        value: Number(
            65_536..=17_179_869_184,
            "{} bytes",
            Usize(|it| &mut it.gateway.outbox.bytes_max),
        ),
    },
    Setting {
        key: "server.idle_timeout_ms",
        default: "75000",
        value: Number(
            100..=3_600_000,
            "{} milliseconds",
            Millis(|it| &mut it.gateway.idle_timeout),
        ),
    },
    Setting {
        key: "server.stop_notice_ms",
        default: "auto",
        value: AutoOr(0..=600_000, "{} milliseconds, or auto", |it, ms| {
            it.gateway.stop_notice = ms.map(Duration::from_millis);
            Some(())
        }),
    },
    Setting {
        key: "server.event_hold_us",
        default: "1000",
        value: Number(
            0..=1_000,
            "{} microseconds; 0: off",
            Micros(|it| &mut it.gateway.event_hold),
        ),
    },
    Setting {
        key: "server.batch_market_data",
        default: "true",
        value: Flag(|it| &mut it.gateway.batches_market_data),
    },
    // For tests: the gateway always works in batches and delays events, as it does under load.
    Setting {
        key: "server.assume_load",
        default: "false",
        value: Flag(|it| &mut it.gateway.assumes_load),
    },
    // For tests: the gateway treats a few orders or symbols as it treats thousands.
    Setting {
        key: "server.tiny_sizes",
        default: "false",
        value: Flag(|it| &mut it.gateway.has_tiny_sizes),
    },
    Setting {
        key: "server.ping_interval_ms",
        default: "20000",
        value: Number(
            10..=3_600_000,
            "{} milliseconds",
            Millis(|it| &mut it.gateway.ping_interval),
        ),
    },
    Setting {
        key: "server.pong_timeout_ms",
        default: "60000",
        value: Number(10..=3_600_000, "{} milliseconds", Millis(|it| &mut it.gateway.pong_timeout)),
    },
    Setting {
        key: "server.connection_age_max_s",
        default: "86400",
        value: Number(
            1..=31_536_000,
            "{} seconds",
            Seconds(|it| &mut it.gateway.connection_age_max),
        ),
    },
    Setting {
        key: "server.rate_limits",
        default: "true",
        value: Flag(|it| &mut it.gateway.rate_limits),
    },
    Setting {
        key: "server.limits_by",
        default: "key",
        value: choice!(gateway.limits_by_address { "key" => false, "address" => true, }),
    },
    Setting {
        key: IDEMPOTENCY_WINDOW,
        default: "0",
        value: Number(0..=86_400, "{} seconds", U32(|it| &mut it.idempotency_window_s)),
    },
    Setting {
        key: "server.listen_keys",
        default: "false",
        value: Flag(|it| &mut it.gateway.listen_keys),
    },
    Setting {
        key: "server.request_log",
        default: "false",
        value: Flag(|it| &mut it.gateway.logs_requests),
    },
    Setting {
        key: "server.removed_fields",
        default: "false",
        value: Flag(|it| &mut it.gateway.removed_fields),
    },
    Setting {
        key: "server.origins",
        default: "",
        value: Text("a list of SCHEME://HOST[:PORT], or null", |local, text| {
            origins(text).map(|origins| local.gateway.origins = origins)
        }),
    },
    Setting {
        key: "server.demo_remote",
        default: "false",
        value: Flag(|it| &mut it.demo_may_be_remote),
    },
];
