//! The configuration: local settings, and the venue as it should be.
//!
//! The layers, where later ones win: defaults, the file, the environment (`OUTCRY_LOG_DURABILITY`), flags.
//! The environment and flags affect only the local settings. The venue enters the log as commands, which
//! [`plan()`] computes by comparing the configuration with the state from the event log.
//! [`Changes`] first removes anything that would undo an operator's decision, and [`Deletions`] adds the end of what
//! the file no longer has.
//! docs/reference/configuration.md lists every key.

mod admin_changes;
mod calendar;
pub mod certificate;
mod changes;
pub mod contract;
mod contract_table;
mod deletions;
mod dry_run;
mod fault;
mod fee_values;
mod fields;
mod filters;
mod fix_senders;
pub mod generated;
pub mod history;
pub mod import;
mod instrument_fields;
mod instrument_table;
mod item;
mod key;
pub mod local;
mod mirror;
mod names;
pub mod plan;
mod rate_limits;
mod reader;
mod removed;
mod rules;
mod short_sales;
mod source;
mod spot_options;
mod stock_commission;
pub mod synthetic;
pub mod venue;
mod venue_limits;

#[cfg(test)]
mod tests;

pub use changes::Changes;
pub use deletions::{Deletions, KeyText};
pub use gateway_core::calendar::Schedule;
pub use key::{Material, SECRET_LENGTH_MAX, generated_secret};
pub use local::{Durability, Fused, Local, LogFormat, SETTINGS};
pub use mirror::Mirror;
pub use plan::{Plan, PlanError, plan, plan_with_demo};
pub use reader::Names;
pub use source::{ConfigError, EffectiveValue, FileLocation, Source};
pub use venue::{Account, Deposit, Fees, Instrument, Key, RateLimit, Risk, Venue};

use item::Item;
use local::{IDEMPOTENCY_WINDOW, Layers};
use reader::{Document, Section, Shown};
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cli_support::open;
use cli_support::open::Kind;
use cli_support::text::command_line;

/// The largest configuration file.
pub const CONFIG_BYTES_MAX: u64 = 64 << 20;

/// The tables of a file, other than those of local settings.
const TABLES: [&str; 12] = [
    "venue",
    "instrument_defaults",
    "instrument",
    "contract",
    "mirror",
    "account",
    "deposit",
    "fees",
    "margin",
    "rate_limit",
    "risk",
    "fault",
];

/// A completely read and validated configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// How this process runs. Never influences an event.
    pub local: Local,
    /// What enters the log as commands.
    pub venue: Venue,
    /// The fault rules that are in force from the start, with their names.
    pub fault_rules: Vec<(String, gateway_faults::Rule)>,
    effective: Vec<EffectiveValue>,
    /// The file's name, if it has more than local settings. Only such a file ends what it lacks.
    exchange_file: Option<Arc<str>>,
    /// The ids of the items that the file states. Flags may add others to `venue` later.
    file_items: BTreeSet<u64>,
}

/// Reads one file, without environment and flags. `name` is the file's name in messages.
///
/// It reads nothing else: a key that names another file is rejected.
pub fn parse(text: &str, name: &str) -> Result<Config, ConfigError> {
    let reject = |path: &Path| Err(format!("{} cannot be read from here", path.display()));
    read(Some((text, name)), [], &[], &reject, Names::OfFile, Shown::All)
}

/// Returns the text of a file with these tables. `Table::to_string` gives the same, but takes quadratic time.
pub fn text_of(tables: &toml::Table) -> Result<String, toml::ser::Error> {
    let mut text = toml::ser::Buffer::new();
    serde::Serialize::serialize(tables, toml::Serializer::new(&mut text))?;
    Ok(text.to_string())
}

/// Reads the layers: the file if there is one, the environment ([`environment`]), and flags as (key, value): `("log.durability", "sync")`.
///
/// Paths in the file are relative to the file.
pub fn load(
    file: Option<&Path>,
    variables: impl IntoIterator<Item = (String, String)>,
    flags: &[(String, String)],
) -> Result<Config, ConfigError> {
    load_file(file, variables, flags, Names::OfFile, Shown::All)
}

/// Like [`load`], for a file that may be used with the demo or with other markets. [`Config::effective`] lacks the
/// values of instruments.
pub fn load_with_names(
    file: Option<&Path>,
    variables: impl IntoIterator<Item = (String, String)>,
    flags: &[(String, String)],
    names: Names,
) -> Result<Config, ConfigError> {
    load_file(file, variables, flags, names, Shown::WithoutInstruments)
}

fn load_file(
    file: Option<&Path>,
    variables: impl IntoIterator<Item = (String, String)>,
    flags: &[(String, String)],
    names: Names,
    shown: Shown,
) -> Result<Config, ConfigError> {
    let Some(path) = file else {
        return read(None, variables, flags, &|_| Err("no file".to_string()), names, shown);
    };
    let name = path.display().to_string();
    let bytes = read_bounded(path, CONFIG_BYTES_MAX).map_err(|what| {
        ConfigError::new(&name, what, "a TOML file (see `outcry docs reference/configuration`)")
    })?;
    // For a file of another kind, report that kind instead of a syntax error.
    let kind = Kind::of(&bytes).filter(|kind| *kind != Kind::Configuration);
    let wrong_file =
        kind.map(|kind| ConfigError::new(&name, format!("holds {kind}"), "a TOML file"));
    let text = String::from_utf8(bytes).map_err(|error| {
        let good = error.as_bytes().get(..error.utf8_error().valid_up_to()).unwrap_or_default();
        let good = String::from_utf8_lossy(good);
        let location = Document::new(&name, &good).source(good.len());
        let wrong = ConfigError::new(location, "not UTF-8", "a TOML file in UTF-8");
        wrong_file.clone().unwrap_or(wrong)
    })?;
    let folder: PathBuf = path.parent().map(Path::to_path_buf).unwrap_or_default();
    let read_file = |named: &Path| {
        let path = folder.join(open::home(named));
        read_bounded(&path, gateway_core::exchange_info::EXCHANGE_INFO_BYTES_MAX)
            .map_err(|what| format!("{}: {what}", path.display()))
    };
    read(Some((&text, &name)), variables, flags, &read_file, names, shown)
        .map_err(|wrong| wrong_file.unwrap_or(wrong))
}

