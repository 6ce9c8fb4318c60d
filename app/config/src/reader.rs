//! A TOML reader that tracks locations. Every key is requested by name, keys that were never requested are
//! rejected, and the values read are recorded for `config show`.

use super::source::{ConfigError, EffectiveValue, FileLocation, Source, did_you_mean};
use gateway_core::exchange_info::shape::{FILTERS, FilterShape, Kind, Word, snake_case};
use protocol::Text;
use protocol::text::is_name;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Which symbols, accounts and assets the fees, risk limits and balances of a file may name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Names {
    OfFile,
    /// Any. The plan checks them.
    AlsoOthers,
}

const INSTRUMENT_SYNONYMS: [&str; 4] = ["symbol", "stock", "pair", "market"];

pub(crate) type Result<T> = std::result::Result<T, ConfigError>;

/// The values that are kept as text, for `config show`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    All,
    /// An instrument has dozens, which take more memory than the instrument itself.
    WithoutInstruments,
}

/// One file and what was read of it.
pub(crate) struct Document<'d> {
    name: Arc<str>,
    text: &'d str,
    line_starts: Vec<usize>,
    /// The last offset and its column in characters, from which the next column is counted. One line may hold
    /// tens of thousands of values.
    counted: Cell<(usize, usize)>,
    noted: RefCell<Vec<EffectiveValue>>,
    pub(crate) shown: Shown,
}

impl<'d> Document<'d> {
    pub(crate) fn new(name: &str, text: &'d str) -> Document<'d> {
        let line_starts = std::iter::once(0).chain(text.match_indices('\n').map(|it| it.0 + 1));
        let noted = RefCell::new(Vec::new());
        let (line_starts, counted) = (line_starts.collect(), Cell::default());
        Document { name: name.into(), text, line_starts, counted, noted, shown: Shown::All }
    }

    pub(crate) fn parse(&self) -> Result<Spanned<DeTable<'d>>> {
        DeTable::parse(self.text).map_err(|error| {
            let at = error.span().map_or(0, |span| span.start);
            ConfigError::new(self.source(at), format!("not TOML: {}", error.message()), "")
        })
    }

    pub(crate) fn source(&self, at: usize) -> Source {
        let line = self.line_starts.partition_point(|start| *start <= at).max(1);
        let start = self.line_starts.get(line - 1).copied().unwrap_or(0);
        let (from, characters) = match self.counted.get() {
            (last, characters) if (start..=at).contains(&last) => (last, characters),
            _ => (start, 0),
        };
        let characters = characters + self.text.get(from..at).unwrap_or_default().chars().count();
        self.counted.set((at, characters));
        let column = characters + 1;
        Source::File(FileLocation { file: self.name.clone(), line, column })
    }

    fn note(&self, key: &str, value: String, source: Source) {
        if self.shown == Shown::WithoutInstruments && key.starts_with("instrument.") {
            return;
        }
        self.noted.borrow_mut().push(EffectiveValue { key: key.to_string(), value, source });
    }

    pub(crate) fn into_noted(self) -> Vec<EffectiveValue> {
        self.noted.into_inner()
    }
}

/// A table that is being read.
pub(crate) struct Section<'r, 'd> {
    document: &'r Document<'d>,
    /// Dotted name, for messages and notes; empty at the top.
    pub(crate) path: String,
    /// Where it begins.
    at: usize,
    table: Option<&'r DeTable<'d>>,
    /// Has the values of the keys that `table` lacks.
    defaults: Option<&'r DeTable<'d>>,
    known: Vec<String>,
}

impl<'r, 'd> Section<'r, 'd> {
    fn new(
        document: &'r Document<'d>,
        path: String,
        at: usize,
        table: Option<&'r DeTable<'d>>,
    ) -> Self {
        Section { document, path, at, table, defaults: None, known: Vec::new() }
    }

    pub(crate) fn top(document: &'r Document<'d>, table: &'r Spanned<DeTable<'d>>) -> Self {
        Section::new(document, String::new(), table.span().start, Some(table.get_ref()))
    }

    /// An unread copy of this table, in which `defaults` supplies the missing keys.
    pub(crate) fn with_defaults(&self, defaults: &Section<'r, 'd>) -> Section<'r, 'd> {
        Section { path: self.path.clone(), defaults: defaults.table, known: Vec::new(), ..*self }
    }

    pub(crate) fn source(&self) -> Source {
        self.document.source(self.at)
    }

    fn path_of(&self, key: &str) -> String {
        match self.path.is_empty() {
            true => key.to_string(),
            false => format!("{}.{key}", self.path),
        }
    }

    /// An error about the table itself: a missing key, or keys that conflict.
    pub(crate) fn error(&self, what: impl Into<String>, allowed: impl Into<String>) -> ConfigError {
        ConfigError::new(self.source(), what, allowed)
    }

