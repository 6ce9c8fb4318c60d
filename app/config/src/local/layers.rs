//! Merging of local settings from their layers: defaults, file, environment, flags.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use super::*;
use crate::local::types::LogFormat;
use crate::reader::Section;
use crate::source::{ConfigError, EffectiveValue, Source, did_you_mean};

/// The settings as merged so far.
pub(crate) struct Layers {
    local: Local,
    effective: Vec<EffectiveValue>,
}

impl Layers {
    /// The defaults.
    pub(crate) fn new() -> Layers {
        let local = Local {
            listen: SocketAddr::from(([127, 0, 0, 1], 8080)),
            extra_ports: Vec::new(),
            demo_may_be_remote: false,
            demo_extras: DemoExtras::default(),
            tls: TlsSettings::default(),
            data_directory: PathBuf::new(),
            runtime_directory: None,
            durability: Durability::Sync,
            async_interval: Duration::ZERO,
            segment_bytes: 0,
            snapshot_interval: Duration::ZERO,
            cores: Vec::new(),
            waiting: node::WaitStrategy::Park,
            fused: Fused::Auto,
            strict_pinning: false,
            is_exclusive: false,
            chooses_core: false,
            is_private: false,
            generates_admin_token: false,
            ring_bytes: 0,
            frame_bytes_max: 0,
            uncommitted_bytes_max: 0,
            snapshots_kept: 0,
            reader_behind_bytes_max: 0,
            archive: node::Archive::Off,
            log_format: LogFormat::Text,
            retention_bytes_max: 0,
            cluster: ClusterSettings::default(),
            standby: node::StandbyConfig::default(),
            admin_token: None,
            gateway: gateway_core::Options::default(),
            idempotency_window_s: 0,
            replay_bytes_max: 0,
            past_candles: 0,
            measures_latency: false,
            feed: FeedSettings::default(),
            fanout: FanoutSettings::default(),
            itch: itch::publisher::Options::default(),
            report: ReportSettings::default(),
            injects_faults: false,
            fault_seed: 0,
            book_shape: protocol::synthetic::BookShape::default(),
        };
        let mut layers = Layers { local, effective: Vec::with_capacity(SETTINGS.len()) };
        for setting in SETTINGS.iter() {
            let put = setting.put(&mut layers.local, setting.default);
            debug_assert!(put.is_some(), "{}: its own default", setting.key);
            layers.effective.push(EffectiveValue {
                key: setting.key.to_string(),
                value: setting.shown(setting.default),
                source: Source::Default,
            });
        }
        layers
    }

    fn put(&mut self, setting: &Setting, text: &str, source: Source) -> Result<(), ConfigError> {
        if setting.put(&mut self.local, text).is_none() {
            let text = if setting.is_secret(text) { "***" } else { text };
            let what = format!("`{}`: {text:?} is not allowed", setting.key);
            return Err(ConfigError::new(source, what, setting.allowed()));
        }
        if let Some(effective) = self.effective.iter_mut().find(|it| it.key == setting.key) {
            effective.value = setting.shown(text);
            effective.source = source;
        }
        Ok(())
    }

    pub(crate) fn file(&mut self, top: &mut Section<'_, '_>) -> Result<(), ConfigError> {
        let mut names: Vec<&str> = SETTINGS.iter().map(Setting::section).collect();
        names.dedup();
        for name in names {
            let mut section = top.section(name)?;
            for setting in SETTINGS.iter().filter(|setting| setting.section() == name) {
                if let Some(item) = section.take(setting.name()) {
                    self.put(setting, &item.scalar(&setting.allowed())?, item.source())?;
                }
            }
            section.finish()?;
        }
        Ok(())
    }

    /// Applies the environment variables of settings. Other variables with the same prefix are ignored, unless
    /// they begin like a section: then the name is misspelled, which is an error.
    pub(crate) fn environment(
        &mut self,
        variables: impl IntoIterator<Item = (String, String)>,
    ) -> Result<(), ConfigError> {
        let mut variables: Vec<(String, String)> = variables.into_iter().collect();
        variables.sort();
        for (name, text) in variables {
            let source = Source::Environment(name.clone());
            if let Some(setting) = SETTINGS.iter().find(|setting| setting.variable() == name) {
                self.put(setting, &without_brackets(setting, text.trim()), source)?;
                continue;
            }
            let is_ours = SETTINGS.iter().any(|setting| {
                name.starts_with(&format!("OUTCRY_{}_", setting.section().to_uppercase()))
            });
            if is_ours {
                let known: Vec<String> = SETTINGS.iter().map(Setting::variable).collect();
                let near = did_you_mean(&name, known.iter().map(String::as_str));
                return Err(unknown(source, "variable", &near));
            }
        }
        Ok(())
    }

    pub(crate) fn flags(&mut self, flags: &[(String, String)]) -> Result<(), ConfigError> {
        for (key, text) in flags {
            let source = Source::Flag(key.clone());
            match SETTINGS.iter().find(|setting| setting.key == key) {
                Some(setting) => self.put(setting, &without_brackets(setting, text), source)?,
                None => {
                    let known: Vec<&str> = SETTINGS.iter().map(|setting| setting.key).collect();
                    return Err(unknown(source, "setting", &did_you_mean(key, known)));
                }
            }
        }
        Ok(())
    }

    pub(crate) fn finish(self) -> (Local, Vec<EffectiveValue>) {
        (self.local, self.effective)
    }
}

/// Turns a list as a file and `config show` write it, `["a", "b"]`, into `a,b`. Any other text stays.
fn without_brackets(setting: &Setting, text: &str) -> String {
    let is_list = setting.shown("") == "[]";
    let items = match text.parse() {
        Ok(toml::Value::Array(items)) if is_list => items,
        _ => return text.to_owned(),
    };
    let item = |item: &toml::Value| item.as_str().map_or_else(|| item.to_string(), str::to_owned);
    Vec::from_iter(items.iter().map(item)).join(",")
}

/// `near` suggests a name, or is empty. The list of all settings would hide the suggestion.
fn unknown(source: Source, kind: &str, near: &str) -> ConfigError {
    let advice = if near.is_empty() { ": `outcry config show` lists the settings" } else { near };
    ConfigError::new(source, format!("unknown {kind}{advice}"), "")
}
