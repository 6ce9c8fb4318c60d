//! Defaults for the fields that exchangeInfo responses of earlier years lack.
//!
//! Binance has added fields over time. A missing field is appended to its object, with the value that applied
//! back then. Existing fields are never changed.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::value::RawValue;

type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// Fields of a symbol, with the value that applied before they existed. Features that later came to every
/// symbol are enabled. Order lists had no rules yet, and stay disabled.
const SYMBOL: &[(&str, Missing)] = &[
    ("baseCommissionPrecision", Missing::AsIn("baseAssetPrecision")),
    ("quoteCommissionPrecision", Missing::AsIn("quotePrecision")),
    ("icebergAllowed", Missing::Is("false")),
    ("ocoAllowed", Missing::Is("false")),
    ("quoteOrderQtyMarketAllowed", Missing::Is("true")),
    ("isSpotTradingAllowed", Missing::Is("true")),
    ("isMarginTradingAllowed", Missing::Is("false")),
];

/// Fields of filters, as [`SYMBOL`].
const FILTERS: &[(&str, &str, Missing)] = &[
    ("MIN_NOTIONAL", "applyToMarket", Missing::Is("false")),
    ("MIN_NOTIONAL", "avgPriceMins", Missing::Is("5")),
    ("PERCENT_PRICE", "avgPriceMins", Missing::Is("5")),
    ("MAX_NUM_ORDERS", "maxNumOrders", Missing::AsIn("limit")),
    ("MAX_NUM_ALGO_ORDERS", "maxNumAlgoOrders", Missing::AsIn("limit")),
];

#[derive(Debug, Clone, Copy)]
enum Missing {
    Is(&'static str),
    /// The value of another field, if that is there.
    AsIn(&'static str),
}

/// A response in today's format, and the positions where text was inserted.
#[derive(Debug)]
pub(super) struct CompletedResponse<'a> {
    pub(super) text: Cow<'a, str>,
    /// For each insertion, in order: its line, its column in the completed text, and its length in characters.
    added: Vec<(usize, usize, usize)>,
}

impl CompletedResponse<'_> {
    /// Maps a position in the completed text to the original text.
    pub(super) fn original_position(&self, (line, column): (usize, usize)) -> (usize, usize) {
        let first = self.added.partition_point(|added| added.0 < line);
        let before = self.added.iter().skip(first);
        let before = before.take_while(|added| (added.0, added.1) < (line, column));
        // A position inside an insertion maps to its beginning.
        let length = before.map(|&(_, begin, length)| length.min(column - begin));
        (line, column - length.sum::<usize>())
    }
}

/// Adds the missing fields. Text that is not such a response is left as it is, for the parser to report. A
/// futures response is rejected here, because it would pass for an early spot response.
pub(super) fn complete(text: &str) -> Result<CompletedResponse<'_>, String> {
    let mut additions = Vec::new();
    for symbol in symbols(text).unwrap_or_default() {
        let Ok(fields) = serde_json::from_str::<Fields<'_>>(symbol.get()) else { continue };
        if fields.contains_key("contractType") || fields.contains_key("contractSize") {
            return Err("a futures response: only spot instruments can be imported".to_owned());
        }
        for filter in list(fields.get("filters")).unwrap_or_default() {
            let Ok(fields) = serde_json::from_str::<Fields<'_>>(filter.get()) else { continue };
            let kind = fields.get("filterType").map_or("", |kind| kind.get().trim_matches('"'));
            let known = FILTERS.iter().filter(|(of, ..)| *of == kind);
            additions.extend(addition(text, filter, &fields, known.map(|it| (it.1, it.2))));
        }
        let mut known = SYMBOL.to_vec();
        if !fields.contains_key("permissionSets") {
            let is_margin =
                fields.get("isMarginTradingAllowed").is_some_and(|it| it.get() == "true");
            let permissions = if is_margin { "[\"SPOT\",\"MARGIN\"]" } else { "[\"SPOT\"]" };
            known.push(("permissions", Missing::Is(permissions)));
        }
        additions.extend(addition(text, symbol, &fields, known.into_iter()));
    }
    Ok(insert(text, &additions))
}

fn symbols(text: &str) -> Option<Vec<&RawValue>> {
    list(serde_json::from_str::<Fields<'_>>(text).ok()?.get("symbols"))
}

fn list<'a>(value: Option<&&'a RawValue>) -> Option<Vec<&'a RawValue>> {
    serde_json::from_str(value?.get()).ok()
}

