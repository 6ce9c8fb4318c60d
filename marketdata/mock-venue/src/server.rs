//! A server on loopback with the routes and streams that the feed's adapters use. One port has both venues.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use axum::Router;
use axum::extract::ws::{Message, WebSocket};
use axum::extract::{State, WebSocketUpgrade};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::serve::ListenerExt;
use marketdata::Interval;
use marketdata::steering::{Outage, Steering};
use protocol::{MILLISECOND_NS, Stamp};
use serde_json::{Value, json};
use tokio::sync::oneshot;

use crate::followed::FollowedPrices;
use crate::market::{Api, Market, STEP_NS};
use crate::recording::Subscription;
use crate::{binance, bitget, recent_trades};

const BITGET_STREAM_PATH: &str = "/v2/ws/public";
const ROWS_MAX: usize = 5_000;
/// The most symbols of one connection.
const SUBSCRIPTIONS_MAX: usize = 100;
/// How often a request that is held back looks whether the outage has ended.
const OUTAGE_POLL_INTERVAL: Duration = Duration::from_millis(10);
const UNKNOWN_SYMBOL: &str = "a generated symbol ends with a usual quote asset, as BTCUSDT does";

#[derive(Debug, Clone, Copy)]
pub struct ServerOptions {
    /// How late its data is, as on a long way.
    pub delay: Duration,
    pub has_candles: bool,
    pub followed: Option<&'static FollowedPrices>,
    pub steering: Option<&'static Steering>,
}

/// A running server. It stops when this is dropped.
#[derive(Debug)]
pub struct MockVenue {
    address: SocketAddr,
    _stop: oneshot::Sender<()>,
}

impl MockVenue {
    pub fn start(options: ServerOptions) -> io::Result<MockVenue> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let runtime = tokio::runtime::Builder::new_current_thread()
            .max_blocking_threads(1)
            .enable_all()
            .build()?;
        let (stop, stopped) = oneshot::channel();
        let router = Router::new()
            .route("/stream", get(stream_of_binance))
            .route(BITGET_STREAM_PATH, get(stream_of_bitget))
            .fallback(rest)
            .with_state(options);
        let serve = async move {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            let listener = listener.tap_io(|socket| drop(socket.set_nodelay(true)));
            tokio::select! {
                served = axum::serve(listener, router) => served,
                _ = stopped => Ok(()),
            }
        };
        thread::Builder::new()
            .name("mock venue".to_owned())
            .spawn(move || runtime.block_on(serve))?;
        Ok(MockVenue { address, _stop: stop })
    }

    pub fn ws_url(&self, api: Api) -> String {
        let path = if api == Api::Bitget { BITGET_STREAM_PATH } else { "" };
        format!("ws://{}{path}", self.address)
    }

    pub fn rest_url(&self) -> String {
        format!("http://{}", self.address)
    }
}

fn since_1970() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}

impl ServerOptions {
    /// The time of the newest data that a client can have.
    fn now(&self) -> Stamp {
        Stamp(since_1970().saturating_sub(self.delay).as_nanos() as u64)
    }

    fn market(&self, api: Api, symbol: &str) -> Option<Market> {
        Some(Market::new(api, symbol)?.following(self.followed, self.steering))
    }

    fn outage(&self, api: Api, step: u64) -> Option<Outage> {
        self.steering?.at(step).outages.get(api.venue()).map(|(outage, _)| *outage)
    }

    /// A rejected request would make the feed back off, and so delay the end of the outage.
    async fn hold_during_outage(&self, api: Api) {
        while self.outage(api, self.now().0 / STEP_NS).is_some() {
            tokio::time::sleep(OUTAGE_POLL_INTERVAL).await;
        }
    }
}

fn api_of(uri: &Uri) -> Api {
    if uri.path().starts_with("/api/v2/") { Api::Bitget } else { Api::Binance }
}

fn parameter<'a>(uri: &'a Uri, name: &str) -> Option<&'a str> {
    uri.query()?.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

async fn rest(State(options): State<ServerOptions>, uri: Uri) -> Response {
    options.hold_during_outage(api_of(&uri)).await;
    let is_for_candles = uri.path().ends_with("/klines") || uri.path().ends_with("/candles");
    let response = move || match respond(options, &uri) {
        Ok(body) => body.to_string().into_response(),
        Err(reason) => (StatusCode::BAD_REQUEST, reason).into_response(),
    };
    if !is_for_candles {
        return response();
    }
    // Candles take long to generate, and a mirror withdraws its book if the stream waits for them.
    let generated = tokio::task::spawn_blocking(response).await;
    generated.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

fn respond(options: ServerOptions, uri: &Uri) -> Result<Value, &'static str> {
    if uri.path().ends_with("/time") {
        return Ok(json!({ "serverTime": since_1970().as_millis() as u64 }));
    }
    let symbol = parameter(uri, "symbol").unwrap_or_default();
    let market = options.market(api_of(uri), symbol).ok_or(UNKNOWN_SYMBOL)?;
    let now = options.now();
    let step = now.0 / STEP_NS;
    let number = |name| parameter(uri, name).and_then(|text| text.parse::<u64>().ok());
    let limit = number("limit").map_or(ROWS_MAX, |limit| ROWS_MAX.min(limit as usize));
    let end = number("endTime").map_or(now, |ms| Stamp(ms.saturating_mul(MILLISECOND_NS)));
    let candles =
        |interval| market.candles(interval, if options.has_candles { limit } else { 0 }, end, now);
    let price = market.best_bid(step).to_string();
    Ok(match uri.path() {
        binance::DESCRIPTION_PATH => binance::description(&market),
        binance::SNAPSHOT_PATH => binance::snapshot(&market, step, limit),
        "/api/v3/ticker/price" => json!({ "symbol": symbol, "price": price }),
        "/api/v3/aggTrades" => recent_trades::of_binance(&market, step, limit),
        "/api/v2/spot/market/fills" => recent_trades::of_bitget(&market, step, limit),
        "/api/v3/klines" => {
            let interval =
                parameter(uri, "interval").and_then(Interval::parse).ok_or("no such interval")?;
            candles(interval)
                .iter()
                .map(|(open, candle)| binance::candle(interval, *open, candle))
                .collect()
        }
        bitget::DESCRIPTION_PATH => bitget::description(&market),
        "/api/v2/spot/market/tickers" => {
            bitget::response(&json!([{ "symbol": symbol, "lastPr": price }]))
        }
        "/api/v2/spot/market/candles" => {
            let interval = parameter(uri, "granularity")
                .and_then(bitget::interval)
                .ok_or("no such granularity")?;
            bitget::response(
                &candles(interval)
                    .iter()
                    .map(|(open, candle)| bitget::candle(*open, candle))
                    .collect(),
            )
        }
        _ => return Err("no such route"),
    })
}

