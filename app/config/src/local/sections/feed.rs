//! The `[feed]` settings: market data from other venues.

use feed::shell::venues::BITGET_CHANNELS;
use marketdata::steering::Motion;

use crate::local::setting::Field::{Custom, U64, Usize};
use crate::local::setting::Value::{Number, PemFile, Text};
use crate::local::setting::{GIB, KIB, MIB, Setting, UNBOUNDED, choice};
use crate::local::values::{feed_list, word};

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "feed.sources",
        default: "",
        value: Text(
            "a list of VENUE:SYMBOL, as in `binance:BTCUSDT`; VENUE is binance, binance-us, binance-usdm, \
             bitget, bitget-usdt-futures, bitget-coin-futures, bitget-usdc-futures, generated-a or generated-b",
            |local, text| feed_list(text, ':').map(|list| local.feed.sources = list),
        ),
    },
    Setting {
        key: "feed.generated",
        default: "moving",
        value: choice!(feed.motion {
            "moving" => Motion::Moving,
            "following" => Motion::Following,
            "still" => Motion::Still,
        }),
    },
    Setting {
        key: "feed.ws_urls",
        default: "",
        value: Text("a list of VENUE=URL with ws or wss", |local, text| {
            feed_list(text, '=').map(|list| local.feed.ws_urls = list)
        }),
    },
    Setting {
        key: "feed.rest_urls",
        default: "",
        value: Text("a list of VENUE=URL with http or https", |local, text| {
            feed_list(text, '=').map(|list| local.feed.rest_urls = list)
        }),
    },
    Setting {
        key: "feed.proxy",
        default: "",
        value: Text(
            "http://[USER:PASSWORD@]HOST:PORT; empty: `HTTPS_PROXY`, if it is set",
            |local, text| {
                let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic());
                let is_url = text.is_empty() || text.starts_with("http://");
                (is_plain && is_url)
                    .then(|| local.feed.proxy = (!text.is_empty()).then(|| text.to_owned()))
            },
        ),
    },
    Setting {
        key: "feed.certificates",
        default: "",
        value: PemFile(|it| &mut it.feed.certificates),
    },
    Setting {
        key: "feed.bitget_version",
        default: "v2",
        value: Text("v2, v3", |local, text| {
            word(text, &["v2", "v3"]).map(|it| local.feed.bitget_version = Some(it))
        }),
    },
    Setting {
        key: "feed.bitget_channel",
        default: "books",
        value: Text(
            "books, books1, books5, books15 (v2 only), books50 (v3 only)",
            |local, text| {
                word(text, &BITGET_CHANNELS).map(|it| local.feed.bitget_channel = Some(it))
            },
        ),
    },
    Setting {
        key: "feed.levels_max",
        default: "1000",
        value: Number(
            0..=65_536,
            "{} levels; 0 keeps all that the venue sends",
            Usize(|it| &mut it.feed.levels_max),
        ),
    },
    Setting {
        key: "feed.delay_max_ms",
        default: "2000",
        value: Number(500..=3_600_000, "{} milliseconds", U64(|it| &mut it.feed.delay_max_ms)),
    },
    Setting {
        key: "feed.log_segment_bytes",
        default: "16777216",
        value: Number(
            MIB..=GIB,
            "{} bytes, a multiple of 4096",
            Custom(|it, bytes| {
                bytes.is_multiple_of(4 * KIB).then(|| it.feed.log_segment_bytes = bytes)
            }),
        ),
    },
    Setting {
        key: "feed.log_bytes_max",
        default: "268435456",
        value: Number(2 * MIB..=UNBOUNDED, "{} bytes", U64(|it| &mut it.feed.log_bytes_max)),
    },
];