/// The text to insert before the end of an object, and the offset of that end.
fn addition(
    text: &str,
    object: &RawValue,
    fields: &Fields<'_>,
    known: impl Iterator<Item = (&'static str, Missing)>,
) -> Option<(usize, String)> {
    let missing = known.filter(|(name, _)| !fields.contains_key(*name));
    let added: String = missing
        .filter_map(|(name, value)| {
            let value = match value {
                Missing::Is(value) => value,
                Missing::AsIn(other) => fields.get(other)?.get(),
            };
            Some(format!(",\"{name}\":{value}"))
        })
        .collect();
    // The object is a slice of the text, so their addresses give its offset.
    let begin = (object.get().as_ptr() as usize).checked_sub(text.as_ptr() as usize)?;
    let end = begin + object.get().len() - 1;
    (!added.is_empty() && !fields.is_empty()).then_some((end, added))
}

fn insert<'a>(text: &'a str, additions: &[(usize, String)]) -> CompletedResponse<'a> {
    if additions.is_empty() {
        return CompletedResponse { text: Cow::Borrowed(text), added: Vec::new() };
    }
    let (mut completed, mut added) = (String::with_capacity(text.len() * 2), Vec::new());
    let (mut from, mut line, mut column) = (0, 1, 1);
    for (at, addition) in additions {
        let between = text.get(from..*at).unwrap_or_default();
        match between.rsplit_once('\n') {
            Some((before, last)) => {
                line += 1 + before.matches('\n').count();
                column = 1 + last.chars().count();
            }
            None => column += between.chars().count(),
        }
        let length = addition.chars().count();
        added.push((line, column, length));
        column += length;
        completed.push_str(between);
        completed.push_str(addition);
        from = *at;
    }
    completed.push_str(text.get(from..).unwrap_or_default());
    CompletedResponse { text: Cow::Owned(completed), added }
}

#[cfg(test)]
mod tests {
    use super::super::import_response;
    use super::*;
    use gateway_core::exchange_info::to_json;

    /// A response as of February 2018, with two symbols.
    const EARLY: &str = r#"{"timezone":"UTC","symbols":[{"symbol":"ETHBTC","status":"TRADING",
"baseAsset":"ETH","baseAssetPrecision":8,"quoteAsset":"BTC","quotePrecision":6,"orderTypes":["LIMIT"],
"icebergAllowed":true,"filters":[{"filterType":"PRICE_FILTER","minPrice":"0.1","maxPrice":"9",
"tickSize":"0.1"},{"filterType":"MIN_NOTIONAL","minNotional":"0.001"},{"filterType":"MAX_NUM_ORDERS",
"limit":25}]}, {"symbol":"LTCBTC","status":"trading","baseAsset":"LTC","baseAssetPrecision":8,
"quoteAsset":"BTC","quotePrecision":8,"orderTypes":["LIMIT"],"filters":[]}]}"#;

    #[test]
    fn an_early_response_has_the_values_of_its_time() {
        let imported = import_response("x", EARLY.as_bytes()).unwrap();
        let shown = to_json(&imported.instruments).to_string();
        for part in [
            r#""quoteCommissionPrecision":6"#,
            r#""ocoAllowed":false"#,
            r#""isSpotTradingAllowed":true"#,
            r#""quoteOrderQtyMarketAllowed":true"#,
            r#""minNotional":"0.00100000""#,
            r#""applyToMarket":false"#,
            r#""maxNumOrders":25"#,
            r#"["SPOT"]"#,
        ] {
            assert!(shown.contains(part), "{part} in {shown}");
        }
    }

    #[test]
    fn what_is_rejected_is_where_it_was_before() {
        let imported = import_response("x", EARLY.as_bytes()).unwrap();
        let (line, text) = (5, EARLY.lines().nth(4).unwrap());
        let column = 1 + text.find("\"trading\"").unwrap();
        assert_eq!(imported.rejected[0].position, Some((line, column)), "{imported}");
    }

    #[test]
    fn current_responses_and_other_texts_stay_as_they_are() {
        let completed = complete(EARLY).unwrap().text.into_owned();
        for text in [completed.as_str(), "", "{", "[]", "{\"symbols\":[{}]}", "{\"symbols\":3}"] {
            assert_eq!(complete(text).unwrap().text, text);
        }
        let futures = EARLY.replace("\"status\"", "\"contractType\":\"PERPETUAL\",\"status\"");
        assert!(complete(&futures).unwrap_err().contains("a futures response"));
    }
}
