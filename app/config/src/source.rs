//! The origin of configuration values, and errors that point to it.

use std::fmt;
use std::sync::Arc;

use user_input::spelling;

/// A location in a file. Line and column count from 1, and columns count characters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileLocation {
    pub file: Arc<str>,
    pub line: usize,
    pub column: usize,
}

/// Where a value came from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    Default,
    File(FileLocation),
    /// A variable, by its name.
    Environment(String),
    /// A setting given on the command line, by its key.
    Flag(String),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Source::Default => f.write_str("default"),
            Source::File(location) => {
                write!(f, "{}:{}:{}", location.file, location.line, location.column)
            }
            Source::Environment(name) => write!(f, "environment {name}"),
            Source::Flag(key) => write!(f, "flag {key}"),
        }
    }
}

impl Source {
    /// As printed, without the column.
    pub(crate) fn short(&self) -> String {
        match self {
            Source::File(location) => format!("{}:{}", location.file, location.line),
            other => other.to_string(),
        }
    }
}

/// One configuration error: `FILE:LINE:COLUMN: what; allowed: …`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigError {
    /// The location, or just the file's name.
    pub location: String,
    pub what: String,
    /// Empty where there is nothing to choose from.
    pub allowed: String,
}

impl ConfigError {
    pub(crate) fn new(
        location: impl fmt::Display,
        what: impl Into<String>,
        allowed: impl Into<String>,
    ) -> ConfigError {
        ConfigError { location: location.to_string(), what: what.into(), allowed: allowed.into() }
    }
}

/// Returns ` (did you mean `…`?)` if a known name is close to `text`, and an empty string otherwise.
pub(crate) fn did_you_mean<'n>(text: &str, known: impl IntoIterator<Item = &'n str>) -> String {
    let text = text.to_lowercase().replace('-', "_");
    // It resembles the section `latency`, which is not meant.
    if text.ends_with("low_latency") {
        return " (it is a flag: `outcry serve --low-latency`)".to_owned();
    }
    let known = Vec::from_iter(known);
    let in_section =
        |name: &&str| name.rsplit('.').next().is_some_and(|last| last.eq_ignore_ascii_case(&text));
    let without_section = known.iter().copied().find(in_section);
    match without_section.or_else(|| spelling::nearest(&text, known)) {
        Some(name) => format!(" (did you mean `{name}`?)"),
        None => String::new(),
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.location, self.what)?;
        match self.allowed.is_empty() {
            true => Ok(()),
            false => write!(f, "; allowed: {}", self.allowed),
        }
    }
}

impl std::error::Error for ConfigError {}

/// A value in force, for `config show`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EffectiveValue {
    /// Dotted: `log.durability`, `instrument.BTCUSDT.price_filter.tick_size`.
    pub key: String,
    /// As TOML; secrets are `***`.
    pub value: String,
    pub source: Source,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_gets_the_nearest_name_as_a_suggestion() {
        #[track_caller]
        fn check(text: &str, expected: &str) {
            let known = ["log.durability", "server.listen", "data.directory", "tick_size", "alice"];
            assert_eq!(did_you_mean(text, known), expected, "{text}");
        }
        check("tick_szie", " (did you mean `tick_size`?)");
        check("Tick-Size", " (did you mean `tick_size`?)");
        check("log.durabilty", " (did you mean `log.durability`?)");
        check("threads.low-latency", " (it is a flag: `outcry serve --low-latency`)");
        check("listen", " (did you mean `server.listen`?)");
        check("alcie", " (did you mean `alice`?)");
        for far in ["", "bob", "colour"] {
            check(far, "");
        }
    }
}
