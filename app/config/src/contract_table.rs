//! `[[contract]]`: a perpetual futures contract as the file states it, and the defaults of its terms.

use gateway_core::exchange_info::quoted;
use gateway_core::exchange_info::shape::{FILTERS, Kind, decimal_text};
use protocol::futures::{
    BRACKETS_MAX, Bracket, CONTRACT_PRICE_MAX, ContractDefinition, FUNDING_INTERVAL_S_MAX,
    LEVERAGE_MAX, is_funding_rate,
};
use protocol::instrument::{AssetName, PercentPrice, Symbol, filter};
use protocol::{Amount, InstrumentDefinition, Price, SCALE, Text};

use super::filters::filters;
use super::generated;
use super::instrument_table::Instrument;
use super::reader::{Item, Result, Section};
use super::rules;
use crate::history;

/// The suffixes of the default names of a contract and of its wallet.
pub(super) const SYMBOL_SUFFIX: &str = ".P";
pub const WALLET_SUFFIX: &str = ".F";

/// The filters that apply to orders on a contract.
pub(super) const CONTRACT_FILTERS: u32 = filter::PRICE
    | filter::PERCENT_PRICE
    | filter::LOT_SIZE
    | filter::MARKET_LOT_SIZE
    | filter::MIN_NOTIONAL
    | filter::MAX_NUM_ORDERS;

const HOUR_S: u32 = 3_600;

/// Cap in the margin asset, highest leverage, and maintenance rate in units of 10^-8.
const DEFAULT_BRACKETS: [(u32, u16, u32); 10] = [
    (50_000, 125, 400_000),
    (250_000, 100, 500_000),
    (3_000_000, 50, 1_000_000),
    (15_000_000, 20, 2_500_000),
    (30_000_000, 10, 5_000_000),
    (80_000_000, 5, 10_000_000),
    (100_000_000, 4, 12_500_000),
    (200_000_000, 3, 15_000_000),
    (300_000_000, 2, 25_000_000),
    (500_000_000, 1, 50_000_000),
];

pub(super) fn default_terms(name: Symbol, margin_asset: AssetName) -> ContractDefinition {
    let mut brackets = [Bracket::default(); BRACKETS_MAX];
    for (bracket, (cap, leverage, rate)) in brackets.iter_mut().zip(DEFAULT_BRACKETS) {
        *bracket = Bracket { cap: Amount(i128::from(cap) * i128::from(SCALE)), rate, leverage };
    }
    ContractDefinition {
        name,
        margin_asset,
        index_symbol: Symbol::EMPTY,
        brackets,
        funding_interval_s: 8 * HOUR_S,
        funding_rate: 10_000,
        liquidation_fee: 1_250_000,
        take_bound: 5_000_000,
    }
}

/// Limits order prices to 5 % beyond the mark, unless the definition has a limit of its own.
pub(super) fn add_default_price_band(definition: &mut InstrumentDefinition) {
    let filters = &mut definition.filters;
    if !filters.has(filter::PERCENT_PRICE) {
        filters.present |= filter::PERCENT_PRICE;
        filters.percent_price = PercentPrice {
            multiplier_up: 105_000_000,
            multiplier_down: 95_000_000,
            average_minutes: 0,
        };
    }
}

pub(super) fn read(mut section: Section<'_, '_>) -> Result<Instrument> {
    let source = section.source();
    let symbol: Symbol = section.need("symbol", "\"BTCUSDT.P\"")?.name()?;
    section.path = format!("contract.{symbol}");
    let base: AssetName = section.need("base", "\"BTC\"")?.noted(Item::name)?;
    let quote: AssetName = section.need("quote", "\"USDT\"")?.noted(Item::name)?;
    let wallet = name(&mut section, "wallet", &format!("{quote}{WALLET_SUFFIX}"))?;
    if base == quote || wallet == base || wallet == quote {
        let what = format!("{symbol} has base {base}, quote {quote} and wallet {wallet}");
        return Err(section.error(what, "three different assets"));
    }
    let api_symbol = symbol.as_str().strip_suffix(SYMBOL_SUFFIX).unwrap_or(symbol.as_str());
    let mut terms = default_terms(name(&mut section, "api_symbol", api_symbol)?, quote);
    read_terms(&mut section, &mut terms)?;
    let mut definition = InstrumentDefinition::of_contract(symbol, base, wallet);
    definition.reference_price = section.need("reference_price", "\"60000\"")?.noted(first_mark)?;
    let status = section.take("status");
    if let Some(item) = &status {
        definition.status = item.noted(rules::status)?;
        if definition.status.is_auction() {
            return Err(item.error("a contract has no auctions", "TRADING, HALT or BREAK"));
        }
    }
    read_filters(&mut section, &mut definition)?;
    if let Some(item) = section.take("price_precision") {
        definition.quote_precision = item.noted(|it| it.integer(0, 7))? as u8;
    }
    let history_seed = history::seed(&mut section, &definition)?;
    let prices = generated::read(&mut section, &definition, None)?;
    section.finish()?;
    Ok(Instrument {
        contract: Some(terms),
        status_given: status.is_some(),
        history_seed,
        prices,
        ..Instrument::new(definition, source)
    })
}

fn name<const N: usize>(
    section: &mut Section<'_, '_>,
    key: &str,
    default: &str,
) -> Result<Text<N>> {
    match Text::new(default) {
        Ok(name) => section.value(key, name, &quoted(default), Item::name),
        Err(_) => section.need(key, "\"a name\"")?.noted(Item::name),
    }
}

