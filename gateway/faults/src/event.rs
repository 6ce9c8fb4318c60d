//! Identifies a message of a socket: its stream, its type and its order.

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::rule::target::{FUTURES_EVENTS, USER_EVENTS};

/// The name under which user data is recorded.
pub(crate) const USER: &str = "user";

/// An event of user data or of a market stream.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Event<'a> {
    /// The event without any envelope, as a slice of the message.
    pub(crate) payload: &'a str,
    /// The name of its stream, or [`USER`].
    pub(crate) stream: String,
    pub(crate) subscription: Option<u32>,
    pub(crate) kind: &'a str,
    pub(crate) execution: &'a str,
    pub(crate) symbol: Option<String>,
    pub(crate) order_id: Option<u64>,
    pub(crate) client_order_id: Option<String>,
}

/// The fields of envelopes and payloads that identify an event. Their types differ between events.
#[derive(Deserialize, Default)]
#[serde(default, bound(deserialize = "'de: 'a"))]
struct Fields<'a> {
    #[serde(rename = "subscriptionId")]
    subscription: Option<u32>,
    event: Option<&'a RawValue>,
    stream: Option<String>,
    data: Option<&'a RawValue>,
    e: Option<&'a str>,
    s: Option<String>,
    x: Option<&'a RawValue>,
    i: Option<&'a RawValue>,
    c: Option<&'a RawValue>,
    #[serde(rename = "C")]
    original_c: Option<&'a RawValue>,
    k: Option<&'a RawValue>,
    u: Option<&'a RawValue>,
    /// The order, or the settings, in an event of futures.
    #[serde(alias = "ac")]
    o: Option<&'a RawValue>,
    caid: Option<String>,
    /// The pair of a continuous candle.
    ps: Option<String>,
}

impl<'a> Fields<'a> {
    fn of(json: &'a str) -> Fields<'a> {
        // serde would read a list as the fields in their order.
        let object = json.starts_with('{').then(|| serde_json::from_str(json).ok());
        object.flatten().unwrap_or_default()
    }

    fn nested(&self) -> Fields<'a> {
        Fields::of(self.o.map_or("", RawValue::get))
    }
}

fn value<'a, T: Deserialize<'a>>(raw: Option<&'a RawValue>) -> Option<T> {
    serde_json::from_str(raw?.get()).ok()
}

