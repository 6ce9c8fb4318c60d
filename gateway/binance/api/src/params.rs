//! The parameters of a request, from a query, a body or JSON, and their typed getters. A value is stored as
//! text until a getter parses it.

use std::borrow::Cow;
use std::fmt;

use gateway_core::error::ApiError;
use gateway_core::wire::QUOTE_SUBSTITUTE;
use gateway_core::wire::http::decode;
use json_scan::{JsonScanner, ParseError};
use protocol::{DecimalError, Price, Quantity, number::parse_decimal};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

/// More parameters than any Binance request has.
pub const PARAMS_MAX: usize = 64;
/// The legal ranges that Binance prints for a decimal, an integer and an id.
pub const DECIMAL_RANGE: &str = "^([0-9]{1,20})(\\.[0-9]{1,20})?$";
pub const INTEGER_RANGE: &str = "^[0-9]{1,20}$";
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
    /// The [`name_bit`]s of all entries. This speeds up lookups, because most names that are looked up were
    /// not sent.
    name_bits: u64,
}

/// Hashes a name to one of 64 bits, cheaply, so that most names get different bits.
#[inline(always)]
fn name_bit(name: &str) -> u64 {
    let (first, last) = (name.bytes().next().unwrap_or(0), name.bytes().next_back().unwrap_or(0));
    1 << ((5 * name.len() + 3 * usize::from(first) + usize::from(last)) % 64)
}

/// Compares two names. Nearly all have 4 to 16 bytes, and for those a call to `memcmp` costs more than comparing.
#[inline(always)]
fn is_same(name: &str, other: &str) -> bool {
    let (a, b) = (name.as_bytes(), other.as_bytes());
    a.len() == b.len()
        && match a.len() {
            4..=8 => {
                a.first_chunk::<4>() == b.first_chunk() && a.last_chunk::<4>() == b.last_chunk()
            }
            9..=16 => {
                a.first_chunk::<8>() == b.first_chunk() && a.last_chunk::<8>() == b.last_chunk()
            }
            _ => a == b,
        }
}

/// Parses up to 19 digits, which cannot overflow.
#[inline]
fn short_integer(digits: &[u8]) -> Option<u64> {
    let add = |sum: u64, it: &u8| it.is_ascii_digit().then(|| 10 * sum + u64::from(it - b'0'));
    (1..=19).contains(&digits.len()).then(|| digits.iter().try_fold(0, add))?
}

/// Parses a decimal with a point that needs no 128-bit arithmetic: up to 10 digits before it, and 8 after it.
#[inline]
fn short_decimal(text: &[u8]) -> Option<u64> {
    let point = text.iter().take(11).position(|it| *it == b'.')?;
    let unit = 10u64.pow(8usize.checked_sub(text.len() - point - 1)? as u32);
    Some(
        short_integer(&text[..point])? * protocol::SCALE
            + short_integer(&text[point + 1..])? * unit,
    )
}

