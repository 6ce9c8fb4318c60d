//! Symbol metadata from a venue: Binance's exchangeInfo, and Bitget's symbols, products, contracts and instruments.
//! Numbers here are in 10^-12 of the venue's own units.

use protocol::feed::FEED_SCALE_MAX;
use protocol::{Amount, InstrumentStatus, Side};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::decimal::Decimal;
use crate::multiplier;
use crate::update::{ContractCoverage, Detail, Listing};
use crate::venue::api_of;

/// 10^-8: the tick and the lot of a symbol whose venue sets none.
pub const FINEST: u128 = 10_000;
/// A multiplier is at most ten to this power.
const MULTIPLIER_EXPONENT_MAX: u32 = 12;

/// The metadata of one symbol.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Description {
    pub venue: String,
    pub market: String,
    pub symbol: String,
    pub base: String,
    pub quote: String,
    pub tick: u128,
    pub lot: u128,
    pub notional_min: u128,
    /// The status of a symbol that the venue does not trade at present.
    #[serde(skip)]
    pub halt: Option<InstrumentStatus>,
    /// For Binance only: the exchangeInfo response, reduced to this symbol.
    pub exchange_info: Option<String>,
}

impl Description {
    /// Returns a price-level listing for each multiplier at which the tick, the lot and `price` can be
    /// represented, the smallest multiplier first.
    pub fn listings(&self, price: u128) -> impl Iterator<Item = Listing> {
        (0..=MULTIPLIER_EXPONENT_MAX)
            .filter_map(move |exponent| self.listing(10_u64.pow(exponent), price))
    }

    /// `None` if the tick, the lot or the price cannot be represented with this multiplier.
    pub fn listing(&self, multiplier: u64, price: u128) -> Option<Listing> {
        let (base, quote) = (asset(&self.base), asset(&self.quote));
        let is_as_described = multiplier == 1 && base == self.base && quote == self.quote;
        Some(Listing {
            venue: self.venue.clone(),
            market: self.market.clone(),
            symbol: self.symbol.clone(),
            base,
            quote,
            multiplier,
            tick: multiplier::price(self.tick, FEED_SCALE_MAX, multiplier)?,
            lot: multiplier::quantity(self.lot, FEED_SCALE_MAX, multiplier)?,
            notional_min: Amount(self.notional_min.div_ceil(FINEST).try_into().ok()?),
            price: multiplier::price(
                price - price.checked_rem(self.tick)?,
                FEED_SCALE_MAX,
                multiplier,
            )?,
            detail: Detail::Levels,
            ticks: Vec::new(),
            candle_ns: 0,
            exchange_info: self.exchange_info.clone().filter(|_| is_as_described),
            contract: ContractCoverage::default(),
        })
    }
}

/// Returns an asset name of capital letters and digits. A non-ASCII name is replaced by its checksum.
pub fn asset(name: &str) -> String {
    let plain: String = name.chars().filter(char::is_ascii_alphanumeric).collect();
    match name.is_ascii() && !plain.is_empty() {
        true => plain.to_ascii_uppercase(),
        false => format!("X{:08X}", crc32fast::hash(name.as_bytes())),
    }
}

/// A parsed response that describes symbols.
#[derive(Debug, Clone)]
pub struct Catalog {
    entries: Vec<Value>,
    /// The fields around `symbols` in Binance's response. `None` if the response is Bitget's.
    envelope: Option<Map<String, Value>>,
}

impl Catalog {
    /// `None` if `body` is not such a response.
    pub fn read(body: &[u8]) -> Option<Catalog> {
        let mut envelope: Map<String, Value> = serde_json::from_slice(body).ok()?;
        match (envelope.remove("symbols"), envelope.remove("data")) {
            (Some(Value::Array(entries)), _) => Some(Catalog { entries, envelope: Some(envelope) }),
            (_, Some(Value::Array(entries)))
                if entries.iter().all(|it| it["baseCoin"].is_string()) =>
            {
                Some(Catalog { entries, envelope: None })
            }
            _ => None,
        }
    }

