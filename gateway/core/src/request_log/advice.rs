//! The cause of a rejection or of a silent stream, and the owner's next step.

use methods::Method;
use protocol::RejectReason;
use user_input::spelling::typos_within;

use super::flags::{StartFlags, corrected_name, written_correctly};
use super::problems::Problem;
use crate::error::ApiError;
use crate::secret_filter::HIDDEN;

/// A rejection of another request than an order is listed once it has happened this often.
const REPEATED: u64 = 3;

/// To cancel an order that has just been filled is normal. It is a problem if this many in a row fail.
const LATE_CANCELS: u64 = 20;
pub(super) const LATE_CANCEL: &str = "cancel";

/// The rejections that only say that a setting is as the bot wants it.
const HARMLESS_CODES: [i32; 3] = [-4046, -4059, -4171];

/// Paths and methods that people guess, and the ones that they mean.
const SYNONYMS: [(&str, &str); 12] = [
    ("/obi", "GET /feed/v1/obi"),
    ("/api/v3/obi", "GET /feed/v1/obi"),
    ("/api/v3/imbalance", "GET /feed/v1/obi"),
    ("/health", "GET /healthz"),
    ("/api/v3/health", "GET /healthz"),
    ("/ready", "GET /readyz"),
    ("/ws-api", "/ws-api/v3"),
    ("/ws-fapi", "/ws-fapi/v1"),
    ("order.new", "order.place"),
    ("order.create", "order.place"),
    ("order.delete", "order.cancel"),
    ("order.get", "order.status"),
];

/// The beginnings of paths that the exchange lacks, and why. The first that fits counts.
const ROUTES: [(&str, &str); 12] = [
    ("/api/v1/", "Binance has retired /api/v1: use /api/v3, or update the client library"),
    ("/wapi/", "Binance has retired /wapi in 2021: update the client library"),
    ("/fapi/v1/account", "Binance has retired it: use /fapi/v3/account"),
    ("/fapi/v1/balance", "Binance has retired it: use /fapi/v3/balance"),
    ("/fapi/v1/positionRisk", "Binance has retired it: use /fapi/v3/positionRisk"),
    (
        "/fapi/v1/apiReferral",
        "the exchange has no referral program, and most bots go on without it",
    ),
    (
        "/sapi/v1/apiReferral",
        "the exchange has no referral program, and most bots go on without it",
    ),
    (
        "/sapi/v1/margin",
        "the exchange has no margin trading: let the bot use spot or USD-M futures. With --short-sales, a plain order sells a stock short",
    ),
    (
        "/sapi/",
        "the exchange lacks this part of Binance: turn off the part of the bot that calls it",
    ),
    ("/dapi/", "the exchange has no COIN-M futures: let the bot use USD-M futures"),
    ("/papi/", "the exchange has no portfolio margin: turn that off in the bot"),
    ("/bapi/", "it belongs to Binance's website: turn off the part of the bot that calls it"),
];
const OTHER_ROUTE: &str =
    "compare it with `outcry docs reference/binance` and `outcry docs reference/futures`";

/// A name with more typos than this is not taken for a known one.
const TYPOS_MAX: usize = 2;
pub const NOTIONAL_ADVICE: &str =
    "see the symbol's notional filter in exchangeInfo, and change the quantity";

pub(super) struct Rejected<'a> {
    /// The verb and the path, or the method of the WebSocket API.
    pub(super) name: &'a str,
    pub(super) method: Option<Method>,
    pub(super) symbol: Option<&'a str>,
    /// As the log shows them, without secrets.
    pub(super) params: &'a str,
    pub(super) has_account: bool,
    pub(super) is_futures: bool,
    pub(super) flags: &'a StartFlags,
}

/// Why a stream gets no messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Silence {
    /// With the name of an existing stream that resembles it.
    NoSuchStream(Option<String>),
    NoSuchSymbol(String),
    /// Neither this exchange nor a feed has a book of this symbol.
    NoSuchBook {
        symbol: String,
        feed_advice: String,
    },
    /// It is sent only below this path.
    OtherPath(&'static str),
    NoSuchListenKey,
}