    pub(crate) fn take(&mut self, key: &str) -> Option<Item<'r, 'd>> {
        self.known.push(key.to_string());
        let mut entries =
            self.table.into_iter().chain(self.defaults).flat_map(|table| table.iter());
        let value = entries.find(|(name, _)| name.get_ref() == key)?.1;
        Some(Item { document: self.document, path: self.path_of(key), value })
    }

    pub(crate) fn need(&mut self, key: &str, allowed: &str) -> Result<Item<'r, 'd>> {
        let missing = self
            .error(format!("`{key}` is missing in {}", self.shown()), format!("{key} = {allowed}"));
        self.take(key).ok_or(missing)
    }

    fn shown(&self) -> String {
        match self.path.as_str() {
            "" => "the file".to_string(),
            path => format!("[{path}]"),
        }
    }

    /// The value of a key. It is recorded only if the table has it.
    pub(crate) fn optional<T>(
        &mut self,
        key: &str,
        read: impl FnOnce(&Item<'r, 'd>) -> Result<T>,
    ) -> Result<Option<T>> {
        self.take(key).map(|item| item.noted(read)).transpose()
    }

    /// The value of a key, or its default. Either one is recorded.
    pub(crate) fn value<T>(
        &mut self,
        key: &str,
        default: T,
        default_shown: &str,
        read: impl FnOnce(&Item<'r, 'd>) -> Result<T>,
    ) -> Result<T> {
        match self.take(key) {
            Some(item) => item.noted(read),
            None => {
                self.document.note(&self.path_of(key), default_shown.into(), Source::Default);
                Ok(default)
            }
        }
    }

    /// A sub-table; an absent one reads as empty.
    pub(crate) fn section(&mut self, key: &str) -> Result<Section<'r, 'd>> {
        match self.take(key) {
            Some(item) => item.section(),
            None => Ok(Section::new(self.document, self.path_of(key), self.at, None)),
        }
    }

    /// The tables of `[[key]]`.
    pub(crate) fn sections(&mut self, key: &str) -> Result<Vec<Section<'r, 'd>>> {
        let Some(item) = self.take(key) else { return Ok(Vec::new()) };
        let DeValue::Array(list) = item.value.get_ref() else {
            return Err(item.error(format!("`{key}` is {}", item.kind()), format!("[[{key}]]")));
        };
        let items = list.iter().map(|value| Item { value, ..item.clone() });
        items.map(|item| item.section()).collect()
    }

    /// All keys with their values, for a table whose keys the user chooses.
    pub(crate) fn entries(&self) -> Vec<(&'r str, Item<'r, 'd>)> {
        let table = self.table.into_iter().flat_map(|table| table.iter());
        let mut entries: Vec<_> = table
            .map(|(key, value)| {
                let path = self.path_of(key.get_ref());
                (key.get_ref().as_ref(), Item { document: self.document, path, value })
            })
            .collect();
        entries.sort_by_key(|(_, item)| item.value.span().start);
        entries
    }

    /// Rejects the first key that was never requested.
    pub(crate) fn finish(self) -> Result<()> {
        self.reject_unknown_keys(&[])
    }

    /// Rejects the first key that was never requested, and is not among those that will be.
    pub(crate) fn reject_unknown_keys(&self, later: &[&str]) -> Result<()> {
        let known =
            Vec::from_iter(self.known.iter().map(String::as_str).chain(later.iter().copied()));
        let keys = self.table.into_iter().chain(self.defaults).flat_map(|table| table.keys());
        let unknown = keys
            .filter(|key| !known.contains(&key.get_ref().as_ref()))
            .min_by_key(|key| key.span().start);
        let Some(key) = unknown else { return Ok(()) };
        let source = self.document.source(key.span().start);
        let what = format!("unknown key `{}` in {}", key.get_ref(), self.shown());
        if let Some(filter) = self.filter_with_field(key.get_ref()) {
            let fields =
                filter.fields.iter().map(|field| format!("{} = …", snake_case(field.json)));
            let table = format!("{} = {{ {} }}", filter.key(), Vec::from_iter(fields).join(", "));
            let what = format!("{what}: it belongs in `{}`", filter.key());
            return Err(ConfigError::new(source, what, table));
        }
        if self.path.is_empty()
            && INSTRUMENT_SYNONYMS.contains(&key.get_ref().trim_end_matches('s'))
        {
            return Err(ConfigError::new(source, what, "[[instrument]] defines a symbol"));
        }
        let near = did_you_mean(key.get_ref(), known.iter().copied());
        Err(ConfigError::new(source, what + &near, known.join(", ")))
    }

