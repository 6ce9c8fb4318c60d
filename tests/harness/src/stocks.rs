//! The file of the shipped stock exchange, with edits.

use markets::demo_stocks::CONFIGURATION;
use serde_json::Value;

use crate::api::rows;
use crate::child::Server;

/// A text of the shipped file, and one that may replace it.
pub const EDITS: [(&str, &str); 12] = [
    ("tick_size = \"0.01\"", "tick_size = \"0.001\""),
    ("reference_price = \"20\"", "reference_price = \"150\""),
    ("time = \"09:30\"", "time = \"10:30\""),
    ("holiday_rules = \"NYSE\"", "holiday_rules = \"NONE\""),
    ("max_qty = 1000000", "max_qty = 500"),
    ("multiplier_up = \"1.2\"", "multiplier_up = \"1.5\""),
    ("volatility_band = \"0.1\"", "volatility_band = \"0.2\""),
    ("taker = \"0.03%\"", "taker = \"0.05%\""),
    ("asset = \"quote\"", "asset = \"received\""),
    ("day_quantity_max = 1000000", "day_quantity_max = 7000"),
    ("\"STK100\",", "\"STK100\", \"STK101\","),
    ("# generated = true ", "generated = false "),
];

pub fn file(is_edited: &[bool], has_days: bool) -> String {
    let mut text =
        CONFIGURATION.replace("127.0.0.1:9090", "127.0.0.1:0").replace("cores = \"auto\"", "");
    for ((old, new), _) in EDITS.iter().zip(is_edited).filter(|(_, is_edited)| **is_edited) {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    if !has_days {
        text = text.replace("daily_price_limit = \"0.3\"", "trading_days = false");
    }
    text
}

pub fn entry_of(server: &Server, symbol: &str) -> Value {
    let instruments = server.admin("GET", "instruments", &Value::Null).ok();
    rows(&instruments).iter().find(|instrument| instrument["symbol"] == symbol).unwrap().clone()
}