impl<'a> Event<'a> {
    /// `subscribed` are the streams of the connection. A message without an envelope does not name its own.
    pub(crate) fn parse(message: &'a str, subscribed: &[String]) -> Event<'a> {
        let outer = Fields::of(message);
        let payload = outer.event.or(outer.data).map_or(message, RawValue::get);
        let (subscription, named) = (outer.subscription, outer.stream.clone());
        let mut fields = if payload.len() == message.len() { outer } else { Fields::of(payload) };
        // A socket of ccxt may get BTC/USDT for BTCUSDT.
        fields.s.iter_mut().for_each(|symbol| symbol.retain(|it| it != '/'));
        let kind = fields.e.unwrap_or_default();
        match kind {
            "forceOrder" => fields.s = fields.nested().s,
            "continuous_kline" => fields.s = fields.ps.take(),
            _ => {}
        }
        if FUTURES_EVENTS.contains(&kind) {
            let of_order = if kind == "TRADE_LITE" { fields } else { fields.nested() };
            return Event::of_futures_account(payload, kind, of_order);
        }
        if !USER_EVENTS.contains(&kind) && subscription.is_none() {
            let stream = named.unwrap_or_else(|| stream_of(payload, &fields, subscribed));
            let symbol = stream.split_once('@').filter(|_| !stream.starts_with('!'));
            let symbol = fields.s.or(symbol.map(|it| it.0.to_uppercase()));
            return Event { payload, stream, kind, symbol, ..Event::default() };
        }
        let is_report = kind == "executionReport";
        // The report of a cancel has the order's own id in `C`.
        let ids = [fields.original_c, fields.c].map(value::<String>);
        Event {
            payload,
            stream: USER.to_owned(),
            subscription,
            kind,
            execution: value(fields.x).unwrap_or_default(),
            symbol: fields.s,
            order_id: value(fields.i).filter(|_| is_report),
            client_order_id: ids.into_iter().flatten().find(|it| is_report && !it.is_empty()),
        }
    }

    /// `about` are the fields of its order, its algo order or its settings.
    fn of_futures_account(payload: &'a str, kind: &'a str, about: Fields<'a>) -> Event<'a> {
        Event {
            payload,
            stream: USER.to_owned(),
            subscription: None,
            kind,
            execution: value(about.x).unwrap_or_default(),
            symbol: about.s,
            order_id: value(about.i),
            client_order_id: value(about.c).or(about.caid),
        }
    }

    pub(crate) fn is_user_data(&self) -> bool {
        self.stream == USER
    }

    /// Returns the event in words.
    pub(crate) fn title(&self) -> String {
        match (self.is_user_data(), self.execution) {
            (false, _) => format!("event of {}", self.stream),
            (true, "") => format!("{} event", self.kind),
            (true, execution) => format!("{execution} report"),
        }
    }
}

/// Finds the subscribed stream that sends such payloads.
fn stream_of(payload: &str, fields: &Fields<'_>, subscribed: &[String]) -> String {
    if payload.starts_with('[') {
        let items: Vec<&RawValue> = serde_json::from_str(payload).unwrap_or_default();
        let first = Fields::of(items.first().map_or("", |it| it.get()));
        let name = format!("!{}@arr", topic_of(&first));
        return subscribed.iter().find(|it| it.starts_with(&name)).cloned().unwrap_or(name);
    }
    let (topic, mut symbol) =
        (topic_of(fields), fields.s.clone().unwrap_or_default().to_lowercase());
    if fields.e == Some("continuous_kline") {
        symbol.push_str("_perpetual");
    }
    let expected = format!("{symbol}@{topic}");
    let sends_it = |name: &&String| {
        let of_market = || name.strip_prefix('!')?.strip_prefix(&topic);
        let rest = name.strip_prefix(&expected).or_else(of_market);
        !topic.is_empty() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('@'))
    };
    // Spot's partial books have no type and no symbol. Those of futures look like changes of the book.
    let is_partial_book = |name: &&String| {
        matches!(&*topic, "" | "depth")
            && ["5", "10", "20"].iter().any(|it| name.contains(&format!("{symbol}@depth{it}")))
    };
    // A stream of all symbols comes last, because most of them send arrays.
    let found = subscribed.iter().filter(sends_it).min_by_key(|name| name.starts_with('!'));
    let found = found.or_else(|| subscribed.iter().find(is_partial_book));
    found.cloned().unwrap_or(expected)
}

/// Returns the part of a stream's name that follows from the type of its events.
fn topic_of(fields: &Fields<'_>) -> String {
    let interval = || {
        let candle = Fields::of(fields.k.map_or("", RawValue::get));
        value::<&str>(candle.i).unwrap_or_default()
    };
    match fields.e {
        Some("depthUpdate") => "depth".to_owned(),
        Some("kline") => format!("kline_{}", interval()),
        Some("continuous_kline") => format!("continuousKline_{}", interval()),
        Some("24hrTicker") => "ticker".to_owned(),
        Some("24hrMiniTicker") => "miniTicker".to_owned(),
        Some("markPriceUpdate") => "markPrice".to_owned(),
        Some("bookTicker") => "bookTicker".to_owned(),
        Some(kind) => {
            kind.strip_suffix("Ticker").map_or(kind.to_owned(), |it| format!("ticker_{it}"))
        }
        None if fields.u.is_some() => "bookTicker".to_owned(),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_without_an_envelope_is_traced_to_its_stream() {
        let subscribed = "ethusdt@depth btcusdt@depth5 btcusdt@depth@100ms btcusdt@kline_1m btcusdt@kline_1M \
                          btcusdt@ticker_1h btcusdt@ticker !bookTicker !miniTicker@arr btcusdt@trade \
                          !markPrice@arr@1s ltcusdt@markPrice@1s !forceOrder@arr ltcusdt@depth20@500ms \
                          ltcusdt_perpetual@continuousKline_1m";
        let subscribed: Vec<String> = subscribed.split(' ').map(str::to_owned).collect();
        for (message, stream) in [
            (r#"{"e":"depthUpdate","s":"BTCUSDT","u":5}"#, "btcusdt@depth@100ms"),
            (r#"{"lastUpdateId":5,"bids":[]}"#, "btcusdt@depth5"),
            (r#"{"e":"kline","s":"BTCUSDT","k":{"i":"1M","x":false}}"#, "btcusdt@kline_1M"),
            (r#"{"e":"24hrTicker","s":"BTCUSDT","x":"1.0","C":17}"#, "btcusdt@ticker"),
            (r#"{"e":"1hTicker","s":"BTCUSDT"}"#, "btcusdt@ticker_1h"),
            (r#"{"u":4,"s":"BTCUSDT"}"#, "!bookTicker"),
            (r#"[{"e":"24hrMiniTicker"}]"#, "!miniTicker@arr"),
            (r#"{"stream":"ltcusdt@trade","data":{"e":"trade"}}"#, "ltcusdt@trade"),
            (r#"{"e":"balanceUpdate"}"#, USER),
            (r#"[{"e":"markPriceUpdate"}]"#, "!markPrice@arr@1s"),
            (r#"{"e":"markPriceUpdate","s":"LTCUSDT"}"#, "ltcusdt@markPrice@1s"),
            (r#"{"e":"forceOrder","o":{"s":"LTCUSDT"}}"#, "!forceOrder@arr"),
            (r#"{"e":"bookTicker","s":"LTCUSDT","u":4}"#, "!bookTicker"),
            (r#"{"e":"depthUpdate","s":"LTCUSDT","pu":5}"#, "ltcusdt@depth20@500ms"),
            (
                r#"{"e":"continuous_kline","ps":"LTCUSDT","k":{"i":"1m"}}"#,
                "ltcusdt_perpetual@continuousKline_1m",
            ),
            (r#"{"e":"listenKeyExpired"}"#, USER),
        ] {
            assert_eq!(Event::parse(message, &subscribed).stream, stream, "{message}");
        }
    }

    #[test]
    fn a_report_names_its_order() {
        let payload =
            r#"{"e":"executionReport","s":"BTCUSDT","c":"new","C":"own","x":"CANCELED","i":7}"#;
        let message = format!(r#"{{"subscriptionId":3,"event":{payload}}}"#);
        let event = Event::parse(&message, &[]);
        assert_eq!(
            (event.payload, event.subscription, event.order_id),
            (payload, Some(3), Some(7))
        );
        assert_eq!(
            (event.client_order_id.as_deref(), &*event.title()),
            (Some("own"), "CANCELED report")
        );
    }
}
