//! The parameters of a request, from a query, a body or JSON, and their typed getters. A value is stored as
//! text until a getter parses it.

pub(crate) mod values;

use std::borrow::Cow;
use std::fmt;

use gateway_core::error::ApiError;
use gateway_core::state::limits::LimitScope;
use gateway_core::wire::QUOTE_SUBSTITUTE;
use gateway_core::wire::http::{decode, has_escapes, split_parameters};
use json_scan::{JsonScanner, ParseError};
use protocol::{Price, Quantity};
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

pub use values::parse_units;
use values::{INTEGER_RANGE, parse_boolean, parse_integer, parse_signed};

/// More parameters than any Binance request has.
pub const PARAMS_MAX: usize = 64;
/// The legal ranges that Binance prints for an id and a symbol.
pub const CLIENT_ORDER_ID_RANGE: &str = "^[a-zA-Z0-9-_]{1,36}$";
pub const SYMBOL_RANGE: &str = "^[\\w\\-._&&[^a-z]]{1,50}$";

#[derive(Debug, Clone, PartialEq, Eq)]
struct Param<'a> {
    name: Cow<'a, str>,
    /// For JSON: a string without its quotation marks, or any other value as it was written.
    value: Cow<'a, str>,
    /// A JSON null. It is treated as not sent, but signed as `null`.
    is_null: bool,
}

/// The parameters of one request, in the order sent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Params<'a> {
    entries: Vec<Param<'a>>,
    /// The number of parameters above the limit, which are not stored. It is 0 when a request is run.
    excess: usize,
    /// By [`usual_number`]: one more than the index of that name's entry, or 0 if it was not sent.
    usual_entries: [u8; 16],
    /// The [`name_bit`]s of the other entries. Most such names that are looked up were not sent.
    other_bits: u64,
    /// They are from standard FIX, whose client order ids may have more characters than Binance allows.
    pub is_of_standard_fix: bool,
    /// They are for futures, where the letter case of a name does not matter.
    ignores_case: bool,
}

/// Numbers the names that most orders and cancels have. For a literal name this is done at compile time, so finding its
/// entry takes one load.
#[inline(always)]
fn usual_number(name: &str) -> Option<usize> {
    Some(match name {
        "symbol" => 0,
        "side" => 1,
        "type" => 2,
        "timeInForce" => 3,
        "price" => 4,
        "quantity" => 5,
        "timestamp" => 6,
        "recvWindow" => 7,
        "apiKey" => 8,
        "signature" => 9,
        "newClientOrderId" => 10,
        "newOrderRespType" => 11,
        "orderId" => 12,
        "origClientOrderId" => 13,
        "selfTradePreventionMode" => 14,
        "returnRateLimits" => 15,
        _ => return None,
    })
}

/// Hashes a name to one of 64 bits, cheaply, so that most names get different bits.
#[inline(always)]
fn name_bit(name: &str) -> u64 {
    let (first, last) = (name.bytes().next().unwrap_or(0), name.bytes().next_back().unwrap_or(0));
    1 << ((5 * name.len() + 3 * usize::from(first) + usize::from(last)) % 64)
}

