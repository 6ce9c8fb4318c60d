//! Import and export of Binance's exchangeInfo, and its conversion to `[[instrument]]` tables of the
//! configuration.
//!
//! Numbers are parsed from their text, exactly or not at all. A filter that this version does not know is
//! kept. An invalid symbol is rejected with its position, and the other symbols are still imported.

mod adjustable;
mod json;
pub mod shape;
mod table;
mod write;

#[cfg(test)]
mod tests;
pub use adjustable::Adjustable;
pub use table::{quoted, to_toml};
pub use write::{
    DisplayOptions, STATUS_WORDS, exchange_filters, filters, status_word, symbol, to_json,
};

use json::{JsonError, Node, Object, line_and_column};
use protocol::instrument::{OTHER_FILTERS_LENGTH_MAX, Symbol};
use protocol::text::is_name;
use protocol::{Bytes, Filters, InstrumentDefinition, InstrumentStatus, OrderKind, StpMode, Text};
use shape::{CAPABILITIES, FILTERS, FilterShape, NOT_OFFERED, PRECISION_MAX, PRECISIONS, Word};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The largest exchangeInfo that is read, compressed or not (a real one has about 20 MB).
pub const EXCHANGE_INFO_BYTES_MAX: u64 = 256 << 20;

/// The maximum number of symbols in one file.
pub const SYMBOLS_MAX: usize = 65_536;

/// The reason why a file, or one symbol of it, is rejected: `FILE:LINE:COLUMN: SYMBOL: what; allowed: …`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportError {
    pub file: String,
    /// Line and column, from 1.
    pub position: Option<(usize, usize)>,
    /// Empty if the error is about the whole file.
    pub symbol: String,
    pub what: String,
    pub allowed: String,
}

impl fmt::Display for ImportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.file)?;
        if let Some((line, column)) = self.position {
            write!(f, ":{line}:{column}")?;
        }
        if !self.symbol.is_empty() {
            write!(f, ": {}", self.symbol)?;
        }
        write!(f, ": {}", self.what)?;
        match self.allowed.is_empty() {
            true => Ok(()),
            false => write!(f, "; allowed: {}", self.allowed),
        }
    }
}

impl std::error::Error for ImportError {}

/// The result of an import. It prints as a report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportReport {
    pub file: String,
    /// In the order of the file.
    pub instruments: Vec<InstrumentDefinition>,
    pub rejected: Vec<ImportError>,
    /// Filters that are kept and shown but not enforced, with the number of symbols.
    pub not_enforced: BTreeMap<String, usize>,
    /// Fields and values that this version does not store, with the number of symbols.
    pub not_kept: BTreeMap<String, usize>,
}

impl ImportReport {
    /// Whether every symbol was imported.
    pub fn is_complete(&self) -> bool {
        self.rejected.is_empty()
    }

    fn counted(counts: &BTreeMap<String, usize>) -> String {
        Vec::from_iter(counts.iter().map(|(name, symbols)| format!("{name} {symbols}"))).join(", ")
    }
}

impl fmt::Display for ImportReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for rejected in &self.rejected {
            writeln!(f, "{rejected}")?;
        }
        let (imported, rejected) = (self.instruments.len(), self.rejected.len());
        writeln!(f, "{imported} instruments imported, {rejected} refused")?;
        if !self.not_enforced.is_empty() {
            let counted = ImportReport::counted(&self.not_enforced);
            writeln!(f, "not enforced: {counted} (kept, and shown in exchangeInfo)")?;
        }
        if !self.not_kept.is_empty() {
            writeln!(f, "not kept: {}", ImportReport::counted(&self.not_kept))?;
        }
        Ok(())
    }
}

/// Imports a response of `GET /api/v3/exchangeInfo`; `file` is its name in messages.
pub fn import_bytes(file: &str, bytes: &[u8]) -> Result<ImportReport, ImportError> {
    let text = match str::from_utf8(bytes) {
        Ok(text) => text.strip_prefix('\u{feff}').unwrap_or(text),
        Err(error) => {
            let good = bytes.get(..error.valid_up_to()).unwrap_or_default();
            let position = line_and_column(&String::from_utf8_lossy(good), good.len());
            let wrong =
                JsonError { at: good.len(), what: "not UTF-8".into(), allowed: "JSON".into() };
            return Err(rejection(file, position, wrong));
        }
    };
    import_text(file, text)
}

fn rejection(file: &str, position: (usize, usize), wrong: JsonError) -> ImportError {
    let JsonError { what, allowed, .. } = wrong;
    let file = file.to_string();
    ImportError { file, position: Some(position), symbol: String::new(), what, allowed }
}