impl<'a> Params<'a> {
    /// Parses a REST request: the query, then the body. For duplicates the query wins, as Binance documents.
    ///
    /// Errors: invalid percent-encoding, a name twice in the query or in the body, or too many parameters.
    pub fn of_rest(query: &'a str, body: &'a str) -> Result<Params<'a>, ApiError> {
        let mut params = Params::with_capacity(16);
        for (index, part) in [query, body].into_iter().enumerate() {
            let from = params.entries.len();
            for pair in part.split('&').filter(|pair| !pair.is_empty()) {
                let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
                let (name, value) = (decode(name)?, decode(value)?);
                if params.entries[from..].iter().any(|it| it.name == name) {
                    let text = "Duplicate values for a parameter detected.";
                    return Err(ApiError::new(-1101, text));
                }
                if index == 0 || !params.entries[..from].iter().any(|it| it.name == name) {
                    params.push(name, value, false);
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
    pub(crate) fn scan(scanner: &mut JsonScanner<'a, str>) -> Result<Params<'a>, ParseError> {
        let mut entries: Vec<Param<'a>> = Vec::with_capacity(16);
        let mut name_bits = 0;
        scanner.plain_object(|name, scanner| {
            let value = scanner.plain_value()?;
            let may_be_repeated = name_bits & name_bit(name) != 0;
            let is_repeated = may_be_repeated && entries.iter().any(|entry| entry.name == name);
            if entries.len() == PARAMS_MAX || is_repeated {
                return Err(scanner.error("a repeated parameter, or too many"));
            }
            name_bits |= name_bit(name);
            entries.push(Param { name: name.into(), value: value.into(), is_null: false });
            Ok(())
        })?;
        Ok(Params { entries, excess: 0, name_bits })
    }

    /// Creates an empty list, for an API that translates its requests into parameters.
    pub fn with_capacity(capacity: usize) -> Params<'a> {
        Params { entries: Vec::with_capacity(capacity), ..Params::default() }
    }

    /// Adds a parameter that is not in the list yet.
    #[inline]
    pub fn add(&mut self, name: impl Into<Cow<'a, str>>, value: impl Into<Cow<'a, str>>) {
        self.push(name.into(), value.into(), false);
    }

    /// Returns a copy that owns its text.
    pub fn to_owned(&self) -> Params<'static> {
        let own = |text: &Cow<'_, str>| Cow::Owned(text.clone().into_owned());
        let entry = |it: &Param<'_>| Param {
            name: own(&it.name),
            value: own(&it.value),
            is_null: it.is_null,
        };
        Params {
            entries: self.entries.iter().map(entry).collect(),
            excess: self.excess,
            name_bits: self.name_bits,
        }
    }

    fn push(&mut self, name: Cow<'a, str>, value: Cow<'a, str>, is_null: bool) {
        self.name_bits |= name_bit(&name);
        match self.entries.len() < PARAMS_MAX {
            true => self.entries.push(Param { name, value, is_null }),
            false => self.excess += 1,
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
        let is_known =
            |name: &str| lists.iter().any(|names| names.iter().any(|it| is_same(it, name)));
        self.entries.iter().filter(|it| is_known(&it.name)).count()
    }

    /// Returns the value of a parameter. An empty string and null count as not sent.
    #[inline]
    pub fn get(&self, name: &str) -> Option<&str> {
        if self.name_bits & name_bit(name) == 0 { None } else { self.find(name) }
    }

    fn find(&self, name: &str) -> Option<&str> {
        let found = self.entries.iter().find(|it| is_same(&it.name, name) && !it.is_null)?;
        Some(&*found.value).filter(|value| !value.is_empty())
    }

    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    pub fn required(&self, name: &str) -> Result<&str, ApiError> {
        self.get(name).ok_or_else(|| ApiError::mandatory(name))
    }

    /// An unsigned integer.
    pub fn integer(&self, name: &str) -> Result<Option<u64>, ApiError> {
        let Some(text) = self.get(name) else { return Ok(None) };
        if let Some(number) = short_integer(text.as_bytes()) {
            return Ok(Some(number));
        }
        if !text.bytes().all(|byte| byte.is_ascii_digit()) || text.len() > 20 {
            return Err(ApiError::illegal(name, INTEGER_RANGE));
        }
        text.parse().map(Some).map_err(|_| ApiError::overflow(name))
    }

    /// A signed integer.
    pub fn signed(&self, name: &str) -> Result<Option<i64>, ApiError> {
        let Some(text) = self.get(name) else { return Ok(None) };
        let digits = text.strip_prefix('-').unwrap_or(text);
        if digits.is_empty() || digits.len() > 20 || !digits.bytes().all(|it| it.is_ascii_digit()) {
            return Err(ApiError::illegal(name, INTEGER_RANGE));
        }
        text.parse().map(Some).map_err(|_| ApiError::overflow(name))
    }

    /// `limit`: the default if absent, and capped at the maximum, as on Binance.
    pub fn limit(&self, default: usize, max: usize) -> Result<usize, ApiError> {
        match self.integer("limit")? {
            None => Ok(default),
            Some(0) => Err(ApiError::illegal("limit", INTEGER_RANGE)),
            Some(limit) => Ok(usize::try_from(limit).unwrap_or(max).min(max)),
        }
    }

    pub fn boolean(&self, name: &str) -> Result<Option<bool>, ApiError> {
        match self.get(name) {
            None => Ok(None),
            Some(text) if text.eq_ignore_ascii_case("true") => Ok(Some(true)),
            Some(text) if text.eq_ignore_ascii_case("false") => Ok(Some(false)),
            Some(_) => Err(ApiError::illegal(name, "^(true|false)$")),
        }
    }

    /// A decimal in units of 10^-8, at most 2^63 − 1.
    fn units(&self, name: &str) -> Result<Option<u64>, ApiError> {
        let Some(text) = self.get(name) else { return Ok(None) };
        match short_decimal(text.as_bytes()).map_or_else(|| parse_decimal(text), |it| Ok(it.into()))
        {
            Ok(units) if units <= i64::MAX as u128 => Ok(Some(units as u64)),
            Ok(_) | Err(DecimalError::TooLarge) => Err(ApiError::overflow(name)),
            Err(DecimalError::TooPrecise) => Err(ApiError::too_precise(name)),
            Err(DecimalError::Malformed) => Err(ApiError::illegal(name, DECIMAL_RANGE)),
        }
    }

    pub fn price(&self, name: &str) -> Result<Option<Price>, ApiError> {
        Ok(self.units(name)?.map(Price))
    }

    pub fn quantity(&self, name: &str) -> Result<Option<Quantity>, ApiError> {
        Ok(self.units(name)?.map(Quantity))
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
            if params.entries.iter().any(|entry| entry.name == name) {
                *self.has_duplicate = true;
                return Err(serde::de::Error::custom(DUPLICATE));
            }
            let value = unquote(raw.get()).map_err(serde::de::Error::custom)?;
            params.push(name, value, raw.get() == "null");
        }
        Ok(params)
    }
}

/// Text that is borrowed unless it holds an escape.
struct Name<'a>(Cow<'a, str>);

impl<'de: 'a, 'a> Deserialize<'de> for Name<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name<'a>, D::Error> {
        struct Text;
        impl<'de> Visitor<'de> for Text {
            type Value = Name<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("text")
            }

            fn visit_borrowed_str<E>(self, text: &'de str) -> Result<Name<'de>, E> {
                Ok(Name(Cow::Borrowed(text)))
            }

            fn visit_str<E>(self, text: &str) -> Result<Name<'de>, E> {
                Ok(Name(Cow::Owned(text.to_owned())))
            }
        }
        deserializer.deserialize_str(Text)
    }
}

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
    fn a_short_decimal_has_the_value_that_the_general_parser_gives() {
        let parts = [
            "",
            "0",
            "7",
            "05",
            "x",
            "-1",
            "1.",
            "12345678",
            "123456789",
            "9999999999",
            "99999999999",
        ];
        let texts =
            parts.iter().flat_map(|integer| parts.map(|decimals| format!("{integer}.{decimals}")));
        let short =
            Vec::from_iter(texts.filter_map(|text| Some((short_decimal(text.as_bytes())?, text))));
        assert_eq!(short.len(), 24);
        short.iter().for_each(|(units, text)| assert_eq!(parse_decimal(text), Ok((*units).into())));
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
