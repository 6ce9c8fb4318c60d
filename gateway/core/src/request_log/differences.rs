//! Requests that succeed here, but would not do the same at Binance.

use methods::{Kind, Method};
use protocol::KeyKind;

use super::problems::Problem;

const KIND: &str = "difference";
const OWN_METHODS: [Method; 3] = [Method::Auction, Method::DepthOrders, Method::MyLatency];
const OWN_PARAMETERS: [&str; 3] = ["cancelOnDisconnect", "expireDate", "shortSale"];
const RETIRED_SPOT_STREAMS: [&str; 2] = ["!ticker@arr", "!bookTicker"];
/// Without one of these, an exit can open a position.
const CLOSING_PARAMETERS: [&str; 2] = ["reduceOnly", "closePosition"];

pub(super) fn of_request(
    method: Method,
    is_futures: bool,
    is_for_stock: bool,
    key: Option<KeyKind>,
    params: &[(&str, &str)],
) -> Vec<Problem> {
    let mut found = Vec::new();
    if let Some(kind) = key.filter(|kind| method == Method::Logon && *kind != KeyKind::Ed25519) {
        let text = format!("Binance rejects session.logon with an {} key", kind.as_str());
        let advice = "log on with an Ed25519 key, such as that of --key ed25519 or the demo's $KEY_ED, or sign each request";
        found.push(Problem::new(KIND, text, advice));
    }
    if method.kind() == Kind::ListenKey && !is_futures {
        let text = "Binance rejects requests for spot's listen keys".to_owned();
        found.push(Problem::new(KIND, text, "use userDataStream.subscribe.signature"));
    }
    // Binance has no stocks, so the bot is not meant for it.
    if is_for_stock {
        return found;
    }
    if OWN_METHODS.contains(&method) {
        found.push(extension(&format!("the request {}", method.label())));
    }
    for &(name, value) in params {
        if is_futures {
            found.extend(misspelled(name));
        } else if OWN_PARAMETERS.contains(&name) {
            found.push(extension(&format!("the parameter {name}")));
        } else if name == "timeInForce" && !is_of_binance(value) {
            found.push(extension(&format!("the time in force {value}")));
        }
    }
    found
}

pub(super) fn of_spot_stream(name: &str) -> Option<Problem> {
    let retired = RETIRED_SPOT_STREAMS.iter().find(|retired| name.starts_with(*retired))?;
    let text = format!("Binance has retired the stream {retired}");
    Some(Problem::new(KIND, text, "subscribe to each symbol's stream"))
}

/// An empty value and a JSON null count as not sent.
fn is_of_binance(time_in_force: &str) -> bool {
    ["GTC", "IOC", "FOK", "", "null"].iter().any(|known| known.eq_ignore_ascii_case(time_in_force))
}

fn extension(what: &str) -> Problem {
    let advice = "only this exchange has it, so leave it out if the bot is meant for Binance";
    Problem::new(KIND, format!("Binance rejects {what}"), advice)
}

/// Futures ignore unknown names, here and at Binance.
fn misspelled(name: &str) -> Option<Problem> {
    let (first, second) = name.split_once(['_', '-'])?;
    let joined = [first, second].concat();
    let meant = CLOSING_PARAMETERS.iter().find(|known| known.eq_ignore_ascii_case(&joined))?;
    Some(Problem::new(
        "parameter",
        format!("the parameter {name} is ignored"),
        format!("write {meant}"),
    ))
}