fn first_mark(item: &Item<'_, '_>) -> Result<Price> {
    let price = u64::try_from(item.number(Kind::Decimal)?).map(Price).ok();
    price.filter(|it| !it.is_zero() && *it <= CONTRACT_PRICE_MAX).ok_or_else(|| {
        let what = format!("`{}` is the first mark price, and is out of range", item.path);
        item.error(what, "a price above 0 and at most 1000000000")
    })
}

fn read_terms(section: &mut Section<'_, '_>, terms: &mut ContractDefinition) -> Result<()> {
    terms.index_symbol = section.optional("index", Item::name)?.unwrap_or(terms.index_symbol);
    let shown = |rate: u32| quoted(&decimal_text(rate.into()));
    let (key, rate) = ("funding_rate", terms.funding_rate);
    terms.funding_rate = section.value(key, rate, &shown(rate as u32), funding_rate)?;
    let (key, hours) = ("funding_interval_hours", terms.funding_interval_s / HOUR_S);
    let read_hours = |item: &Item<'_, '_>| item.integer(1, FUNDING_INTERVAL_S_MAX / HOUR_S);
    terms.funding_interval_s =
        HOUR_S * section.value(key, hours, &hours.to_string(), read_hours)?;
    for (key, rate) in [
        ("liquidation_fee", &mut terms.liquidation_fee),
        ("market_take_bound", &mut terms.take_bound),
    ] {
        *rate = section.value(key, *rate, &shown(*rate), fraction)?;
    }
    let Some(item) = section.take("brackets") else { return Ok(()) };
    terms.brackets = brackets(&item)?;
    terms.fault().map_or(Ok(()), |fault| Err(item.error(format!("`{}`: {fault}", item.path), "")))
}

fn funding_rate(item: &Item<'_, '_>) -> Result<i64> {
    const ALLOWED: &str = "a decimal from -1 to 1; 0.0001 is a hundredth of a percent";
    let text = item.scalar(ALLOWED)?;
    let (sign, digits) = text.strip_prefix('-').map_or((1, text.as_str()), |rest| (-1, rest));
    let rate = Price::parse(digits).ok().and_then(|it| i64::try_from(it.0).ok());
    let rate = rate.map(|size| sign * size).filter(|it| is_funding_rate(*it));
    rate.ok_or_else(|| item.error(format!("`{}`: {text:?} is no rate", item.path), ALLOWED))
}

fn fraction(item: &Item<'_, '_>) -> Result<u32> {
    let units = u32::try_from(item.number(Kind::Decimal)?).ok();
    units.filter(|it| u64::from(*it) < SCALE).ok_or_else(|| {
        let what = format!("`{}`: a hundred percent or more", item.path);
        item.error(what, "a decimal below 1; 0.01 is one percent")
    })
}

fn brackets(item: &Item<'_, '_>) -> Result<[Bracket; BRACKETS_MAX]> {
    let allowed = format!("1 to {BRACKETS_MAX} tables of floor, cap, leverage, maintenance_rate");
    let rows = item.list(&allowed)?;
    if !(1..=BRACKETS_MAX).contains(&rows.len()) {
        return Err(item.error(format!("`{}` has {} brackets", item.path, rows.len()), allowed));
    }
    let (mut brackets, mut reached) = ([Bracket::default(); BRACKETS_MAX], 0);
    for ((row, bracket), number) in rows.iter().zip(&mut brackets).zip(1..) {
        let mut row = row.section()?;
        row.path = format!("{}.{number}", item.path);
        if let Some(floor) = row.take("floor") {
            check_floor(&floor, reached)?;
        }
        let cap = row.need("cap", "50000")?;
        let units = cap.noted(|it| it.number(Kind::Amount))?;
        if units <= reached {
            let what = format!("`{}` is not above the bracket's floor", cap.path);
            return Err(cap.error(what, format!("more than {}", decimal_text(reached))));
        }
        let leverage =
            row.need("leverage", "20")?.noted(|it| it.integer(1, LEVERAGE_MAX.into()))?;
        *bracket = Bracket {
            cap: i128::try_from(units).map_or(Amount::MAX, Amount),
            rate: row.need("maintenance_rate", "\"0.005\"")?.noted(fraction)?,
            leverage: leverage as u16,
        };
        reached = units;
        row.finish()?;
    }
    Ok(brackets)
}

/// Each bracket must begin at the cap of the one before it, and the first at 0.
fn check_floor(item: &Item<'_, '_>, reached: u128) -> Result<()> {
    let floor = item.noted(|it| it.number(Kind::Amount))?;
    if floor == reached {
        return Ok(());
    }
    let fault = if floor > reached { "have a gap" } else { "overlap" };
    let (low, high) = (decimal_text(floor.min(reached)), decimal_text(floor.max(reached)));
    let what = format!("`{}`: the brackets {fault} from {low} to {high}", item.path);
    Err(item.error(what, format!("floor = {}", decimal_text(reached))))
}

fn read_filters(section: &mut Section<'_, '_>, wanted: &mut InstrumentDefinition) -> Result<()> {
    filters(section, wanted)?;
    let has_others = !wanted.other_filters.as_bytes().is_empty();
    if wanted.filters.present & !CONTRACT_FILTERS != 0 || has_others {
        let allowed = FILTERS.iter().filter(|it| it.bit & CONTRACT_FILTERS != 0);
        let allowed: Vec<String> = allowed.map(|it| it.key()).collect();
        let what = format!("[{}] has a filter that only spot symbols have", section.path);
        return Err(section.error(what, allowed.join(", ")));
    }
    add_default_price_band(wanted);
    Ok(())
}