pub(super) fn of_stream(
    name: &str,
    silence: &Silence,
    is_futures: bool,
    flags: &StartFlags,
) -> Problem {
    let symbol =
        name.split('@').next().filter(|symbol| !symbol.starts_with('!')).unwrap_or_default();
    let advice = match silence {
        Silence::NoSuchListenKey if is_futures => "the listen key has expired, or is spot's: request a new one".to_owned(),
        Silence::NoSuchListenKey => {
            "spot has retired listen keys: use userDataStream.subscribe.signature. One of futures works only below /private"
                .to_owned()
        }
        _ if symbol == HIDDEN => "a listen key is a stream's whole name: subscribe to it without `@`".to_owned(),
        _ if symbol.chars().any(char::is_uppercase) => {
            format!("the symbol of a stream must be in lower case: write {}", name.replacen(symbol, &symbol.to_lowercase(), 1))
        }
        Silence::OtherPath(path) => {
            format!("since 2026-04-23 Binance sends it only below {path}: connect to {path}/ws, or update the client library")
        }
        _ if let Some(name) = corrected_name(symbol).filter(|name| !name.eq_ignore_ascii_case(symbol))
            && flags.example_stock.is_none()
            && !matches!(silence, Silence::NoSuchStream(_)) =>
        {
            format!("write the symbol as {}", name.to_lowercase())
        }
        Silence::NoSuchSymbol(symbol) => flags.missing_symbol(&symbol.to_uppercase(), is_futures),
        Silence::NoSuchBook { symbol, .. } if flags.example_stock.is_some() && written_correctly(symbol).is_err() => {
            flags.missing_symbol(symbol, is_futures)
        }
        Silence::NoSuchBook { symbol, feed_advice } => {
            let own = flags.missing_symbol(symbol, is_futures);
            format!("no venue has a book of {symbol}: {own}. For other venues, {feed_advice}")
        }
        Silence::NoSuchStream(Some(similar)) => format!("there is no stream of this name: did you mean {similar}?"),
        Silence::NoSuchStream(None) => "there is no stream of this name: check its spelling, and whether it belongs to spot or futures".to_owned(),
    };
    Problem::new("stream", format!("the stream {name} can never send"), advice)
}

/// Many clients look a symbol up in `exchangeInfo`, and fail without a request if it is not there.
pub(super) fn of_unused_list() -> Problem {
    let text = "the bot read exchangeInfo, and then asked about no symbol".to_owned();
    Problem::new(
        "symbol",
        text,
        "if it misses its symbol there, name all its symbols with --symbols",
    )
}

/// Returns the problem, and the count from which it is listed.
pub(super) fn of_rejection(request: &Rejected<'_>, error: &ApiError) -> Option<(Problem, u64)> {
    let name = request.name;
    let problem = match error.code {
        code if HARMLESS_CODES.contains(&code) => return None,
        -1022 if let Some(advice) = &error.advice => {
            Problem::new("key", "the bot's signature is wrong".to_owned(), &**advice)
        }
        _ if error.advice.is_some() => Problem::new(
            "rejection",
            rejection_text(name, error),
            rejection_advice(error, request.params),
        ),
        _ if error.status == 410
            || request.method == Some(Method::StartListenKey) && error.code == -1020 =>
        {
            let advice = "Binance has retired spot's listen keys on 2026-02-20: update the client library, which then uses \
                          userDataStream.subscribe.signature. `--set server.listen_keys=true` serves them here";
            Problem::new("route", format!("{name} is retired"), advice)
        }
        _ if error.status == 404
            || error.status == 405
            || request.method.is_none() && error.code == -1020 =>
        {
            Problem::new("route", format!("{name} does not exist"), route_advice(request))
        }
        -2014 | -2015 | -2008 if !request.has_account => {
            let advice = "give it $KEY_A and $SECRET_A of this demo's demo.env; over REST the key goes into the header X-MBX-APIKEY. \
                          If the bot reads other variables, name them with --key-env and --secret-env";
            Problem::new("key", "the bot sent an unknown API key, or none".to_owned(), advice)
        }
        -1121 | -4141 if let Some(symbol) = request.symbol => {
            let kind = if request.is_futures { "contract" } else { "symbol" };
            let advice = request.flags.missing_symbol(symbol, request.is_futures);
            Problem::new("symbol", format!("there is no {kind} {symbol}"), advice)
        }
        -1100
            if error.parameter.as_deref() == Some("symbol")
                && request.flags.example_stock.is_some() =>
        {
            let advice = request.flags.missing_symbol(request.symbol.unwrap_or_default(), false);
            Problem::new("symbol", rejection_text(name, error), advice)
        }
        -1100
            if error.parameter.as_deref() == Some("symbol")
                && let Some(Err(advice)) = request.symbol.map(written_correctly) =>
        {
            Problem::new("symbol", rejection_text(name, error), advice)
        }
        _ => {
            let is_order = request.method.is_some_and(|method| method.kind().creates_orders());
            let text = rejection_text(name, error);
            let problem = Problem::new("rejection", text, rejection_advice(error, request.params));
            if error.code == -2011 {
                return Some((Problem { kind: LATE_CANCEL, ..problem }, LATE_CANCELS));
            }
            return Some((problem, if is_order { 1 } else { REPEATED }));
        }
    };
    Some((problem, 1))
}

fn rejection_text(name: &str, error: &ApiError) -> String {
    format!("{name} was rejected with {}, \"{}\"", error.code, stable_message(error))
}

/// The message of a ban has its end, which would make each of them a problem of its own.
fn stable_message(error: &ApiError) -> &str {
    let message = error.message.trim_end_matches('.');
    if error.status == 418 { message.split(';').next().unwrap_or(message) } else { message }
}

