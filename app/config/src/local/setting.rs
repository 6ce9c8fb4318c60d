//! The description of one local setting.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use user_input::duration;

use super::types::Local;
use super::values::{integer, items, path};

/// Belongs to the venue, and stands here for its name's sake.
pub(crate) const IDEMPOTENCY_WINDOW: &str = "server.idempotency_window_s";

pub(super) const KIB: u64 = 1 << 10;
pub(super) const MIB: u64 = 1 << 20;
pub(super) const GIB: u64 = 1 << 30;
/// The maximum of a size that has no practical limit. Sums of such sizes do not overflow.
pub(super) const UNBOUNDED: u64 = 1 << 60;

/// One local setting: its key in the file and on the command line, and its default. Its meaning is described in
/// `docs/reference/configuration.md`.
#[derive(Clone)]
pub struct Setting {
    pub key: &'static str,
    pub default: &'static str,
    pub(super) value: Value,
}

/// The type of a setting. Both its parser and its description of allowed values come from this.
#[derive(Clone)]
pub(super) enum Value {
    /// `true` or `false`.
    Flag(fn(&mut Local) -> &mut bool),
    /// An integer in a range. In the description, `{}` is replaced by the range.
    Number(RangeInclusive<u64>, &'static str, Field),
    /// Like `Number`, or `auto`, for which the setter gets `None`.
    AutoOr(RangeInclusive<u64>, &'static str, fn(&mut Local, Option<u64>) -> Option<()>),
    /// The path of a certificate file, or nothing.
    PemFile(fn(&mut Local) -> &mut Option<PathBuf>),
    /// Anything else: a description, and a setter that returns `None` for an invalid text.
    Text(&'static str, fn(&mut Local, &str) -> Option<()>),
}

/// The field in which a number is stored.
#[derive(Clone, Copy)]
pub(super) enum Field {
    U8(fn(&mut Local) -> &mut u8),
    U32(fn(&mut Local) -> &mut u32),
    U64(fn(&mut Local) -> &mut u64),
    Usize(fn(&mut Local) -> &mut usize),
    Micros(fn(&mut Local) -> &mut Duration),
    Millis(fn(&mut Local) -> &mut Duration),
    Seconds(fn(&mut Local) -> &mut Duration),
    /// A setter with a further check, or for several fields.
    Custom(fn(&mut Local, u64) -> Option<()>),
}

/// The [`Value`] of a field that is set by one of a few words.
macro_rules! choice {
    ($($field:ident).+ { $first:literal => $first_value:expr, $($word:literal => $value:expr,)+ }) => {
        $crate::local::setting::Value::Text(concat!($first $(, ", ", $word)+), |local, text| {
            local$(.$field)+ = match text {
                $first => $first_value,
                $($word => $value,)+
                _ => return None,
            };
            Some(())
        })
    };
}
pub(super) use choice;

impl Field {
    fn set(self, local: &mut Local, number: u64) -> Option<()> {
        match self {
            Field::U8(field) => *field(local) = number.try_into().ok()?,
            Field::U32(field) => *field(local) = number.try_into().ok()?,
            Field::U64(field) => *field(local) = number,
            Field::Usize(field) => *field(local) = number.try_into().ok()?,
            Field::Micros(field) => *field(local) = Duration::from_micros(number),
            Field::Millis(field) => *field(local) = Duration::from_millis(number),
            Field::Seconds(field) => *field(local) = Duration::from_secs(number),
            Field::Custom(set) => set(local, number)?,
        }
        Some(())
    }
}

impl Setting {
    /// The allowed values with their unit, for errors and the documentation.
    pub fn allowed(&self) -> String {
        match &self.value {
            Value::Flag(_) => "true, false".to_owned(),
            Value::Number(range, description, _) | Value::AutoOr(range, description, _) => {
                let max = match *range.end() {
                    UNBOUNDED => format!("2^{}", UNBOUNDED.ilog2()),
                    max => max.to_string(),
                };
                description.replace("{}", &format!("{} to {max}", range.start()))
            }
            Value::PemFile(_) => "a path of a PEM file; empty: none".to_owned(),
            Value::Text(description, _) => (*description).to_owned(),
        }
    }

    /// Parses the text and stores its value. `None`: it is not allowed.
    pub(super) fn put(&self, local: &mut Local, text: &str) -> Option<()> {
        let number = |range: &RangeInclusive<u64>| {
            let of_duration =
                || duration::whole(text, self.unit()?).filter(|it| range.contains(it));
            integer(text, *range.start(), *range.end()).or_else(of_duration)
        };
        match &self.value {
            Value::Flag(field) => *field(local) = text.parse().ok()?,
            Value::Number(range, _, field) => field.set(local, number(range)?)?,
            Value::AutoOr(_, _, set) if text == "auto" => set(local, None)?,
            Value::AutoOr(range, _, set) => set(local, Some(number(range)?))?,
            Value::PemFile(field) if text.is_empty() => *field(local) = None,
            Value::PemFile(field) => *field(local) = Some(path(text)?),
            Value::Text(_, set) => set(local, text)?,
        }
        Some(())
    }

    /// The unit in which a bare number counts, if the setting is a duration.
    fn unit(&self) -> Option<Duration> {
        match self.key.rsplit_once('_')? {
            (_, "s") => Some(Duration::from_secs(1)),
            (_, "ms") => Some(Duration::from_millis(1)),
            (_, "us") => Some(Duration::from_micros(1)),
            _ => None,
        }
    }

    /// `log.durability` → `OUTCRY_LOG_DURABILITY`.
    pub fn variable(&self) -> String {
        format!("OUTCRY_{}", self.key.replace('.', "_").to_uppercase())
    }

    pub(super) fn section(&self) -> &'static str {
        self.key.split('.').next().unwrap_or_default()
    }

    pub(super) fn name(&self) -> &'static str {
        self.key.split('.').next_back().unwrap_or_default()
    }

    /// Whether the value must be hidden.
    pub fn is_secret(&self, text: &str) -> bool {
        match self.key {
            // They may have a password in them.
            "feed.proxy" | "fanout.url" => text.contains('@'),
            "report.url" => text.contains('@') || text.to_lowercase().contains("password"),
            "admin.token" | "admin.page_token" => !text.is_empty(),
            _ => false,
        }
    }

    /// As TOML, for `config show`.
    pub(crate) fn shown(&self, text: &str) -> String {
        let plain = matches!(text, "true" | "false")
            || !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        match (self.key, plain) {
            ("threads.cores", _) if text == "auto" => format!("{text:?}"),
            ("threads.cores" | "server.extra_ports", _) => format!("[{text}]"),
            (
                "server.origins" | "cluster.nodes" | "cluster.addresses" | "feed.sources"
                | "feed.ws_urls" | "feed.rest_urls" | "fanout.topics" | "tls.names" | "demo.extras"
                | "itch.groups" | "standby.of",
                _,
            ) => {
                let items: Vec<_> = items(text).map(gateway_core::exchange_info::quoted).collect();
                format!("[{}]", items.join(", "))
            }
            _ if self.is_secret(text) => gateway_core::exchange_info::quoted("***"),
            (_, true) => text.to_string(),
            (_, false) => gateway_core::exchange_info::quoted(text),
        }
    }
}
