//! Five trading days and a weekend of ten generated stocks, on simulated time.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;
use sdk::Rest;
use serde_json::json;

use crate::sandbox::Sandbox;
use crate::{Result, machine};

const TOKEN: &str = "the-token-of-this-benchmark";
const STOCKS: u64 = 10;
/// One trade a second, from 09:30 to 16:00 on five days.
const TRADES_PER_STOCK: u64 = 5 * 390 * 60;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Another build of outcry
    #[arg(long)]
    program: Option<PathBuf>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    print(&machine::describe());
    let sandbox =
        Sandbox::new(arguments.program.clone(), &format!("[admin]\ntoken = \"{TOKEN}\"\n"))?;
    let began = Instant::now();
    let server =
        sandbox.start(&["serve", "--demo", "--stocks", "--market=generated", "--lockstep"])?;
    let rest = Rest::new(server.http()?).with_token(TOKEN).with_timeout(Duration::from_hours(1));
    rest.admin("POST", "clock", &json!({ "action": "run", "until": "end" }))?.success()?;
    let took = began.elapsed();
    let mut all_trades = 0;
    for number in 1..=STOCKS {
        let last = rest.get(&format!("/api/v3/trades?symbol=STK{number:03}&limit=1"))?.success()?;
        let trades = last[0]["id"].as_u64().unwrap_or(0);
        if trades.abs_diff(TRADES_PER_STOCK) > TRADES_PER_STOCK / 100 {
            return Err(format!("stock {number} had {trades} trades in the week").into());
        }
        all_trades += trades;
    }
    print(&format!("{all_trades} trades of {STOCKS} stocks in {took:.1?}, with the start"));
    Ok(())
}
