//! The `[fix]` settings: the ports of the FIX API, and standard FIX sessions.

use gateway_core::calendar::{TIME_ALLOWED, parse_time};

use super::itch::{ADDRESS, set_address};
use crate::local::setting::Field::Usize;
use crate::local::setting::Setting;
use crate::local::setting::Value::{Number, Text};

const COMP_ID_LENGTH_MAX: usize = 16;

fn is_comp_id(text: &str) -> bool {
    let is_plain = text.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it));
    is_plain
        && (1..=COMP_ID_LENGTH_MAX).contains(&text.len())
        && text != gateway_fix::binance::COMP_ID
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting {
        key: "fix.order_entry",
        default: "",
        value: Text(ADDRESS, |local, text| set_address(&mut local.gateway.fix.order_entry, text)),
    },
    Setting {
        key: "fix.drop_copy",
        default: "",
        value: Text(ADDRESS, |local, text| set_address(&mut local.gateway.fix.drop_copy, text)),
    },
    Setting {
        key: "fix.market_data",
        default: "",
        value: Text(ADDRESS, |local, text| set_address(&mut local.gateway.fix.market_data, text)),
    },
    Setting {
        key: "fix.comp_id",
        default: "OUTCRY",
        value: Text("1 to 16 letters, digits, _ and -, but not SPOT", |local, text| {
            is_comp_id(text).then(|| text.clone_into(&mut local.gateway.fix.comp_id))
        }),
    },
    Setting {
        key: "fix.reset_time",
        default: "00:00:00",
        value: Text(TIME_ALLOWED, |local, text| {
            parse_time(text).map(|it| local.gateway.fix.reset_time_s = it)
        }),
    },
    Setting {
        key: "fix.resend_messages",
        default: "100000",
        value: Number(
            100..=10_000_000,
            "{} messages",
            Usize(|it| &mut it.gateway.fix.resend_messages),
        ),
    },
];