    /// Returns the first of this table's filters that has such a field.
    fn filter_with_field(&self, key: &str) -> Option<&'static FilterShape> {
        let has_field = |filter: &FilterShape| {
            filter.fields.iter().any(|field| field.json == key || snake_case(field.json) == key)
        };
        FILTERS.iter().find(|filter| self.known.contains(&filter.key()) && has_field(filter))
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        self.table.is_some_and(|table| table.keys().any(|name| name.get_ref() == key))
    }

    /// Whether the table has `remove = true`.
    pub(crate) fn is_removed(&mut self) -> Result<bool> {
        if !self.has("remove") {
            return Ok(false);
        }
        self.need("remove", "true")?.noted(Item::flag)
    }

    pub(crate) fn is_absent(&self) -> bool {
        self.table.is_none()
    }

    pub(crate) fn note(&self, key: &str, value: String) {
        self.document.note(&self.path_of(key), value, self.source());
    }
}

/// One value of the file.
#[derive(Clone)]
pub(crate) struct Item<'r, 'd> {
    document: &'r Document<'d>,
    pub(crate) path: String,
    value: &'r Spanned<DeValue<'d>>,
}

impl<'r, 'd> Item<'r, 'd> {
    pub(crate) fn source(&self) -> Source {
        self.document.source(self.value.span().start)
    }

    pub(crate) fn error(&self, what: impl Into<String>, allowed: impl Into<String>) -> ConfigError {
        ConfigError::new(self.source(), what, allowed)
    }