fn route_advice(request: &Rejected<'_>) -> String {
    let route = request.name.split_once(' ');
    let path = route.map_or("", |(_, path)| path);
    if let Some((_, advice)) = ROUTES.iter().find(|(start, _)| path.starts_with(start)) {
        return (*advice).to_owned();
    }
    let name = if route.is_some() { path.trim_end_matches('/') } else { request.name };
    let synonym = SYNONYMS.iter().find(|(guess, _)| name.eq_ignore_ascii_case(guess));
    let similar = match route {
        _ if let Some((_, meant)) = synonym => Some((*meant).to_owned()),
        Some((verb, path)) => similar_route(verb, path),
        None => similar_method(request.name).map(str::to_owned),
    };
    // The request itself is known if only the other API, or only another setting, has it.
    match similar.filter(|similar| similar != request.name) {
        Some(similar) => format!("did you mean {similar}? Otherwise {OTHER_ROUTE}"),
        None => OTHER_ROUTE.to_owned(),
    }
}

fn similar_route(verb: &str, path: &str) -> Option<String> {
    // `/api` and `/fapi` differ in one letter, but spot and futures are different markets.
    let is_futures = path.starts_with("/fapi/");
    let routes = Method::ALL.iter().flat_map(|method| method.routes());
    let routes = routes.filter(|route| route.path.starts_with("/fapi/") == is_futures);
    let typos = |known: &str| {
        if known.ends_with(path) { Some(0) } else { typos_within(path, known, TYPOS_MAX) }
    };
    let near = routes.filter_map(|route| Some((typos(route.path)?, route)));
    let (_, nearest) = near.min_by_key(|(typos, route)| (*typos, route.verb != verb))?;
    Some(format!("{} {}", nearest.verb, nearest.path))
}

fn similar_method(name: &str) -> Option<&'static str> {
    let names = Method::ALL.iter().filter_map(|method| method.name());
    let near = names.filter_map(|known| Some((typos_within(name, known, TYPOS_MAX)?, known)));
    near.min_by_key(|(typos, _)| *typos).map(|(_, known)| known)
}

/// The engine's reason, if it has rejected the request, and the next step, if one is known.
fn rejection_advice(error: &ApiError, params: &str) -> String {
    let reason = error.reason.map(|reason| reason.text_during(error.instrument_status));
    match (reason, next_step(error, params)) {
        (Some(reason), Some(step)) => format!("{reason}; {step}"),
        (Some(reason), None) => reason.to_owned(),
        (None, Some(step)) => step,
        // The exchange may have ended when the list is read.
        (None, None) => format!("check its parameters, which were last: {params}"),
    }
}

fn next_step(error: &ApiError, params: &str) -> Option<String> {
    let advice = match error.code {
        _ if let Some(advice) = &error.advice => &**advice,
        -2018 | -2019 => {
            "run `outcry deposit USDT.F=100000`, give a new account more with --funds, or raise the leverage"
        }
        -4164 => NOTIONAL_ADVICE,
        -1013 | -1111 | -4003 | -4014 | -4023 => {
            "round the price and the quantity to the symbol's filters in exchangeInfo, and keep their limits"
        }
        -1021 => {
            return Some(format!(
                "the timestamp must be the time of GET /api/v3/time in milliseconds, and at most recvWindow old. The bot sent: {params}"
            ));
        }
        -1102 if let Some(name) = &error.parameter => {
            return Some(format!(
                "send the parameter {name}; over REST in the query or in a form, not as JSON. The exchange read: {params}"
            ));
        }
        -1106 if let Some(name) = &error.parameter => {
            return Some(format!("leave out the parameter {name}"));
        }
        -1115 => "timeInForce is one of GTC, IOC, FOK; futures also have GTX and GTD",
        -1116 => "type is one of LIMIT, MARKET and the other orderTypes in exchangeInfo",
        -1117 => "side is one of BUY, SELL",
        -1120 => "interval is one of 1m, 3m, 5m, 15m, 30m, 1h, 2h, 4h, 6h, 8h, 12h, 1d, 3d, 1w, 1M",
        -1003 | -1015 => "send fewer requests, and take prices and fills from streams",
        -1100 if error.parameter.as_deref().is_some_and(is_decimal) => {
            "write numbers as plain decimals, without an exponent"
        }
        -2011 => "check the symbol and the id, and follow an order's status before you cancel it",
        -2013 => {
            return Some(format!("this account has no order with this symbol and id: {params}"));
        }
        _ if error.reason == Some(RejectReason::WouldTriggerImmediately) => {
            "put the stop price on the other side of the market"
        }
        -4061 => {
            "change positionSide, or set the mode with --hedge-mode or POST /fapi/v1/positionSide/dual"
        }
        -4120 => {
            "since 2025-12-09 Binance takes conditional orders at /fapi/v1/algoOrder: update the bot or its client library"
        }
        _ => return None,
    };
    Some(advice.to_owned())
}

fn is_decimal(parameter: &str) -> bool {
    let name = parameter.to_ascii_lowercase();
    ["price", "qty", "quantity"].iter().any(|ending| name.ends_with(ending))
}
