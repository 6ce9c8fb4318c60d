//! The bots of perpetual contracts: a maker that quotes around the mark price, and a taker.
//!
//! They work in rounds, and send one request at a time to the WebSocket API of futures.

use std::convert::Infallible;
use std::time::Duration;

use protocol::random::Random;
use protocol::{Price, Quantity, Side};
use sdk::{Credentials, Endpoint, Rest, unix_ms};
use serde_json::{Value, json};

use super::back_off::BackOff;
use super::market::BotSymbol;
use super::options::BotOptions;
use super::pace::{Pace, TAKER_SLOWDOWN};
use crate::connection::{Connection, ConnectionError};

const API_PATH: &str = "/ws-fapi/v1?returnRateLimits=false";
/// The time between two rounds at full speed.
const ROUND: Duration = Duration::from_millis(200);
/// The pause after a rejected order, as in a halt.
const REJECTION_PAUSE: Duration = Duration::from_secs(1);

/// The maker has one order per side between each two of these distances from the mark, in parts per million.
const BANDS_PPM: [u64; 12] =
    [20, 100, 200, 350, 600, 1_000, 1_700, 3_000, 5_000, 9_000, 16_000, 30_000];
const MILLION: u128 = 1_000_000;
/// The taker tends to reduce its position, and always does so beyond this many usual quantities.
const TAKER_POSITION_MAX: i128 = 100;
/// How far from the mark the taker trades. After a jump the maker has no quotes for a moment, and a market order would
/// fill a user's distant order.
const TAKER_REACH_PPM: u128 = 3_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Maker,
    Taker,
}

/// A resting order of the maker.
#[derive(Debug, Clone, Copy)]
struct Quote {
    id: u64,
    side: Side,
    price: Price,
}

impl Quote {
    fn from_order(order: &Value) -> Option<Quote> {
        Some(Quote {
            id: order["orderId"].as_u64()?,
            side: if order["side"] == "BUY" { Side::Buy } else { Side::Sell },
            price: Price::parse(order["price"].as_str()?).ok()?,
        })
    }
}

/// What a bot knows of one contract.
struct Book<'a> {
    symbol: &'a BotSymbol,
    quotes: Vec<Quote>,
    mark: Price,
    position: i128,
}

/// Runs one bot, and reconnects to the next node whenever its connection is lost.
pub(super) async fn run(role: Role, options: &BotOptions, report: &impl Fn(&str)) {
    let mut bot = FuturesBot { role, options, random: Random::lane(options.seed, 3 + role as u64) };
    let nodes = options.ws.iter().filter(|_| !options.contracts.is_empty());
    let mut back_off = BackOff::default();
    for ws in nodes.cycle() {
        let Ok(endpoint) = Endpoint::parse(ws) else { return };
        let mut rounds = 0;
        let Err(lost) = bot.trade(ws, &endpoint, &mut rounds).await;
        let report_failure = || report(&format!("futures {}: {lost}; trying again", bot.name()));
        back_off.wait(rounds > 0, report_failure).await;
    }
}

struct FuturesBot<'a> {
    role: Role,
    options: &'a BotOptions,
    random: Random,
}

