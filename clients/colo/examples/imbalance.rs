//! Prints the order book imbalance of each update: `imbalance DIR binance:BTCUSDT`.

use std::io::{Write, stdout};

use anyhow::{Context, Result, anyhow};
use colo::{Feed, ObiDepths};

fn main() -> Result<()> {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let (data, sources) =
        arguments.split_first().context("usage: imbalance DIR [VENUE:SYMBOL]...")?;
    let depths: ObiDepths = "5".parse().map_err(|why: &str| anyhow!(why))?;
    let mut feed = Feed::open(data.as_ref(), sources)?;
    loop {
        let mut lines = String::new();
        let has_more = feed.poll(|update| {
            let ratio = update.signals(&depths).and_then(|it| it.imbalances[0].1?.ratio());
            let value = ratio.map_or(update.state.to_string(), |it| it.to_string());
            lines += &format!("{} {value}, {} missed\n", update.source.name(), update.missed);
        })?;
        stdout().write_all(lines.as_bytes())?;
        if !has_more {
            feed.wait();
        }
    }
}