    /// Returns venue, market and symbol of each entry, as the streams name them.
    pub fn names(&self) -> impl Iterator<Item = [&str; 3]> {
        self.entries.iter().map(|entry| {
            let symbol = entry["symbol"].as_str().unwrap_or("");
            let market = |mark, name| if entry.get(mark).is_some() { name } else { "spot" };
            // Version 1 appends the product to the symbol: `BTCUSDT_UMCBL`.
            let bare = symbol.split_once('_').filter(|(_, product)| product.ends_with("BL"));
            match self.envelope {
                Some(_) => ["binance", market("contractType", "usdm"), symbol],
                None if entry["category"]
                    .as_str()
                    .is_some_and(|name| name.ends_with("-FUTURES")) =>
                {
                    ["bitget", "mix", symbol]
                }
                None => ["bitget", market("pricePlace", "mix"), bare.map_or(symbol, |it| it.0)],
            }
        })
    }

    /// Returns the description of one of [`Catalog::names`]. The error names the invalid field.
    pub fn find(&self, name: [&str; 3]) -> Result<Option<Description>, String> {
        let wanted = [api_of(name[0]), name[1], name[2]];
        let Some((_, entry)) = self.names().zip(&self.entries).find(|(it, _)| *it == wanted) else {
            return Ok(None);
        };
        let [venue, market, symbol] = name.map(str::to_owned);
        let found = if self.envelope.is_some() { of_binance(entry)? } else { of_bitget(entry)? };
        let exchange_info = self.envelope.clone().map(|mut single| {
            single.remove("sors");
            single.insert("symbols".to_owned(), Value::Array(vec![entry.clone()]));
            Value::Object(single).to_string()
        });
        Ok(Some(Description { venue, market, symbol, exchange_info, halt: halt(entry), ..found }))
    }
}

fn halt(entry: &Value) -> Option<InstrumentStatus> {
    match entry["status"].as_str().or(entry["symbolStatus"].as_str())? {
        "TRADING" | "online" | "normal" | "limit_open" | "limit_close" | "gray" => None,
        "HALT" | "halt" | "maintain" | "restrictedAPI" => Some(InstrumentStatus::Halt),
        "CANCEL_ONLY" => Some(InstrumentStatus::CancelOnly),
        _ => Some(InstrumentStatus::Break),
    }
}

fn of_binance(entry: &Value) -> Result<Description, String> {
    let filters = entry["filters"].as_array().ok_or("no `filters`")?;
    let of = |kind: &str, field| {
        filters.iter().find(|it| it["filterType"] == kind).map_or(Ok(None), |it| number(it, field))
    };
    let of_spot = of("NOTIONAL", "minNotional")?.max(of("MIN_NOTIONAL", "minNotional")?);
    Ok(Description {
        base: text(entry, "baseAsset")?,
        quote: text(entry, "quoteAsset")?,
        tick: of("PRICE_FILTER", "tickSize")?.unwrap_or(FINEST),
        lot: of("LOT_SIZE", "stepSize")?.unwrap_or(FINEST),
        notional_min: of_spot.or(of("MIN_NOTIONAL", "notional")?).unwrap_or(0),
        ..Description::default()
    })
}

fn of_bitget(entry: &Value) -> Result<Description, String> {
    let quote = text(entry, "quoteCoin")?;
    let steps = integer(&entry["priceEndStep"]).unwrap_or(1).max(1);
    let lot = last_place(entry, ["quantityPrecision", "quantityScale", "volumePlace"])?;
    let tick =
        last_place(entry, ["pricePrecision", "priceScale", "pricePlace"])? * u128::from(steps);
    Ok(Description {
        base: text(entry, "baseCoin")?,
        tick: number(entry, "priceMultiplier")?.unwrap_or(tick),
        lot: number(entry, "sizeMultiplier")?
            .or(number(entry, "quantityMultiplier")?)
            .unwrap_or(lot),
        notional_min: number(entry, "minTradeUSDT")?
            .or(number(entry, "minOrderAmount")?)
            .filter(|_| quote == "USDT")
            .unwrap_or(0),
        quote,
        ..Description::default()
    })
}

