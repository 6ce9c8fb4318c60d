//! An `[[instrument]]` table, which defines one spot symbol or several alike.

use std::collections::BTreeMap;

use engine::INSTRUMENTS_MAX;
use gateway_core::calendar::Schedule;
use protocol::InstrumentDefinition;
use protocol::command::TradingRules;
use protocol::futures::ContractDefinition;
use protocol::instrument::{AssetName, Symbol};
use protocol::short_sales::LendingTerms;

use super::filters::filters;
use super::generated::Prices;
use super::reader::{Item, Result, Section};
use super::source::Source;
use super::spot_options::{instrument_options, self_trade_prevention};
use super::{calendar, generated, history, rules, short_sales};

const NAME_LENGTH_MAX: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instrument {
    pub definition: InstrumentDefinition,
    /// Only for display, so the log does not have it.
    pub name: Option<String>,
    /// If false, the current status is kept. It is false if the file gives no status, or also gives a calendar.
    pub status_given: bool,
    /// `None` keeps the current rules.
    pub trading: Option<TradingRules>,
    /// `None` keeps the current calendar.
    pub calendar: Option<Schedule>,
    /// `None` keeps the current terms.
    pub lending: Option<LendingTerms>,
    /// A new instrument begins in the status that its calendar has at that time.
    pub begins_in_phase: bool,
    /// The seed of the synthetic history that the instrument gets when it is first defined.
    pub history_seed: Option<u32>,
    pub prices: Prices,
    /// `None` for a spot symbol. The quote asset of a contract's definition is its wallet.
    pub contract: Option<ContractDefinition>,
    pub source: Source,
}

impl Instrument {
    pub fn has_trading_days(&self) -> bool {
        self.calendar.as_ref().is_some_and(|schedule| schedule.has_trading_days)
    }

    /// Whether its symbol is that of one asset, and not of a pair.
    pub fn is_stock(&self) -> bool {
        self.definition.is_stock()
    }

    /// A spot symbol that has only its definition.
    pub fn new(definition: InstrumentDefinition, source: Source) -> Instrument {
        Instrument {
            definition,
            name: None,
            status_given: false,
            trading: None,
            calendar: None,
            lending: None,
            begins_in_phase: false,
            history_seed: None,
            prices: Prices::NotGiven,
            contract: None,
            source,
        }
    }
}

/// An instrument takes kilobytes, so too many must be rejected before they are read.
pub(crate) fn check_count<'r, 'd>(
    tables: &[Section<'r, 'd>],
    defaults: &Section<'r, 'd>,
) -> Result<()> {
    let mut count = 0;
    for table in tables {
        count += match table.with_defaults(defaults).take("symbols") {
            Some(list) => list.list("a list of symbols")?.len(),
            None => 1,
        };
        if count > INSTRUMENTS_MAX {
            let what = format!("this table brings the number of instruments to {count}");
            return Err(table.error(what, "at most 65,536 instruments, and as many assets"));
        }
    }
    Ok(())
}

/// Returns the table's instruments, each with the value that names it.
pub(crate) fn read<'r, 'd>(
    table: &Section<'r, 'd>,
    defaults: &Section<'r, 'd>,
) -> Result<Vec<(Item<'r, 'd>, Instrument)>> {
    let mut section = table.with_defaults(defaults);
    let Some(list) = section.take("symbols") else {
        let name = section.need("symbol", "\"BTCUSDT\"")?;
        section.path = format!("instrument.{}", name.name::<32>()?);
        let base = section.need("base", "\"BTC\"")?.noted(|item| item.name())?;
        let shown = section.take("name").as_ref().map(display_name).transpose()?;
        let read = Instrument { name: shown, ..instrument(section, name.name()?, base)? };
        return Ok(vec![(name, read)]);
    };
    if let Some(single) = section.take("symbol").or(section.take("base")) {
        let what =
            format!("`{}` beside `symbols`, each of which is its own base asset", single.path);
        return Err(single.error(what, "`symbols`, or `symbol` and `base`"));
    }
    let mut names = BTreeMap::from_iter(section.section("names")?.entries());
    let mut instruments = Vec::new();
    for name in list.list("a list of symbols")? {
        let symbol: Symbol = name.name()?;
        let mut section = table.with_defaults(defaults);
        section.take("symbols");
        section.take("names");
        section.path = format!("instrument.{symbol}");
        let shown = names.remove(symbol.as_str()).as_ref().map(display_name).transpose()?;
        let read = Instrument { name: shown, ..instrument(section, symbol, name.name()?)? };
        instruments.push((name, read));
    }
    if let Some((_, unused)) = names.pop_first() {
        let what = format!("`{}` is not among the `symbols` of its table", unused.path);
        return Err(unused.error(what, "names = { STK001 = \"Acme Foods\" } beside that symbol"));
    }
    Ok(instruments)
}

fn display_name(item: &Item<'_, '_>) -> Result<String> {
    let allowed = format!("a text of up to {NAME_LENGTH_MAX} characters on one line");
    let name = item.noted(|item| item.text(&allowed))?;
    if name.chars().count() > NAME_LENGTH_MAX || name.contains(char::is_control) {
        return Err(item.error(format!("`{}` is no name", item.path), allowed));
    }
    Ok(name.to_owned())
}

fn instrument(mut section: Section<'_, '_>, symbol: Symbol, base: AssetName) -> Result<Instrument> {
    let source = section.source();
    let quote_at = section.need("quote", "\"USDT\"")?;
    let quote = quote_at.noted(|item| item.name())?;
    if base == quote {
        let what = format!("{quote} is the base and the quote of {symbol}");
        return Err(quote_at.error(what, "two different assets"));
    }
    let mut definition = InstrumentDefinition::open(symbol, base, quote);
    let status = section.take("status");
    if let Some(item) = &status {
        definition.status = item.noted(rules::status)?;
    }
    instrument_options(&mut section, &mut definition)?;
    self_trade_prevention(&mut section, &mut definition)?;
    filters(&mut section, &mut definition)?;
    let trading =
        section.take("trading").map(|item| rules::trading(item.section()?)).transpose()?;
    let calendar =
        section.take("calendar").map(|item| calendar::read(&item, &definition)).transpose()?;
    let lending = short_sales::read_lending(&mut section, &definition)?;
    let history_seed = history::seed(&mut section, &definition)?;
    let prices = generated::read(&mut section, &definition, calendar.as_ref())?;
    section.finish()?;
    Ok(Instrument {
        // With a calendar, the calendar controls the status from then on.
        status_given: status.is_some() && calendar.is_none(),
        begins_in_phase: status.is_none(),
        trading,
        calendar,
        lending,
        history_seed,
        prices,
        ..Instrument::new(definition, source)
    })
}
