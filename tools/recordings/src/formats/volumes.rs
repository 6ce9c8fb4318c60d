//! Finds the volume in the base asset. Names such as `volume`, `amount` and `Volume USD` do not say which column has
//! it. The rows show it: the value is that volume times the price.

use super::columns::Columns;
use super::layout::{Column, Layout, Publisher};
use super::number::{ONE, quantity};
use super::sample::{Sample, is_usual};
use super::vocabulary::{is_capitalization, means, plain};

/// Parts of the names of columns with the traded value.
const VALUE_WORDS: [&str; 7] = ["quote", "turnover", "amount", "notional", "value", "usd", "eur"];
/// A volume whose name has other words may name the base asset, as `Volume BTC` does.
const NEUTRAL_WORDS: [&str; 10] =
    ["volumes", "volume", "vol", "total", "traded", "24h", "quote", "usdt", "usd", "eur"];
/// The quote currencies that the name of a volume may end or begin with.
const CURRENCIES: [&str; 4] = ["USDT", "USDC", "USD", "EUR"];

pub(super) fn check(reading: &mut Columns, sample: &Sample) {
    let role = match reading.layout {
        Layout::Candles => Column::Volume,
        Layout::Trades => Column::Quantity,
        _ => return,
    };
    if role == Column::Volume && reading.statement.is_none() {
        find_pair(reading, sample);
    }
    let is_known = reading.publisher != Publisher::Unknown || reading.has(Column::QuoteVolume);
    let Some(volume) = reading.position(role).filter(|_| reading.has_header && !is_known) else {
        return;
    };
    let others = reading.unexplained();
    if others.iter().any(|&value| is_value_of(reading, sample, volume, value)) {
        return;
    }
    let name = reading.reference(volume);
    let base = others.iter().copied().find(|&base| is_value_of(reading, sample, base, volume));
    if let Some(base) = base {
        let other = reading.reference(base);
        if reading.statement.is_some() {
            reading.warnings.push(format!(
                "`{name}` is played as the {role}, but is `{other}` times the price"
            ));
        } else {
            reading.set(role, Some(base));
            reading.notes.push(format!(
                "`{name}` is `{other}` times the price, so `{other}` is played as the {role}"
            ));
        }
    } else if is_beside_capitalization(reading, volume) {
        reading.has_capitalization = true;
    } else if let Some(currency) = named_currency(reading, volume) {
        reading.volume_currency = Some(currency);
    } else if let Some(doubt) = doubt(reading, sample, volume) {
        reading.notes.push(format!("`{name}` is played as units of the base asset, but {doubt}"));
    }
}

/// The sites that list the capitalizations of coins add up the volumes of all their pairs, in the currency of the prices.
fn is_beside_capitalization(reading: &Columns, volume: usize) -> bool {
    let name = plain(reading.names.get(volume).map_or("", String::as_str));
    let other_words = NEUTRAL_WORDS.iter().fold(name, |rest, word| rest.replace(word, ""));
    other_words.is_empty()
        && reading.unexplained().iter().any(|position| is_capitalization(&reading.names[*position]))
}

/// A `--table` that has such a column as the volume says that it counts units.
fn named_currency(reading: &Columns, volume: usize) -> Option<&'static str> {
    if reading.layout != Layout::Candles || reading.statement.is_some() {
        return None;
    }
    let rest = plain(reading.names.get(volume)?).replace("volume", "");
    CURRENCIES.into_iter().find(|currency| rest.eq_ignore_ascii_case(currency))
}

/// Whether a symbol, or the name of a file, has this currency as its base asset, as `USDTTRY` has.
pub(super) fn has_base(name: &str, currency: &str) -> bool {
    name.get(..currency.len()).is_some_and(|start| start.eq_ignore_ascii_case(currency))
}

fn doubt(reading: &Columns, sample: &Sample, volume: usize) -> Option<String> {
    let has_word = |position: usize, words: &[&str]| {
        let name = plain(reading.names.get(position).map_or("", String::as_str));
        words.iter().any(|word| name.contains(word))
    };
    if has_word(volume, &["quote", "usd", "eur"]) {
        return Some("its name suggests the quote asset".to_owned());
    }
    let is_value = |position: &usize| {
        has_word(*position, &VALUE_WORDS)
            && !has_word(*position, &["buy", "sell", "fee", "price"])
            && is_usual(sample.cells(*position).map(|cell| positive(cell).is_some()))
    };
    let value = reading.reference(reading.unexplained().into_iter().find(is_value)?);
    Some(format!("`{value}` is not that times the price: it may count lots or contracts"))
}

/// Whether one column is another times a price within the row's range, give or take 1 %.
fn is_value_of(reading: &Columns, sample: &Sample, base: usize, value: usize) -> bool {
    let price = |column| reading.position(column).or(reading.position(Column::Price));
    let [Some(low), Some(high)] = [Column::Low, Column::High].map(price) else { return false };
    let rows = sample.rows([base, value, low, high]).map(|cells| cells.map(positive));
    is_usual(rows.filter_map(|[base, value, low, high]| {
        let least = base?.saturating_mul(low?) / ONE;
        let most = base?.saturating_mul(high?) / ONE;
        Some((least - least / 100..=most + most / 100).contains(&value?))
    }))
}

fn positive(cell: &[u8]) -> Option<u128> {
    quantity(cell, None).ok().filter(|number| *number > 0)
}

/// Sets both volumes of candles, if most rows confirm them. Some files swap the two in a part of their rows.
fn find_pair(reading: &mut Columns, sample: &Sample) {
    let found = reading.position(Column::Volume);
    let is_volume = |position: &usize| {
        let name = plain(&reading.names[*position]);
        name.contains("volume") && !name.contains("buy") && !name.contains("sell")
    };
    let volumes = Vec::from_iter(found.into_iter().chain(reading.unexplained()).filter(is_volume));
    let (&[one, other, ..], Some(close)) = (volumes.as_slice(), reading.position(Column::Close))
    else {
        return;
    };
    if means(&reading.names[one], Column::Volume) {
        return;
    }
    let rows = Vec::from_iter(sample.rows([one, other, close]).filter_map(|cells| {
        let [one, other, close] = cells.map(positive);
        Some([one?, other?, close?])
    }));
    let as_named = rows.iter().filter(|&&[one, other, close]| is_worth(one, close, other)).count();
    let swapped = rows.iter().filter(|&&[one, other, close]| is_swapped(one, close, other)).count();
    if as_named + swapped > rows.len() / 2 {
        let [base, quote] =
            if found.is_none() && swapped > as_named { [other, one] } else { [one, other] };
        reading.set(Column::Volume, Some(base));
        reading.set(Column::QuoteVolume, Some(quote));
    }
}

pub(super) fn is_swapped(base: u128, price: u128, quote: u128) -> bool {
    !is_worth(base, price, quote) && is_worth(quote, price, base)
}

/// The close of a volatile candle can be far from its mean price.
fn is_worth(base: u128, price: u128, quote: u128) -> bool {
    let value = base.saturating_mul(price) / ONE;
    quote > 0 && value.abs_diff(quote) <= value.min(quote) / 2
}