impl<'a> Params<'a> {
    /// Parses a REST request: the query, then the body. For duplicates the query wins, as Binance documents.
    ///
    /// Errors: invalid percent-encoding, a name twice in the query or in the body, or too many parameters.
    pub fn of_rest(query: &'a str, body: &'a str) -> Result<Params<'a>, ApiError> {
        let mut params = Params::with_capacity(16);
        for part in [query, body] {
            let from = params.entries.len();
            let is_encoded = has_escapes(part);
            let decoded = |text| if is_encoded { decode(text) } else { Ok(Cow::Borrowed(text)) };
            for pair in split_parameters(part).filter(|pair| !pair.is_empty()) {
                let (name, value) = match pair.bytes().position(|byte| byte == b'=') {
                    Some(equals) => (&pair[..equals], &pair[equals + 1..]),
                    None => (pair, ""),
                };
                if let Err(earlier) = params.push(decoded(name)?, decoded(value)?, false)
                    && earlier >= from
                {
                    return Err(ApiError::new(-1101, DUPLICATE));
                }
            }
        }
        params.bounded()
    }

    /// Parses the `params` object of a WebSocket API request.
    pub fn of_json(json: &'a RawValue) -> Result<Params<'a>, ApiError> {
        let mut has_duplicate = false;
        let visitor = ParamsVisitor { has_duplicate: &mut has_duplicate };
        match serde_json::Deserializer::from_str(json.get()).deserialize_map(visitor) {
            Ok(params) => params.bounded(),
            Err(_) if has_duplicate => Err(ApiError::new(-1101, DUPLICATE)),
            Err(_) => Err(ApiError::new(-1101, "Invalid 'params'.")),
        }
    }

    /// The fast path of `of_json` for an object of the usual shape. After an error, `serde_json` must parse it.
    #[inline(always)]
    pub(crate) fn scan(scanner: &mut JsonScanner<'a, str>) -> Result<Params<'a>, ParseError> {
        let mut params = Params::with_capacity(16);
        let mut has_field = scanner.begin_object()?;
        while has_field {
            let name = scanner.plain_name()?;
            let pushed = params.push(name.into(), scanner.plain_value()?.into(), false);
            if pushed.is_err() || params.excess > 0 {
                return Err(scanner.error("a repeated parameter, or too many"));
            }
            has_field = scanner.end_field()?;
        }
        Ok(params)
    }

    /// Creates an empty list, for an API that translates its requests into parameters.
    #[inline]
    pub fn with_capacity(capacity: usize) -> Params<'a> {
        Params { entries: Vec::with_capacity(capacity), ..Params::default() }
    }

    /// Adds a parameter, unless the list has one of that name.
    pub fn add(&mut self, name: impl Into<Cow<'a, str>>, value: impl Into<Cow<'a, str>>) {
        let _ = self.push(name.into(), value.into(), false);
    }

    /// Returns a copy that owns its text.
    pub fn to_owned(&self) -> Params<'static> {
        let own = |text: &Cow<'_, str>| Cow::Owned(text.clone().into_owned());
        let entry = |it: &Param<'_>| Param {
            name: own(&it.name),
            value: own(&it.value),
            is_null: it.is_null,
        };
        Params { entries: self.entries.iter().map(entry).collect(), ..*self }
    }

    /// Lets the getters match names as this API does. The names stay as they were signed.
    #[inline]
    pub fn set_api(&mut self, scope: LimitScope) {
        self.ignores_case = scope == LimitScope::Futures;
    }

    pub(crate) const fn is_of_futures(&self) -> bool {
        self.ignores_case
    }

    /// Parses one order of a futures batch.
    pub fn of_batch_item(json: &'a RawValue) -> Result<Params<'a>, ApiError> {
        let params = Params { ignores_case: true, ..Params::of_json(json)? };
        params.check_spellings()?;
        Ok(params)
    }

    /// Errors: two spellings of one name have different values, of which one would be dropped.
    pub(crate) fn check_spellings(&self) -> Result<(), ApiError> {
        for (index, (name, value)) in self.pairs().enumerate() {
            let mut earlier = self.entries[..index].iter();
            if earlier.any(|other| {
                other.name.eq_ignore_ascii_case(name) && !other.value.eq_ignore_ascii_case(value)
            }) {
                return Err(ApiError::new(-1101, DUPLICATE));
            }
        }
        Ok(())
    }

    /// Errors: the index of the entry that has this name already.
    #[inline(always)]
    fn push(
        &mut self,
        name: Cow<'a, str>,
        value: Cow<'a, str>,
        is_null: bool,
    ) -> Result<(), usize> {
        let number = usual_number(&name);
        self.position_by(number, &name).map_or(Ok(()), Err)?;
        if self.entries.len() == PARAMS_MAX {
            self.excess += 1;
            return Ok(());
        }
        match number {
            Some(number) => self.usual_entries[number] = self.entries.len() as u8 + 1,
            None => self.other_bits |= name_bit(&name),
        }
        self.entries.push(Param { name, value, is_null });
        Ok(())
    }

    /// Returns the index of the entry with this name. `number` is its [`usual_number`].
    #[inline(always)]
    fn position_by(&self, number: Option<usize>, name: &str) -> Option<usize> {
        match number {
            Some(number) => usize::from(self.usual_entries[number]).checked_sub(1),
            None if self.other_bits & name_bit(name) == 0 => None,
            None => search(&self.entries, name),
        }
    }

    /// Errors: there are more parameters than any request has.
    fn bounded(self) -> Result<Params<'a>, ApiError> {
        match self.excess {
            0 => Ok(self),
            excess => Err(ApiError::too_many(PARAMS_MAX, PARAMS_MAX + excess)),
        }
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Names and values as they are signed on the WebSocket API.
    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.entries.iter().map(|it| (&*it.name, &*it.value))
    }

    /// How many of the parameters sent have a name in one of these lists.
    pub fn count_of(&self, lists: &[&[&str]]) -> usize {
        // One bit for each entry, because a name may be in several lists.
        let mut found = 0u64;
        let mut count = 0;
        for names in lists {
            for name in *names {
                if count == self.entries.len() {
                    return count;
                }
                if let Some(index) = self.position_by(usual_number(name), name) {
                    count += usize::from(found & (1 << index) == 0);
                    found |= 1 << index;
                }
            }
        }
        count
    }

    /// Returns the value of a parameter. An empty string and null count as not sent.
    #[inline(always)]
    pub fn get(&self, name: &str) -> Option<&str> {
        let entry = match self.position_by(usual_number(name), name) {
            Some(position) => self.entries.get(position)?,
            None if self.ignores_case => self.in_other_case(name)?,
            None => return None,
        };
        (!entry.is_null && !entry.value.is_empty()).then_some(&entry.value)
    }

    #[inline(never)]
    fn in_other_case(&self, name: &str) -> Option<&Param<'a>> {
        self.entries.iter().find(|entry| entry.name.eq_ignore_ascii_case(name))
    }

    #[inline]
    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    #[inline]
    pub fn required(&self, name: &str) -> Result<&str, ApiError> {
        self.get(name).ok_or_else(|| ApiError::mandatory(name))
    }

    /// An unsigned integer.
    #[inline(always)]
    pub fn integer(&self, name: &str) -> Result<Option<u64>, ApiError> {
        self.get(name).map(|text| parse_integer(name, text)).transpose()
    }

    /// A signed integer.
    #[inline(always)]
    pub fn signed(&self, name: &str) -> Result<Option<i64>, ApiError> {
        self.get(name).map(|text| parse_signed(name, text)).transpose()
    }

    /// `limit`: the default if absent, and capped at the maximum, as on Binance.
    pub fn limit(&self, default: usize, max: usize) -> Result<usize, ApiError> {
        match self.integer("limit")? {
            None => Ok(default),
            Some(0) => Err(ApiError::illegal("limit", INTEGER_RANGE)),
            Some(limit) => Ok(usize::try_from(limit).unwrap_or(max).min(max)),
        }
    }

    #[inline(always)]
    pub fn boolean(&self, name: &str) -> Result<Option<bool>, ApiError> {
        self.get(name).map(|text| parse_boolean(name, text)).transpose()
    }

    #[inline(always)]
    pub fn price(&self, name: &str) -> Result<Option<Price>, ApiError> {
        self.get(name).map(|text| parse_units(name, text).map(Price)).transpose()
    }

    #[inline(always)]
    pub fn quantity(&self, name: &str) -> Result<Option<Quantity>, ApiError> {
        self.get(name).map(|text| parse_units(name, text).map(Quantity)).transpose()
    }

    /// A list: a JSON array of strings without spaces. REST sends it percent-encoded, the WebSocket API as a
    /// JSON value.
    pub fn list(&self, name: &str) -> Result<Option<Vec<String>>, ApiError> {
        let Some(text) = self.get(name) else { return Ok(None) };
        let text = text.replace(QUOTE_SUBSTITUTE, "\"");
        let illegal = || {
            let range =
                "^\\[(\"[\\w\\-._&&[^a-z]]{1,50}\"(,\"[\\w\\-._&&[^a-z]]{1,50}\"){0,}){0,1}\\]$";
            ApiError::illegal(name, range)
        };
        match text.contains(char::is_whitespace) {
            true => Err(illegal()),
            false => serde_json::from_str(&text).map(Some).map_err(|_| illegal()),
        }
    }
}

