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
        about: "Address on which `serve` listens.",
        value: Text(
            "ADDRESS:PORT with a numeric address or localhost, or only a PORT, on 127.0.0.1; port \
             0 picks a free port",
            |local, text| listen(text).map(|address| local.listen = address),
        ),
    },
    Setting {
        key: "server.extra_ports",
        default: "",
        about: "Further ports on that address, such as Binance's 443 and 9443 [in a \
                container](../guides/containers.md#run-it-beside-the-demo).",
        value: Text("a list of ports", |local, text| {
            let ports = items(text).map(|port| port.parse().ok().filter(|port| *port > 0));
            ports.collect::<Option<_>>().map(|ports| local.extra_ports = ports)
        }),
    },
    Setting {
        key: "server.sockets_max",
        default: "8192",
        about: "Limit on open sockets of all kinds. Above it, only health checks and the admin \
                API get a response.",
        value: Number(1..=1_000_000, "{} sockets", Usize(|it| &mut it.gateway.sockets_max)),
    },
    Setting {
        key: "server.connections_max",
        default: "4096",
        about: "Limit on open WebSockets. Above it, new ones are rejected.",
        value: Number(1..=1_000_000, "{} connections", Usize(|it| &mut it.gateway.connections_max)),
    },
    Setting {
        key: "server.connects_per_five_minutes",
        default: "auto",
        about: "Limit on WebSocket and Server-Sent Events connection attempts per address in five \
                minutes. `auto` is 300, and exempts clients on this machine.",
        value: AutoOr(0..=1_000_000, "auto, or {} attempts; 0: no limit", |it, number| {
            it.gateway.connects_per_five_minutes = u32::try_from(number.unwrap_or(300)).ok()?;
            it.gateway.connects_count_local = number.is_some();
            Some(())
        }),
    },
    Setting {
        key: "server.streams_max",
        default: "1024",
        about: "Limit on streams per connection.",
        value: Number(1..=100_000, "{} streams", Usize(|it| &mut it.gateway.streams_max)),
    },
    Setting {
        key: "server.stream_messages_per_second",
        default: "5",
        about: "Limit on messages per second from a stream client. A client that sends more is \
                disconnected.",
        value: Number(
            0..=1_000_000,
            "{} messages; 0: no limit",
            U32(|it| &mut it.gateway.stream_messages_per_second),
        ),
    },
    Setting {
        key: "server.request_bytes_max",
        default: "65536",
        about: "Size limit of a request's body, query string or WebSocket message.",
        value: Number(
            1_024..=16_777_216,
            "{} bytes",
            Usize(|it| &mut it.gateway.request_bytes_max),
        ),
    },
    Setting {
        key: "server.pending_max",
        default: "65536",
        about: "Limit on requests that wait for a response. Above it, new ones are rejected with \
                -1008.",
        value: Number(1..=4_194_304, "{} requests", Usize(|it| &mut it.gateway.pending_max)),
    },
    Setting {
        key: "server.outbox_messages_max",
        default: "65536",
        about: "Limit on messages in a connection's send queue. Above it, the connection is \
                closed as too slow.",
        value: Number(
            16..=16_777_216,
            "{} messages",
            Usize(|it| &mut it.gateway.outbox.messages_max),
        ),
    },
    Setting {
        key: "server.outbox_bytes_max",
        default: "33554432",
        about: "Limit on bytes in a connection's send queue. Above it, the connection is closed \
                as too slow.",
        value: Number(
            65_536..=17_179_869_184,
            "{} bytes",
            Usize(|it| &mut it.gateway.outbox.bytes_max),
        ),
    },
    Setting {
        key: "server.idle_timeout_ms",
        default: "75000",
        about: "A socket is closed after this time without traffic, unless it waits for a response. \
                Keep it longer than `server.pong_timeout_ms`.",
        value: Number(
            100..=3_600_000,
            "{} milliseconds",
            Millis(|it| &mut it.gateway.idle_timeout),
        ),
    },
    Setting {
        key: "server.stop_notice_ms",
        default: "auto",
        about: "After it has announced a stop, the server waits at most this long for its clients to leave. \
                `auto` is 5000 in a cluster, and else 0.",
        value: AutoOr(0..=600_000, "{} milliseconds, or auto", |it, ms| {
            it.gateway.stop_notice = ms.map(Duration::from_millis);
            Some(())
        }),
    },
    Setting {
        key: "server.event_hold_us",
        default: "1000",
        about: "Under load, a user data event on the WebSocket API is delayed by at most this \
                time, to share a write with the next response. A single client is never delayed.",
        value: Number(
            0..=1_000,
            "{} microseconds; 0: off",
            Micros(|it| &mut it.gateway.event_hold),
        ),
    },
    Setting {
        key: "server.batch_market_data",
        default: "true",
        about: "Under load, market data waits for 1 to 2 ms, and is published in batches. That saves CPU time. \
                If false, it leaves at once.",
        value: Flag(|it| &mut it.gateway.batches_market_data),
    },
    Setting {
        key: "server.assume_load",
        default: "false",
        about: "For tests: the gateway always batches orders, delays events and updates its \
                views in batches, as it does under load. This slows down a single client.",
        value: Flag(|it| &mut it.gateway.assumes_load),
    },
    Setting {
        key: "server.tiny_sizes",
        default: "false",
        about: "For tests: the gateway treats a few orders or symbols as it treats thousands. This is slow.",
        value: Flag(|it| &mut it.gateway.has_tiny_sizes),
    },
    Setting {
        key: "server.ping_interval_ms",
        default: "20000",
        about: "Time between pings on a WebSocket.",
        value: Number(
            10..=3_600_000,
            "{} milliseconds",
            Millis(|it| &mut it.gateway.ping_interval),
        ),
    },
    Setting {
        key: "server.pong_timeout_ms",
        default: "60000",
        about: "A WebSocket is closed after this time without a pong; a futures stream after ten times that.",
        value: Number(10..=3_600_000, "{} milliseconds", Millis(|it| &mut it.gateway.pong_timeout)),
    },
    Setting {
        key: "server.connection_age_max_s",
        default: "86400",
        about: "A WebSocket is closed at this age, as at Binance.",
        value: Number(
            1..=31_536_000,
            "{} seconds",
            Seconds(|it| &mut it.gateway.connection_age_max),
        ),
    },
    Setting {
        key: "server.rate_limits",
        default: "true",
        about: "Enforces rate limits. If false, usage is only counted and reported.",
        value: Flag(|it| &mut it.gateway.rate_limits),
    },
    Setting {
        key: "server.limits_by",
        default: "key",
        about: "What the signed requests of local clients count for. All other requests count for \
                their address, as at Binance.",
        value: choice!(gateway.limits_by_address { "key" => false, "address" => true, }),
    },
    Setting {
        key: IDEMPOTENCY_WINDOW,
        default: "0",
        about: "Rejects the reuse of a closed order's client order id for this long. With 0 the \
                id can be reused immediately, as at Binance.",
        value: Number(0..=86_400, "{} seconds", U32(|it| &mut it.idempotency_window_s)),
    },
    Setting {
        key: "server.listen_keys",
        default: "false",
        about: "Enables the `userDataStream` requests with listen keys, which Binance retired on \
                2026-02-20.",
        value: Flag(|it| &mut it.gateway.listen_keys),
    },
    Setting {
        key: "server.request_log",
        default: "false",
        about: "Keeps the newest requests of clients for the web UI and `outcry requests`, and \
                counts their problems. The demo turns it on.",
        value: Flag(|it| &mut it.gateway.logs_requests),
    },
    Setting {
        key: "server.removed_fields",
        default: "false",
        about: "Keeps `avgPrice` and `cumQuote` in the responses to futures orders, which \
                Binance removed on 2026-06-30.",
        value: Flag(|it| &mut it.gateway.removed_fields),
    },
    Setting {
        key: "server.origins",
        default: "",
        about: "Browser origins that may use the WebSocket API and the admin API. Pages from this \
                machine or from the server itself are always allowed.",
        value: Text("a list of SCHEME://HOST[:PORT], or null", |local, text| {
            origins(text).map(|origins| local.gateway.origins = origins)
        }),
    },
    Setting {
        key: "server.demo_remote",
        default: "false",
        about: "Lets `serve --demo` listen on an address that other machines can reach. Use it in \
                a container whose host publishes the port.",
        value: Flag(|it| &mut it.demo_may_be_remote),
    },
];