impl FuturesBot<'_> {
    fn name(&self) -> &'static str {
        if self.role == Role::Maker { "maker" } else { "taker" }
    }

    fn credentials(&self) -> &Credentials {
        if self.role == Role::Maker { &self.options.maker } else { &self.options.taker }
    }

    async fn trade(
        &mut self,
        ws: &str,
        endpoint: &Endpoint,
        rounds: &mut u64,
    ) -> Result<Infallible, ConnectionError> {
        let mut connection = Connection::open(endpoint, API_PATH).await?;
        connection.logon(self.credentials()).await?;
        let symbols = self.options.contracts.iter().filter(|it| it.is_usable());
        let mut books: Vec<Book<'_>> = symbols.map(Book::new).collect();
        let pace =
            Pace::of(self.options, if self.role == Role::Maker { 1 } else { TAKER_SLOWDOWN });
        loop {
            let round = *rounds;
            for book in
                books.iter_mut().filter(|book| pace.is_due(round, &book.symbol.symbol, true))
            {
                let outcome = match self.role {
                    Role::Maker => self.quote(ws, &mut connection, book).await,
                    Role::Taker => self.take(&mut connection, book).await,
                };
                match outcome {
                    Err(ConnectionError::Rejected(_)) => tokio::time::sleep(REJECTION_PAUSE).await,
                    outcome => outcome?,
                }
            }
            if let (0, Role::Maker, Some(opened)) = (*rounds, self.role, &self.options.opened) {
                // Nobody may be waiting.
                let _ = opened.try_send(());
            }
            *rounds += 1;
            tokio::time::sleep(ROUND).await;
        }
    }

    /// Cancels the quotes that have left their band, and fills the empty bands.
    async fn quote(
        &mut self,
        ws: &str,
        connection: &mut Connection,
        book: &mut Book<'_>,
    ) -> Result<(), ConnectionError> {
        let has_traded = book.read_position(connection).await?;
        if book.quotes.is_empty() || !book.drop_filled(connection, has_traded).await? {
            book.quotes = self.open_quotes(ws, book.symbol).await?;
        }
        let (mut taken, mut misplaced) = (Vec::new(), Vec::new());
        for quote in &book.quotes {
            match band_of(book.mark, quote).filter(|band| !taken.contains(&(quote.side, *band))) {
                Some(band) => taken.push((quote.side, band)),
                None => misplaced.push(quote.id),
            }
        }
        for id in misplaced {
            book.quotes.retain(|it| it.id != id);
            match book.call(connection, "order.cancel", json!({ "orderId": id })).await {
                // It was filled meanwhile.
                Err(ConnectionError::Rejected(_)) => {}
                outcome => drop(outcome?),
            }
        }
        for band in 0..BANDS_PPM.len() - 1 {
            for side in [Side::Buy, Side::Sell] {
                if !taken.contains(&(side, band)) {
                    self.place_quote(connection, book, side, band).await?;
                }
            }
        }
        Ok(())
    }

    async fn place_quote(
        &mut self,
        connection: &mut Connection,
        book: &mut Book<'_>,
        side: Side,
        band: usize,
    ) -> Result<(), ConnectionError> {
        let (symbol, ppm) =
            (book.symbol, self.random.between(BANDS_PPM[band], BANDS_PPM[band + 1]));
        let distance = u128::from(book.mark.0) * u128::from(ppm) / MILLION;
        let price = symbol.away(side, book.mark, Price(distance as u64));
        let mut quote = Quote { id: 0, side, price };
        if band_of(book.mark, &quote) != Some(band) {
            // The tick is too coarse for this price.
            return Ok(());
        }
        let percent = self.random.between(50, 150) * (2 + band as u64).pow(2);
        let order = json!({
            "side": side.as_str(), "type": "LIMIT", "timeInForce": "GTC", "price": price.to_string(),
            "quantity": symbol.share(price, percent).to_string(),
        });
        let placed = book.call(connection, "order.place", order).await?;
        quote.id = placed["orderId"].as_u64().unwrap_or_default();
        book.quotes.push(quote);
        Ok(())
    }

    /// The WebSocket API has no method for this.
    async fn open_quotes(
        &self,
        ws: &str,
        symbol: &BotSymbol,
    ) -> Result<Vec<Quote>, ConnectionError> {
        let (base, symbol) = (ws.replacen("ws", "http", 1), symbol.symbol.clone());
        let credentials = self.credentials().clone();
        let sent = tokio::task::spawn_blocking(move || {
            let (path, parameters) = ("/fapi/v1/openOrders", [("symbol", symbol.as_str())]);
            Rest::new(&base).signed(&credentials, "GET", path, &parameters)
        });
        match sent.await {
            Ok(Ok(it)) if it.status == 200 => {
                let orders = it.json().unwrap_or_default();
                Ok(orders.as_array().into_iter().flatten().filter_map(Quote::from_order).collect())
            }
            Ok(Ok(it)) => Err(ConnectionError::Rejected(sdk::Rejection::of(
                "openOrders",
                it.text().as_bytes(),
            ))),
            _ => Err(ConnectionError::Closed),
        }
    }

    async fn take(
        &mut self,
        connection: &mut Connection,
        book: &mut Book<'_>,
    ) -> Result<(), ConnectionError> {
        book.read_position(connection).await?;
        let limit = i128::from(book.symbol.order_quantity.0) * TAKER_POSITION_MAX;
        let buy_percent = (50 - 50 * book.position / limit).clamp(0, 100) as u64;
        let side = if self.random.chance(buy_percent, 100) { Side::Buy } else { Side::Sell };
        let quantity = book.symbol.share(book.mark, self.random.between(10, 120));
        let reach = u128::from(book.mark.0) * TAKER_REACH_PPM / MILLION;
        let reach = Price(reach as u64).max(book.symbol.tick);
        let price = book.symbol.away(side.opposite(), book.mark, reach);
        let order = json!({
            "side": side.as_str(), "type": "LIMIT", "timeInForce": "IOC", "price": price.to_string(),
            "quantity": quantity.to_string(),
        });
        book.call(connection, "order.place", order).await.map(drop)
    }
}