#[inline(never)]
fn search(entries: &[Param<'_>], name: &str) -> Option<usize> {
    entries.iter().position(|entry| entry.name == name)
}

const DUPLICATE: &str = "Duplicate values for a parameter detected.";

/// Reads a JSON object of parameters.
struct ParamsVisitor<'a> {
    /// Set if the visitor fails because a name is repeated.
    has_duplicate: &'a mut bool,
}

impl<'de> Visitor<'de> for ParamsVisitor<'_> {
    type Value = Params<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object of parameters")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Params<'de>, A::Error> {
        let mut params = Params::with_capacity(16);
        while let Some(Name(name)) = map.next_key()? {
            let raw: &'de RawValue = map.next_value()?;
            if search(&params.entries, &name).is_some() {
                *self.has_duplicate = true;
                return Err(serde::de::Error::custom(DUPLICATE));
            }
            let value = unquote(raw.get()).map_err(serde::de::Error::custom)?;
            let _ = params.push(name, value, raw.get() == "null");
        }
        Ok(params)
    }
}

/// Text that is borrowed unless it holds an escape.
#[derive(Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

/// Returns a JSON value as text: a string without its quotation marks, an array or object as it is signed
/// (names sorted, no spaces), and anything else as written.
fn unquote(json: &str) -> Result<Cow<'_, str>, serde_json::Error> {
    if json.starts_with(['[', '{']) {
        let value: serde_json::Value = serde_json::from_str(json)?;
        return Ok(Cow::Owned(value.to_string()));
    }
    match json.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
        Some(plain) if !plain.contains('\\') => Ok(Cow::Borrowed(plain)),
        Some(_) => serde_json::from_str::<String>(json).map(Cow::Owned),
        None => Ok(Cow::Borrowed(json)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_and_other_names_are_found_and_counted_as_by_a_search() {
        let usual = "symbol side type timeInForce price quantity timestamp recvWindow apiKey signature \
                     newClientOrderId newOrderRespType orderId origClientOrderId \
                     selfTradePreventionMode returnRateLimits";
        let others = "stopPrice icebergQty Symbol symbols sid tyqe limit";
        let names = Vec::from_iter(usual.split(' ').chain(others.split(' ')));
        let mut random = protocol::random::Random::new(1);
        for _ in 0..2_000 {
            let mut some = || Vec::from_iter(names.iter().copied().filter(|_| random.chance(1, 3)));
            let [sent, first, second] = [some(), some(), some()];
            let query = String::from_iter(sent.iter().map(|name| format!("{name}=of-{name}&")));
            let params = Params::of_rest(&query, "").unwrap();
            for name in &names {
                let expected = sent.contains(name).then(|| format!("of-{name}"));
                assert_eq!(params.get(name), expected.as_deref(), "{query}");
            }
            let known = sent.iter().filter(|name| first.contains(name) || second.contains(name));
            assert_eq!(params.count_of(&[&first, &second]), known.count(), "{query}");
        }
    }

    #[test]
    fn query_and_body_are_one_request_and_the_query_wins() {
        let params = Params::of_rest("symbol=A%26B&x=", "symbol=C&price=5.0&x=2").unwrap();
        assert_eq!(params.get("symbol"), Some("A&B"));
        assert_eq!(params.price("price").unwrap(), Some(Price(500_000_000)));
        assert!(params.get("x").is_none());
        assert_eq!(params.len(), 3);
    }

    #[test]
    fn a_name_twice_is_rejected() {
        assert_eq!(Params::of_rest("a=1&a=2", "").unwrap_err().code, -1101);
        let json = RawValue::from_string("{\"a\":1,\"a\":2}".into()).unwrap();
        assert_eq!(Params::of_json(&json).unwrap_err().code, -1101);
    }

    #[test]
    fn json_values_are_text_as_they_were_written() {
        let text =
            r#"{"orderId":"6","price":50000.10,"flag":false,"n":null,"l":["A","B"],"e":"a\"b"}"#;
        let json = RawValue::from_string(text.into()).unwrap();
        let params = Params::of_json(&json).unwrap();
        assert_eq!(Params::of_rest("l=[`A`]", "").unwrap().list("l").unwrap().unwrap(), ["A"]);
        assert_eq!(params.integer("orderId").unwrap(), Some(6));
        assert_eq!(params.price("price").unwrap(), Some(Price(5_000_010_000_000)));
        assert_eq!(params.boolean("flag").unwrap(), Some(false));
        assert!(!params.has("n"));
        assert_eq!(params.list("l").unwrap(), Some(vec!["A".into(), "B".into()]));
        assert_eq!(params.get("e"), Some("a\"b"));
        let pairs: Vec<_> = params.pairs().collect();
        assert_eq!(pairs[1], ("price", "50000.10"));
        assert_eq!(pairs[3], ("n", "null"));
    }

    #[test]
    fn numbers_are_exact_or_rejected() {
        let code = |query: &str| {
            let params = Params::of_rest(query, "").unwrap();
            params.quantity("q").map_err(|error| error.code)
        };
        assert_eq!(code("q=0.010000000000"), Ok(Some(Quantity(1_000_000))));
        assert_eq!(code("q=1e-05"), Err(-1100));
        assert_eq!(code("q=abc"), Err(-1100));
        assert_eq!(code("q=-1"), Err(-1100));
        assert_eq!(code("q=0.000000001"), Err(-1111));
        assert_eq!(code("q=92233720368547758.08"), Err(-1018));
    }

    #[test]
    fn a_list_has_no_spaces_but_those_of_its_json() {
        for query in ["l=[\"A\", \"B\"]", "l=[\"A\",+\"B\"]", "l=[%20\"A\"]", "l=[\"A\"]%0A"] {
            assert_eq!(Params::of_rest(query, "").unwrap().list("l").unwrap_err().code, -1100);
        }
        let json = RawValue::from_string("{\"l\": [\"A\", \"B\"]}".into()).unwrap();
        let params = Params::of_json(&json).unwrap();
        assert_eq!(params.list("l").unwrap(), Some(vec!["A".into(), "B".into()]));
        let json = RawValue::from_string("{\"f\": {\"s\": [\"B\"], \"e\": [ ]}}".into()).unwrap();
        let params = Params::of_json(&json).unwrap();
        assert_eq!(params.pairs().next(), Some(("f", "{\"e\":[],\"s\":[\"B\"]}")));
    }

    #[test]
    fn too_many_parameters_are_reported_with_both_numbers() {
        let names = |count: usize| (0..count).map(|at| format!("p{at}=1")).collect::<Vec<_>>();
        assert_eq!(Params::of_rest(&names(PARAMS_MAX).join("&"), "").unwrap().len(), PARAMS_MAX);
        let error = Params::of_rest(&names(70).join("&"), "").unwrap_err();
        let text = "Too many parameters; expected '64' and received '70'.";
        assert_eq!((error.code, &*error.message), (-1101, text));
    }

    #[test]
    fn broken_percent_encoding_is_rejected() {
        for query in ["a=%", "a=%4", "a=%GG", "a=%FF"] {
            assert_eq!(Params::of_rest(query, "").unwrap_err().code, -1100, "{query}");
        }
    }
}