/// Returns the symbol and last price from a ticker of either venue. The price is 0 if there is none.
pub fn last_price(body: &[u8]) -> Result<(String, u128), String> {
    let response: Value =
        serde_json::from_slice(body).map_err(|error| format!("no JSON: {error}"))?;
    let (ticker, field) = match response.pointer("/data/0") {
        None => (&response, "price"),
        Some(ticker) if ticker.get("lastPrice").is_some() => (ticker, "lastPrice"),
        Some(ticker) => (ticker, "lastPr"),
    };
    Ok((text(ticker, "symbol")?, number(ticker, field)?.unwrap_or(0)))
}

/// Returns the time of either venue's clock, in nanoseconds.
pub fn server_time(body: &[u8]) -> Option<u64> {
    let response: Value = serde_json::from_slice(body).ok()?;
    let time = response.get("serverTime").or(response.pointer("/data/serverTime"))?;
    unsigned(time)?.checked_mul(protocol::MILLISECOND_NS)
}

/// A trade as a venue's REST API lists it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListedTrade {
    pub id: u64,
    pub taker: Side,
    pub price: u128,
    pub quantity: u128,
}

/// Returns the trades in either venue's list.
pub fn listed_trades(body: &[u8]) -> Result<Vec<ListedTrade>, String> {
    let response: Value = serde_json::from_slice(body).unwrap_or_default();
    let trades = response.get("data").unwrap_or(&response).as_array().ok_or("no list of trades")?;
    let listed = |trade: &Value| {
        let id = ["a", "tradeId", "execId"].iter().find_map(|field| unsigned(trade.get(field)?));
        Ok(ListedTrade {
            id: id.ok_or("a trade without an id")?,
            taker: listed_taker(trade).ok_or("a trade without a side")?,
            price: number(trade, "p")?.or(number(trade, "price")?).ok_or("no price")?,
            quantity: number(trade, "q")?.or(number(trade, "size")?).ok_or("no quantity")?,
        })
    };
    trades.iter().map(listed).collect()
}

/// Binance says whether the buyer was the maker. Bitget names the taker's side, in some lists with a capital letter.
fn listed_taker(trade: &Value) -> Option<Side> {
    if let Some(is_buyer_maker) = trade["m"].as_bool() {
        return Some(if is_buyer_maker { Side::Sell } else { Side::Buy });
    }
    match trade["side"].as_str()? {
        "buy" | "Buy" => Some(Side::Buy),
        "sell" | "Sell" => Some(Side::Sell),
        _ => None,
    }
}

/// Returns the mark price in Binance's response, which is one object or a list. `None` if the list is empty.
pub fn mark_price(body: &[u8]) -> Result<Option<u128>, String> {
    let response: Value = serde_json::from_slice(body).unwrap_or_default();
    let Some(entry) = response.as_array().map_or(Some(&response), |list| list.first()) else {
        return Ok(None);
    };
    Ok(Some(number(entry, "markPrice")?.ok_or("no mark price")?))
}

fn unsigned(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

fn text(entry: &Value, field: &str) -> Result<String, String> {
    entry[field].as_str().map(str::to_owned).ok_or_else(|| format!("no `{field}`"))
}

fn integer(value: &Value) -> Option<u32> {
    unsigned(value)?.try_into().ok()
}

/// `None` if the field is missing or 0.
fn number(entry: &Value, field: &str) -> Result<Option<u128>, String> {
    let Some(value) = entry.get(field).filter(|it| !it.is_null() && *it != "") else {
        return Ok(None);
    };
    let decimal = value.as_str().and_then(|text| Decimal::parse(text.as_bytes()));
    let decimal = decimal.ok_or_else(|| format!("`{field}` is not a decimal string"))?;
    let count =
        decimal.at_scale(FEED_SCALE_MAX).map_err(|misfit| format!("`{field}`: {misfit}"))?;
    Ok((count > 0).then_some(count))
}

/// Returns 10^-n, where n is the number of decimal places in one of these fields.
fn last_place(entry: &Value, fields: [&str; 3]) -> Result<u128, String> {
    let found = fields.iter().find_map(|field| Some((field, integer(&entry[field])?)));
    let (field, places) = found.ok_or_else(|| format!("no `{}`", fields[0]))?;
    match u32::from(FEED_SCALE_MAX).checked_sub(places) {
        Some(exponent) => Ok(10_u128.pow(exponent)),
        None => Err(format!(
            "`{field}`: {places} decimal places, and a book has at most {FEED_SCALE_MAX}"
        )),
    }
}