fn import_text(file: &str, text: &str) -> Result<ImportReport, ImportError> {
    let mut lines = Lines::new(text);
    let symbols =
        symbols_of(text).map_err(|wrong| rejection(file, lines.position(wrong.at), wrong))?;
    let mut imported = ImportReport {
        file: file.to_string(),
        instruments: Vec::with_capacity(symbols.len()),
        rejected: Vec::new(),
        not_enforced: BTreeMap::new(),
        not_kept: BTreeMap::new(),
    };
    let mut seen: BTreeSet<Symbol> = BTreeSet::new();
    for (index, node) in symbols.into_iter().enumerate() {
        let mut read = SymbolReader::new(index);
        match read.symbol(node, &mut seen) {
            Ok(definition) => {
                imported.instruments.push(definition);
                count(&mut imported.not_enforced, read.not_enforced);
                count(&mut imported.not_kept, read.not_kept);
            }
            Err(wrong) => {
                let error = rejection(file, lines.position(wrong.at), wrong);
                imported.rejected.push(ImportError { symbol: read.name, ..error });
            }
        }
    }
    Ok(imported)
}

/// Adds one symbol to the count of each name.
fn count(counts: &mut BTreeMap<String, usize>, names: BTreeSet<String>) {
    for name in names {
        *counts.entry(name).or_default() += 1;
    }
}

/// Converts mostly ascending offsets to lines and columns, so that a file with a million lines is scanned
/// once.
struct Lines<'a> {
    text: &'a str,
    line: usize,
    line_start: usize,
}

impl<'a> Lines<'a> {
    fn new(text: &'a str) -> Lines<'a> {
        Lines { text, line: 1, line_start: 0 }
    }

    fn position(&mut self, at: usize) -> (usize, usize) {
        if at < self.line_start {
            (self.line, self.line_start) = (1, 0);
        }
        let rest = self.text.get(self.line_start..at.min(self.text.len())).unwrap_or_default();
        let (lines, column) = line_and_column(rest, rest.len());
        self.line_start += rest.rfind('\n').map_or(0, |at| at + 1);
        self.line += lines - 1;
        (self.line, column)
    }
}

fn symbols_of(text: &str) -> Result<Vec<Node<'_>>, JsonError> {
    let response = Node::root(text)?.object()?;
    let Some(symbols) = response.get("symbols") else {
        let allowed = "a response of GET /api/v3/exchangeInfo, with \"symbols\": [...]";
        return Err(response.node.error("`symbols` is missing", allowed));
    };
    let list = symbols.list()?;
    match list.len() {
        0 => Err(symbols.error("no symbol in it", "1 to 65536 symbols")),
        1..=SYMBOLS_MAX => Ok(list),
        more => Err(symbols.error(format!("{more} symbols"), "1 to 65536 symbols")),
    }
}

/// Parses one symbol.
struct SymbolReader {
    /// The name for messages. It is the symbol's number until its name is parsed.
    name: String,
    not_enforced: BTreeSet<String>,
    not_kept: BTreeSet<String>,
}

/// Fields of a symbol that are read individually, not through a table.
const READ_INDIVIDUALLY: &[&str] = &[
    "symbol",
    "status",
    "baseAsset",
    "quoteAsset",
    "quotePrecision",
    "orderTypes",
    "filters",
    "permissions",
    "permissionSets",
    "defaultSelfTradePreventionMode",
    "allowedSelfTradePreventionModes",
];

impl SymbolReader {
    fn new(index: usize) -> SymbolReader {
        let name = format!("symbol {}", index + 1);
        SymbolReader { name, not_enforced: BTreeSet::new(), not_kept: BTreeSet::new() }
    }

    fn symbol(
        &mut self,
        node: Node<'_>,
        seen: &mut BTreeSet<Symbol>,
    ) -> Result<InstrumentDefinition, JsonError> {
        let object = node.object()?;
        let at = object.required("symbol")?;
        let symbol: Symbol = name("symbol", at)?;
        self.name = symbol.to_string();
        let base = name("baseAsset", object.required("baseAsset")?)?;
        let quote_at = object.required("quoteAsset")?;
        let quote = name("quoteAsset", quote_at)?;
        if base == quote {
            let what = format!("quoteAsset: {quote} is the base asset too");
            return Err(quote_at.error(what, "two different assets"));
        }
        let mut definition = InstrumentDefinition::open(symbol, base, quote);
        definition.status = status(object.required("status")?)?;
        self.precisions(&object, &mut definition)?;
        self.capabilities(&object, &mut definition)?;
        definition.order_kinds = self.order_kinds(&object)?;
        definition.permissions = self.permissions(&object)?;
        self.self_trade_prevention(&object, &mut definition)?;
        self.filters(object.required("filters")?, &mut definition)?;
        for (field, node) in &object.members {
            let is_absent = NOT_OFFERED.contains(&field.as_str()) && node.text == "false";
            let known = is_absent
                || READ_INDIVIDUALLY.contains(&field.as_str())
                || CAPABILITIES.iter().any(|it| it.json == field)
                || PRECISIONS.iter().any(|it| it.json == field);
            if !known {
                self.not_kept.insert(format!("field {field}"));
            }
        }
        if !seen.insert(symbol) {
            return Err(at.error(format!("symbol: {symbol} appears twice"), "each symbol once"));
        }
        Ok(definition)
    }

