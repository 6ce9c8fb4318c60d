//! The `[fanout]` settings: publishing to NATS.

use crate::local::setting::Field::{U8, U64};
use crate::local::setting::Value::{Number, PemFile, Text};
use crate::local::setting::{MIB, Setting, UNBOUNDED};
use crate::local::values::topics;

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "fanout.url",
        default: "",
        value: Text(
            "nats://[USER:PASSWORD@]HOST[:PORT], or tls://…, or a list of them; empty: off",
            |local, text| {
                local.fanout.address = match text {
                    "" => None,
                    text => Some(fanout::Address::parse(text)?),
                };
                Some(())
            },
        ),
    },
    Setting {
        key: "fanout.certificates",
        default: "",
        value: PemFile(|it| &mut it.fanout.certificates),
    },
    Setting {
        key: "fanout.stream",
        default: "OUTCRY",
        value: Text("1 to 64 letters, digits, _ and -", |local, text| {
            fanout::is_stream_name(text).then(|| local.fanout.stream = text.to_owned())
        }),
    },
    Setting {
        key: "fanout.subject",
        default: "outcry",
        value: Text("1 to 64 letters, digits, _ and -, in dot-separated parts", |local, text| {
            fanout::is_subject(text).then(|| local.fanout.subject = text.to_owned())
        }),
    },
    Setting {
        key: "fanout.topics",
        default: "trade,depth@100ms,kline_1m,obi",
        value: Text(
            "a list of stream names without the symbol and its @, except orders: \
             [binance.md](binance.md#streams)",
            |local, text| topics(text).map(|topics| local.fanout.topics = topics),
        ),
    },
    Setting {
        key: "fanout.stream_bytes_max",
        default: "1073741824",
        value: Number(16 * MIB..=UNBOUNDED, "{} bytes", U64(|it| &mut it.fanout.stream_bytes_max)),
    },
    Setting {
        key: "fanout.stream_replicas",
        default: "1",
        value: Number(1..=5, "{} servers", U8(|it| &mut it.fanout.stream_replicas)),
    },
];