impl<'a> Book<'a> {
    fn new(symbol: &'a BotSymbol) -> Book<'a> {
        Book { symbol, quotes: Vec::new(), mark: symbol.reference_price, position: 0 }
    }

    /// Sends a request about this contract, and returns its result.
    async fn call(
        &self,
        connection: &mut Connection,
        method: &'static str,
        mut parameters: Value,
    ) -> Result<Value, ConnectionError> {
        parameters["symbol"] = self.symbol.symbol.as_str().into();
        parameters["timestamp"] = unix_ms().into();
        match connection.call(method, &parameters.to_string()).await {
            Ok(response) => {
                let mut response: Value = serde_json::from_str(&response).unwrap_or_default();
                Ok(response.get_mut("result").map(Value::take).unwrap_or_default())
            }
            // The order may exist, so the bot starts again.
            Err(ConnectionError::Rejected(rejection)) if rejection.status >= 500 => {
                Err(ConnectionError::UnknownOutcome { status: 503 })
            }
            Err(error) => Err(error),
        }
    }

    /// Reads the mark and the position. Returns whether the position has changed.
    async fn read_position(
        &mut self,
        connection: &mut Connection,
    ) -> Result<bool, ConnectionError> {
        let rows = self.call(connection, "account.position", json!({})).await?;
        let text = |field: &str| rows[0][field].as_str().unwrap_or_default();
        self.mark = Price::parse(text("markPrice")).unwrap_or(self.mark);
        let amount = text("positionAmt");
        let (sign, size) = amount.strip_prefix('-').map_or((1, amount), |size| (-1, size));
        let position = sign * i128::from(Quantity::parse(size).map_or(0, |it| it.0));
        Ok(std::mem::replace(&mut self.position, position) != position)
    }

    /// Forgets the filled quotes, from the best price on. Returns false if somebody else has canceled one.
    async fn drop_filled(
        &mut self,
        connection: &mut Connection,
        has_traded: bool,
    ) -> Result<bool, ConnectionError> {
        // An operator cancels both sides, so without a trade one of them tells enough.
        for side in [Side::Buy, Side::Sell].into_iter().take(1 + usize::from(has_traded)) {
            while let Some(id) = self.best(side) {
                let order =
                    match self.call(connection, "order.status", json!({ "orderId": id })).await {
                        Err(ConnectionError::Rejected(_)) => return Ok(false),
                        order => order?,
                    };
                match order["status"].as_str() {
                    Some("NEW" | "PARTIALLY_FILLED") => break,
                    Some("FILLED") => self.quotes.retain(|it| it.id != id),
                    _ => return Ok(false),
                }
            }
        }
        Ok(true)
    }

    fn best(&self, side: Side) -> Option<u64> {
        let quotes = self.quotes.iter().filter(|it| it.side == side);
        let best = match side {
            Side::Buy => quotes.max_by_key(|it| it.price),
            Side::Sell => quotes.min_by_key(|it| it.price),
        };
        best.map(|it| it.id)
    }
}

/// The band in which a quote lies; `None` if it is too near, too far or on the wrong side of the mark.
fn band_of(mark: Price, quote: &Quote) -> Option<usize> {
    let distance = match quote.side {
        Side::Buy => mark.0.checked_sub(quote.price.0)?,
        Side::Sell => quote.price.0.checked_sub(mark.0)?,
    };
    let ppm = u64::try_from(u128::from(distance) * MILLION / u128::from(mark.0.max(1))).ok()?;
    BANDS_PPM.windows(2).position(|band| (band[0]..band[1]).contains(&ppm))
}
