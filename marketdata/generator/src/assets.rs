//! The starting price and the volatility of each asset, against the US dollar.

use protocol::hash::hash_bytes;

const DOLLARS: [&str; 9] = ["USD", "USDT", "USDC", "FDUSD", "BUSD", "TUSD", "USDP", "USD1", "DAI"];

/// Name, starting price, volatility per year, and correlation with the whole market.
const COINS: [(&str, f64, f64, f64); 24] = [
    ("BTC", 60_000.0, 0.50, 0.92),
    ("ETH", 3_000.0, 0.70, 0.89),
    ("BNB", 600.0, 0.55, 0.78),
    ("LTC", 100.0, 0.80, 0.74),
    ("SOL", 150.0, 0.85, 0.86),
    ("XRP", 2.0, 0.85, 0.78),
    ("DOGE", 0.15, 0.95, 0.84),
    ("ADA", 0.7, 0.95, 0.82),
    ("TRX", 0.25, 0.45, 0.50),
    ("LINK", 15.0, 0.95, 0.84),
    ("AVAX", 25.0, 0.95, 0.82),
    ("DOT", 7.0, 0.90, 0.80),
    ("BCH", 400.0, 0.80, 0.72),
    ("SUI", 3.0, 1.10, 0.78),
    ("TON", 3.0, 0.80, 0.66),
    ("XLM", 0.3, 0.95, 0.76),
    ("UNI", 8.0, 1.10, 0.76),
    ("NEAR", 3.0, 1.05, 0.80),
    ("ATOM", 5.0, 0.90, 0.78),
    ("ETC", 20.0, 0.85, 0.82),
    ("AAVE", 200.0, 1.00, 0.78),
    ("SHIB", 0.000_015, 0.95, 0.80),
    ("PEPE", 0.000_01, 1.30, 0.80),
    ("PAXG", 2_500.0, 0.18, 0.10),
];

/// Name and starting price of currencies other than the dollar.
const CURRENCIES: [(&str, f64); 6] =
    [("EUR", 1.1), ("GBP", 1.25), ("AUD", 0.65), ("JPY", 0.006_5), ("BRL", 0.18), ("TRY", 0.025)];
const CURRENCY_VOLATILITY: f64 = 0.1;

const OTHER_VOLATILITY: f64 = 1.05;
const OTHER_CORRELATION: f64 = 0.74;
/// A coin that the table lacks gets one of these starting prices, by its name.
const OTHER_PRICES: [f64; 8] = [0.02, 0.08, 0.2, 0.5, 1.5, 4.0, 12.0, 40.0];

/// A stock gets one of these volatilities, by its name.
const STOCK_VOLATILITIES: [f64; 5] = [0.2, 0.25, 0.3, 0.35, 0.45];
const STOCK_CORRELATION: f64 = 0.55;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Asset {
    /// Selects the asset's own random numbers.
    pub(crate) key: u64,
    pub(crate) price: f64,
    /// The volatility per year that comes from the whole market, and the volatility of its own.
    pub(crate) market_volatility: f64,
    pub(crate) own_volatility: f64,
    /// Coins and stocks do, and currencies do not.
    pub(crate) follows_trend: bool,
}

/// Whether an asset is the dollar, a stablecoin of it, or the futures wallet of one.
pub fn is_dollar(name: &str) -> bool {
    DOLLARS.contains(&without_wallet_suffix(name))
}

fn without_wallet_suffix(name: &str) -> &str {
    name.strip_suffix(".F").unwrap_or(name)
}

impl Asset {
    /// Per year.
    pub(crate) fn variance(&self) -> f64 {
        self.market_volatility * self.market_volatility + self.own_volatility * self.own_volatility
    }

    pub(crate) fn named(name: &str) -> Asset {
        let name = without_wallet_suffix(name);
        // Binance lists cheap coins in bundles, such as 1000PEPE.
        if let Some(coin) = name.strip_prefix("1000") {
            let single = Asset::named(coin);
            return Asset { price: single.price * 1_000.0, ..single };
        }
        let key = hash_bytes(name.as_bytes(), 0);
        let currency = |price, own_volatility| Asset {
            key,
            price,
            market_volatility: 0.0,
            own_volatility,
            follows_trend: false,
        };
        if is_dollar(name) {
            return currency(1.0, 0.0);
        }
        if let Some(&(_, price)) = CURRENCIES.iter().find(|(known, _)| *known == name) {
            return currency(price, CURRENCY_VOLATILITY);
        }
        let other_price = OTHER_PRICES[(key % OTHER_PRICES.len() as u64) as usize];
        let other = (name, other_price, OTHER_VOLATILITY, OTHER_CORRELATION);
        let known = COINS.iter().copied().find(|(known, ..)| *known == name);
        let (_, price, volatility, correlation) = known.unwrap_or(other);
        Asset::in_market(key, price, volatility, correlation)
    }

    /// Its starting price comes from its instrument.
    pub(crate) fn stock(name: &str) -> Asset {
        let key = hash_bytes(name.as_bytes(), 0);
        let volatility = STOCK_VOLATILITIES[(key % STOCK_VOLATILITIES.len() as u64) as usize];
        Asset::in_market(key, 1.0, volatility, STOCK_CORRELATION)
    }

    fn in_market(key: u64, price: f64, volatility: f64, correlation: f64) -> Asset {
        Asset {
            key,
            price,
            market_volatility: volatility * correlation,
            own_volatility: volatility * (1.0 - correlation * correlation).sqrt(),
            follows_trend: true,
        }
    }
}