async fn stream_of_binance(
    State(options): State<ServerOptions>,
    uri: Uri,
    upgrade: WebSocketUpgrade,
) -> Response {
    options.hold_during_outage(Api::Binance).await;
    let mut connection = Connection::new(options, Api::Binance);
    let streams = parameter(&uri, "streams").unwrap_or_default().split('/');
    let symbols = streams.filter_map(|stream| stream.strip_suffix("@depth@100ms"));
    let markets = symbols.filter_map(|symbol| options.market(Api::Binance, &symbol.to_uppercase()));
    markets.for_each(|market| connection.subscribe(market));
    upgrade.on_upgrade(|socket| async { drop(connection.serve(socket).await) })
}

async fn stream_of_bitget(
    State(options): State<ServerOptions>,
    upgrade: WebSocketUpgrade,
) -> Response {
    options.hold_during_outage(Api::Bitget).await;
    let connection = Connection::new(options, Api::Bitget);
    upgrade.on_upgrade(|socket| async { drop(connection.serve(socket).await) })
}

struct Connection {
    options: ServerOptions,
    api: Api,
    subscriptions: Vec<Subscription>,
    /// The last step that was handled, and the outage in it.
    step: u64,
    outage: Option<Outage>,
}

impl Connection {
    fn new(options: ServerOptions, api: Api) -> Connection {
        let step = options.now().0 / STEP_NS;
        Connection { options, api, subscriptions: Vec::new(), step, outage: None }
    }

    fn subscribe(&mut self, market: Market) {
        self.subscriptions.retain(|known| known.market.symbol() != market.symbol());
        if self.subscriptions.len() < SUBSCRIPTIONS_MAX {
            self.subscriptions.push(Subscription::after(market, self.step));
        }
    }

    async fn serve(mut self, mut socket: WebSocket) -> Result<(), axum::Error> {
        while self.outage != Some(Outage::Disconnect) {
            let early_ns = ((self.step + 1) * STEP_NS).saturating_sub(self.options.now().0);
            let texts = tokio::select! {
                // Reading would answer pings and requests for snapshots.
                received = socket.recv(), if self.outage.is_none() => match received.transpose()? {
                    None | Some(Message::Close(_)) => return Ok(()),
                    Some(Message::Text(text)) => self.handle_request_of_bitget(&text),
                    Some(_) => Vec::new(),
                },
                () = tokio::time::sleep(Duration::from_nanos(early_ns)) => self.next_step(),
            };
            for text in texts {
                socket.send(Message::text(text)).await?;
            }
        }
        Ok(())
    }

    fn next_step(&mut self) -> Vec<String> {
        self.step += 1;
        let before = std::mem::replace(&mut self.outage, self.options.outage(self.api, self.step));
        if matches!(self.outage, Some(Outage::Silence | Outage::Disconnect)) {
            return Vec::new();
        }
        let messages =
            self.subscriptions.iter_mut().flat_map(|subscription| subscription.messages(self.step));
        let texts = messages.map(|message| message.to_string()).collect();
        let is_skipped = self.outage == Some(Outage::Gap) && before.is_none();
        if is_skipped { Vec::new() } else { texts }
    }

    /// A subscription to a book includes its trades. An `unsubscribe` is ignored, because a `subscribe` follows it.
    fn handle_request_of_bitget(&mut self, text: &str) -> Vec<String> {
        let Ok(request) = serde_json::from_str::<Value>(text) else {
            return vec!["pong".to_owned()];
        };
        let arguments = request["args"].as_array().filter(|_| request["op"] == "subscribe");
        let books =
            arguments.into_iter().flatten().filter(|argument| argument["channel"] == "books");
        let respond = |argument: &Value| {
            let symbol = argument["instId"].as_str().unwrap_or_default();
            let Some(market) = self.options.market(Api::Bitget, symbol) else {
                return json!({ "event": "error", "arg": argument, "code": 30001, "msg": UNKNOWN_SYMBOL });
            };
            let snapshot = bitget::snapshot(&market, self.step);
            self.subscribe(market);
            snapshot
        };
        books.map(respond).map(|response| response.to_string()).collect()
    }
}