/// The variables of this process that begin with `OUTCRY_`.
pub fn environment() -> impl Iterator<Item = (String, String)> {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value)))
        .filter(|(name, _)| name.starts_with("OUTCRY_"))
        .map(|(name, value)| (name, value.to_string_lossy().into_owned()))
}

fn read_bounded(path: &Path, max: u64) -> Result<Vec<u8>, String> {
    let read = open::bytes(path, max).or_else(|error| match credential(path) {
        Some(copy) => open::bytes(&copy, max),
        None => Err(error),
    });
    read.map_err(|error| format!("{error:#}"))
}

/// systemd's copy of a file that only root may read (`LoadCredential=`), by the file's name.
pub fn credential(path: &Path) -> Option<PathBuf> {
    let folder = PathBuf::from(std::env::var_os("CREDENTIALS_DIRECTORY")?);
    Some(folder.join(path.file_name()?)).filter(|copy| copy.is_file())
}

fn read(
    file: Option<(&str, &str)>,
    variables: impl IntoIterator<Item = (String, String)>,
    flags: &[(String, String)],
    read_file: venue::ReadFile<'_>,
    names: Names,
    shown: Shown,
) -> Result<Config, ConfigError> {
    let mut layers = Layers::new();
    let mut venue = venue::default_venue();
    let (mut values, mut fault_rules) = (Vec::new(), Vec::new());
    if let Some((text, name)) = file {
        let mut document = Document::new(name, text.strip_prefix('\u{feff}').unwrap_or(text));
        document.shown = shown;
        let table = document.parse()?;
        let mut top = Section::top(&document, &table);
        layers.file(&mut top)?;
        // A mistyped table would otherwise show only as a name that another table misses.
        top.reject_unknown_keys(&TABLES)?;
        venue = venue::read(&mut top, read_file, names)?;
        fault_rules = fault::read(&mut top)?;
        top.finish()?;
        values = document.into_noted();
    }
    layers.environment(variables)?;
    layers.flags(flags)?;
    let (local, mut effective) = layers.finish();
    effective.append(&mut values);
    for limit in venue.rate_limits.iter().filter(|limit| limit.source == Source::Default) {
        let (kind, interval, count) = limit.id;
        effective.push(EffectiveValue {
            key: format!("rate_limit.{kind}.{count}_{interval}.limit"),
            value: limit.limit.to_string(),
            source: Source::Default,
        });
    }
    let exchange_file =
        file.filter(|_| venue != venue::default_venue()).map(|(_, name)| name.into());
    let mut file_items = BTreeSet::from_iter(venue.stated_items().into_iter().map(Item::id));
    let is_in_file = |value: &EffectiveValue| matches!(value.source, Source::File(_));
    if effective.iter().any(|value| value.key == IDEMPOTENCY_WINDOW && is_in_file(value)) {
        file_items.insert(Item::IdempotencyWindow.id());
    }
    Ok(Config { local, venue, fault_rules, effective, exchange_file, file_items })
}

impl Config {
    /// Whether the file, the environment or a flag sets this key, as opposed to its default.
    pub fn is_given(&self, key: &str) -> bool {
        self.effective.iter().any(|it| it.key == key && it.source != Source::Default)
    }

    /// The keys of the local settings that differ from their defaults.
    pub fn changed_settings(&self) -> impl Iterator<Item = &'static str> {
        let changed = SETTINGS.iter().filter(|setting| {
            self.effective
                .iter()
                .any(|it| it.key == setting.key && it.value != setting.shown(setting.default))
        });
        changed.map(|it| it.key)
    }

    /// The command that plans the next start. `None` if no file defines the exchange.
    pub fn plan_command(&self) -> Option<String> {
        let file = self.exchange_file.as_deref()?;
        let data = self.local.data_directory.to_string_lossy();
        Some(command_line(&["outcry", "config", "plan", "--config", file, "--data", &data]))
    }

    /// Every value in force. Secrets are `***`.
    pub fn effective(&self) -> &[EffectiveValue] {
        &self.effective
    }

    /// Writes `key = value` lines, with each value's origin if `with_origin` is set.
    pub fn show(&self, with_origin: bool, out: &mut dyn Write) -> io::Result<()> {
        let width =
            self.effective.iter().map(|it| it.key.len() + it.value.len()).filter(|it| *it < 60);
        let width = width.max().unwrap_or(0) + 3;
        for EffectiveValue { key, value, source } in &self.effective {
            let line = format!("{key} = {value}");
            match with_origin {
                true => writeln!(out, "{line:width$}  # {}", source.short())?,
                false => writeln!(out, "{line}")?,
            }
        }
        Ok(())
    }
}