    fn precisions(
        &mut self,
        object: &Object<'_>,
        definition: &mut InstrumentDefinition,
    ) -> Result<(), JsonError> {
        for precision in PRECISIONS {
            let node = match (object.get(precision.json), precision.json) {
                (None, "quoteAssetPrecision") => object.required("quotePrecision")?,
                (None, json) => object.required(json)?,
                (Some(node), _) => node,
            };
            match node.text.parse::<u8>() {
                Ok(digits) if digits <= PRECISION_MAX => (precision.set)(definition, digits),
                _ => {
                    let what = format!("{}: {} digits", precision.json, node.excerpt());
                    return Err(node.error(what, "a whole number from 0 to 8"));
                }
            }
        }
        Ok(())
    }

    fn capabilities(
        &mut self,
        object: &Object<'_>,
        definition: &mut InstrumentDefinition,
    ) -> Result<(), JsonError> {
        definition.flags = 0;
        for capability in CAPABILITIES {
            let allowed = match (object.get(capability.json), capability.when_absent) {
                (None, Some(allowed)) => allowed,
                (None, None) => object.required(capability.json)?.flag()?,
                (Some(node), _) => node.flag().map_err(|wrong| prefix(wrong, capability.json))?,
            };
            definition.flags |= if allowed { capability.bit } else { 0 };
        }
        Ok(())
    }

    /// Parses a set of names. Unknown names are skipped and listed in the report.
    fn set<W: Word>(&mut self, field: &str, what: &str, node: Node<'_>) -> Result<u16, JsonError> {
        let mut set = 0;
        for item in node.list().map_err(|wrong| prefix(wrong, field))? {
            let text = item.string().map_err(|wrong| prefix(wrong, field))?;
            match W::find(&text) {
                Some(word) => set |= word.mask(),
                None => {
                    self.not_kept.insert(format!("{what} {}", truncate(&text)));
                }
            }
        }
        Ok(set)
    }

    fn order_kinds(&mut self, object: &Object<'_>) -> Result<u16, JsonError> {
        self.set::<OrderKind>("orderTypes", "order type", object.required("orderTypes")?)
    }

    /// Returns the union of all permission sets. They are shown, not enforced.
    fn permissions(&mut self, object: &Object<'_>) -> Result<u32, JsonError> {
        let mut lists = Vec::new();
        if let Some(node) = object.get("permissionSets") {
            let sets = node.list().map_err(|wrong| prefix(wrong, "permissionSets"))?;
            if sets.len() > 1 {
                self.not_kept.insert("grouping of permissionSets".to_string());
            }
            lists.extend(sets.into_iter().map(|set| ("permissionSets", set)));
        }
        match object.get("permissions") {
            Some(node) => lists.push(("permissions", node)),
            None if lists.is_empty() => {
                lists.push(("permissions", object.required("permissions")?))
            }
            None => {}
        }
        let mut set = 0;
        for (field, list) in lists {
            for item in list.list().map_err(|wrong| prefix(wrong, field))? {
                let text = item.string().map_err(|wrong| prefix(wrong, field))?;
                match shape::permission_bit(&text) {
                    Some(bit) => set |= bit,
                    None => {
                        self.not_kept.insert(format!("permission {}", truncate(&text)));
                    }
                }
            }
        }
        Ok(set)
    }

    /// If an old file lacks these fields, every mode that this version supports is allowed, and the default
    /// is NONE, as it was then.
    fn self_trade_prevention(
        &mut self,
        object: &Object<'_>,
        definition: &mut InstrumentDefinition,
    ) -> Result<(), JsonError> {
        const ALLOWED: &str = "allowedSelfTradePreventionModes";
        const DEFAULT: &str = "defaultSelfTradePreventionMode";
        if let Some(node) = object.get(ALLOWED) {
            definition.allowed_stp_modes =
                self.set::<StpMode>(ALLOWED, "self-trade prevention mode", node)?;
        }
        if let Some(node) = object.get(DEFAULT) {
            definition.default_stp_mode = word::<StpMode>(DEFAULT, node)?;
            // Binance's own lists leave out NONE while it is the default.
            definition.allowed_stp_modes |= definition.default_stp_mode.bit();
        } else {
            definition.allowed_stp_modes |= StpMode::None.bit();
        }
        Ok(())
    }

