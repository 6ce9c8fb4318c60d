//! Recognizes the sample candles of the README. Nothing in such a file can say that its prices are made up.

use std::fs;
use std::path::Path;

const SAMPLE: &[u8] = include_bytes!("../../../clients/examples/BTCUSDT_1h.csv");
pub const NOTE: &str = "a sample with made-up prices";

pub fn is_sample(path: &Path) -> bool {
    let has_its_length = fs::metadata(path).is_ok_and(|file| file.len() == SAMPLE.len() as u64);
    has_its_length && fs::read(path).is_ok_and(|bytes| bytes == SAMPLE)
}