    /// What the value is, for messages.
    fn kind(&self) -> &'static str {
        match self.value.get_ref() {
            DeValue::String(_) => "a text",
            DeValue::Integer(_) => "a whole number",
            DeValue::Float(_) => "a float",
            DeValue::Boolean(_) => "true or false",
            DeValue::Datetime(_) => "a date",
            DeValue::Array(_) => "a list",
            DeValue::Table(_) => "a table",
        }
    }

    pub(crate) fn type_error(&self, allowed: &str) -> ConfigError {
        if let DeValue::Float(float) = self.value.get_ref() {
            let what = format!("`{}`: the float {} may not be exact", self.path, float.as_str());
            return self.error(what, format!("the same in quotes: \"{}\"", float.as_str()));
        }
        self.error(format!("`{}` is {}", self.path, self.kind()), allowed)
    }

    /// Reads the value, and records it as it is written in the file.
    pub(crate) fn noted<T>(&self, read: impl FnOnce(&Self) -> Result<T>) -> Result<T> {
        let value = read(self)?;
        let text = self.document.text.get(self.value.span()).unwrap_or_default();
        let shown = match (self.value.get_ref(), text.contains('\n')) {
            (DeValue::String(text), true) => gateway_core::exchange_info::quoted(text),
            (_, true) => text.split_whitespace().collect::<Vec<_>>().join(" "),
            (_, false) => text.to_string(),
        };
        self.document.note(&self.path, shown, self.source());
        Ok(value)
    }

    /// Records that a secret is set, without its value.
    pub(crate) fn note_secret(&self) {
        self.document.note(&self.path, "***".to_string(), self.source());
    }

    pub(crate) fn text(&self, allowed: &str) -> Result<&'r str> {
        match self.value.get_ref() {
            DeValue::String(text) => Ok(text),
            _ => Err(self.type_error(allowed)),
        }
    }

    /// A text, or one of TOML's dates and times as it is written.
    pub(crate) fn text_or_date(&self, allowed: &str) -> Result<&'r str> {
        match self.value.get_ref() {
            DeValue::Datetime(_) => {
                Ok(self.document.text.get(self.value.span()).unwrap_or_default())
            }
            _ => self.text(allowed),
        }
    }

    /// Converts the value to JSON, for tables that the admin API takes too.
    pub(crate) fn json(&self) -> Result<serde_json::Value> {
        let inner = |value| Item { value, ..self.clone() }.json();
        let number = |text: &str| text.parse().map_err(|_| self.type_error("a decimal number"));
        match self.value.get_ref() {
            DeValue::String(text) => Ok(text.as_ref().into()),
            DeValue::Boolean(flag) => Ok((*flag).into()),
            DeValue::Integer(it) if it.radix() == 10 => number(it.as_str()),
            DeValue::Float(it) => number(it.as_str()),
            DeValue::Array(list) => list.iter().map(inner).collect(),
            DeValue::Table(table) => table
                .iter()
                .map(|(key, value)| Ok((key.get_ref().to_string(), inner(value)?)))
                .collect(),
            _ => Err(self.type_error("a text or a decimal number")),
        }
    }

    /// The text of a scalar, from which settings of any type are parsed.
    pub(crate) fn scalar(&self, allowed: &str) -> Result<String> {
        match self.value.get_ref() {
            DeValue::String(text) => Ok(text.to_string()),
            DeValue::Integer(number) if number.radix() == 10 => Ok(number.as_str().to_string()),
            DeValue::Boolean(flag) => Ok(flag.to_string()),
            DeValue::Array(list) => {
                let items = list.iter().map(|value| Item { value, ..self.clone() });
                let texts = items.map(|item| match item.value.get_ref() {
                    DeValue::Array(_) => Err(item.type_error(allowed)),
                    _ => item.scalar(allowed),
                });
                Ok(texts.collect::<Result<Vec<_>>>()?.join(","))
            }
            _ => Err(self.type_error(allowed)),
        }
    }

    pub(crate) fn flag(&self) -> Result<bool> {
        match self.value.get_ref() {
            DeValue::Boolean(flag) => Ok(*flag),
            _ => Err(self.type_error("true, false")),
        }
    }

    /// A filter value, an amount or a price, given as a string or as a TOML integer.
    pub(crate) fn number(&self, kind: Kind) -> Result<u128> {
        let text = match self.value.get_ref() {
            DeValue::String(text) if kind != Kind::Flag => text.as_ref(),
            DeValue::Integer(number) if kind != Kind::Flag && number.radix() == 10 => {
                number.as_str()
            }
            DeValue::Boolean(true) if kind == Kind::Flag => "true",
            DeValue::Boolean(false) if kind == Kind::Flag => "false",
            _ => return Err(self.type_error(kind.allowed())),
        };
        kind.parse(text).map_err(|error| {
            let what = match kind.is_decimal() {
                true => format!("`{}`: \"{text}\": {error}", self.path),
                false => format!("`{}`: {text} is out of range", self.path),
            };
            self.error(what, kind.allowed())
        })
    }

    /// An integer from `min` to `max`.
    pub(crate) fn integer(&self, min: u32, max: u32) -> Result<u32> {
        let allowed = format!("a whole number from {min} to {max}");
        let text = match self.value.get_ref() {
            DeValue::String(text) => text.as_ref(),
            DeValue::Integer(number) if number.radix() == 10 => number.as_str(),
            _ => return Err(self.type_error(&allowed)),
        };
        match text.parse::<u32>() {
            Ok(number) if (min..=max).contains(&number) => Ok(number),
            _ => Err(self.error(format!("`{}`: {text} is out of range", self.path), allowed)),
        }
    }

    pub(crate) fn list(&self, allowed: &str) -> Result<Vec<Item<'r, 'd>>> {
        match self.value.get_ref() {
            DeValue::Array(list) => {
                Ok(list.iter().map(|value| Item { value, ..self.clone() }).collect())
            }
            _ => Err(self.type_error(allowed)),
        }
    }

    pub(crate) fn section(&self) -> Result<Section<'r, 'd>> {
        let DeValue::Table(table) = self.value.get_ref() else {
            return Err(self.type_error("a table"));
        };
        Ok(Section::new(self.document, self.path.clone(), self.value.span().start, Some(table)))
    }

    /// A name of at most `N` bytes, without spaces or invisible characters.
    pub(crate) fn name<const N: usize>(&self) -> Result<Text<N>> {
        let allowed = format!("1 to {N} bytes without spaces or invisible characters");
        let text = self.text(&allowed)?;
        match Text::new(text) {
            Ok(name) if is_name(text) => Ok(name),
            _ => Err(self.error(format!("`{}`: {text:?} is not a name", self.path), allowed)),
        }
    }

    pub(crate) fn word<W: Word>(&self) -> Result<W> {
        let text = self.text(&W::listed())?;
        let unknown = || {
            let near = did_you_mean(text, W::all().iter().map(|word| word.text()));
            self.error(format!("`{}`: {text:?} is unknown{near}", self.path), W::listed())
        };
        W::find(text).ok_or_else(unknown)
    }

    /// A set of words.
    pub(crate) fn words<W: Word>(&self) -> Result<u16> {
        let items = self.list(&format!("a list of {}", W::listed()))?;
        items.iter().try_fold(0, |set, item| Ok(set | item.word::<W>()?.mask()))
    }

    /// A set of names, each with a bit.
    pub(crate) fn bits(&self, names: &[(&str, u32)]) -> Result<u32> {
        let listed = names.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
        let mut set = 0;
        for item in self.list(&format!("a list of {listed}"))? {
            let text = item.text(&listed)?;
            match names.iter().find(|(name, _)| *name == text) {
                Some((_, bit)) => set |= bit,
                None => {
                    let near = did_you_mean(text, names.iter().map(|(name, _)| *name));
                    let what = format!("`{}`: {text:?} is unknown{near}", self.path);
                    return Err(item.error(what, listed));
                }
            }
        }
        Ok(set)
    }
}