    fn filters(
        &mut self,
        list: Node<'_>,
        definition: &mut InstrumentDefinition,
    ) -> Result<(), JsonError> {
        let mut names: BTreeSet<String> = BTreeSet::new();
        let mut others: Vec<String> = Vec::new();
        for node in list.list().map_err(|wrong| prefix(wrong, "filters"))? {
            let object = node.object().map_err(|wrong| prefix(wrong, "filters"))?;
            let type_at =
                object.required("filterType").map_err(|wrong| prefix(wrong, "filters"))?;
            let name = type_at.string().map_err(|wrong| prefix(wrong, "filterType"))?;
            match FILTERS.iter().find(|shape| shape.name() == name) {
                Some(shape) => self.filter(shape, &object, &mut definition.filters)?,
                None => {
                    let text = node.compact();
                    // A kept filter must be parsable again when it is shown.
                    if serde_json::from_str::<serde_json::Value>(&text).is_err() {
                        let what = format!("filters: {} is no text", type_at.excerpt());
                        return Err(type_at.error(what, "JSON whose strings are Unicode"));
                    }
                    self.not_enforced.insert(truncate(&name));
                    others.push(text);
                }
            }
            if !names.insert(name) {
                let what = format!("filterType: {} appears twice", type_at.excerpt());
                return Err(type_at.error(what, "each filter once"));
            }
        }
        let others = others.join(",");
        definition.other_filters = Bytes::new(others.as_bytes()).map_err(|_| {
            let what = format!(
                "filters: {} bytes of filters that this version does not know",
                others.len()
            );
            list.error(what, format!("at most {OTHER_FILTERS_LENGTH_MAX} bytes of them"))
        })?;
        Ok(())
    }

    fn filter(
        &mut self,
        shape: &FilterShape,
        object: &Object<'_>,
        filters: &mut Filters,
    ) -> Result<(), JsonError> {
        let name = shape.name();
        for field in shape.fields {
            let in_filter = |wrong| prefix(wrong, &format!("{name}.{}", field.json));
            let node = object.required(field.json).map_err(|wrong| prefix(wrong, name))?;
            (field.set)(filters, node.number(field.kind).map_err(in_filter)?);
        }
        for (field, _) in &object.members {
            if field != "filterType" && !shape.fields.iter().any(|it| it.json == field) {
                self.not_kept.insert(format!("field {name}.{field}"));
            }
        }
        filters.present |= shape.bit;
        Ok(())
    }
}

/// Prefixes an error with the name of its field.
fn prefix(mut wrong: JsonError, field: &str) -> JsonError {
    wrong.what = format!("{field}: {}", wrong.what);
    wrong
}

/// Truncates a word of the file for the report.
fn truncate(text: &str) -> String {
    const LENGTH_MAX: usize = 40;
    text.chars().filter(|it| !it.is_control()).take(LENGTH_MAX).collect()
}

fn name<const N: usize>(field: &str, node: Node<'_>) -> Result<Text<N>, JsonError> {
    let text = node.string().map_err(|wrong| prefix(wrong, field))?;
    match Text::new(&text) {
        Ok(name) if is_name(&text) => Ok(name),
        _ => {
            let what = format!("{field}: {} is not a name", node.excerpt());
            Err(node.error(what, format!("1 to {N} bytes without spaces and invisible characters")))
        }
    }
}

fn status(node: Node<'_>) -> Result<InstrumentStatus, JsonError> {
    let text = node.string().map_err(|wrong| prefix(wrong, "status"))?;
    // Binance's auction was an opening auction.
    let auction = InstrumentStatus::OpeningAuction;
    let mut known = InstrumentStatus::ALL.iter().copied().filter(|it| !it.is_auction());
    let found = known.find(|it| status_word(*it) == text);
    let found = found.or((status_word(auction) == text).then_some(auction));
    let unknown = || format!("status: {} is unknown", node.excerpt());
    found.ok_or_else(|| node.error(unknown(), STATUS_WORDS.join(", ")))
}

fn word<W: Word>(field: &str, node: Node<'_>) -> Result<W, JsonError> {
    let text = node.string().map_err(|wrong| prefix(wrong, field))?;
    let unknown = || node.error(format!("{field}: {} is unknown", node.excerpt()), W::listed());
    W::find(&text).ok_or_else(unknown)
}
