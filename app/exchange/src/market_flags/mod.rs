//! The flags for the markets that an exchange mirrors or plays.

mod options;
mod synthetic;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{ArgGroup, Args};
use cli_support::open::path_parser;
use config::Config;
use demo_flags::generated::{PriceFlags, is_generated};
use marketdata::mirror::Speed;
use marketdata::names::Pair;
use markets::demo::{DemoMarket, parse_pairs};
use markets::generated_recording::{self, GeneratedRecording, SYMBOL_DEFAULT};
use markets::schedule::Playback;
use markets::trading_hours::TradingHours;
use markets::{contracts, recorded_stocks, time};
use protocol::Stamp;
use protocol::synthetic::BookShape;

pub use options::ReadOptions;
use synthetic::ShapeFlags;

#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Recorded market")]
#[command(mut_arg("symbols", |flag| flag.help_heading("Symbols")))]
#[command(group(ArgGroup::new("source").args(["mirror", "market"])))]
pub struct Markets {
    /// Serve other venues' order books and their imbalance: BTCUSDT is at Binance and Bitget, `generated` needs no
    /// network, and VENUE:SYMBOL names one book
    #[arg(long, value_name = "BOOK,…", value_delimiter = ',', help_heading = "Live markets")]
    pub feed: Vec<String>,
    /// Paper trade against a live order book, as in binance:BTCUSDT; may be repeated. bitget:BTCUSDT=BTCUSDT
    /// leaves the venue out of the symbol's name
    #[arg(long, value_name = "VENUE:SYMBOL", help_heading = "Live markets")]
    pub mirror: Vec<String>,
    /// Backtest against these recordings, or against `generated` prices; the exchange's clock follows the recorded time
    #[arg(long, value_name = "RECORDING", num_args = 1.., value_parser = path_parser())]
    pub market: Vec<PathBuf>,
    /// Trade the recorded symbols and the binance-usdm mirrors as USD-M perpetual futures, on /fapi
    #[arg(long, requires = "source", help_heading = "Symbols")]
    pub futures: bool,
    /// Fixed funding rate for contracts whose recording has no funding rates, as in 0.01% or 0
    #[arg(long, value_name = "RATE", requires = "market", requires = "futures")]
    #[arg(allow_hyphen_values = true, value_parser = contracts::funding_rate)]
    pub funding_rate: Option<i64>,
    #[command(flatten)]
    pub read: ReadOptions,
    /// Play the recording as stocks with these hours, as in Asia/Tokyo,09:00-11:30,12:30-15:30
    #[arg(long, value_name = "ZONE,OPEN-CLOSE,…", requires = "market", conflicts_with = "futures")]
    pub hours: Option<TradingHours>,
    /// Whether candles are dated by their first or their last day or moment; default: as their dates show
    #[arg(long, value_name = "first|last", requires = "market")]
    pub dated_by: Option<recordings::DatedBy>,
    #[command(flatten)]
    pub prices: PriceFlags,
    #[command(flatten)]
    pub shape: ShapeFlags,
    /// Replay speed, as a multiple of real time, or max; default: 1
    #[arg(long, value_name = "X|max", requires = "market")]
    pub speed: Option<Speed>,
    /// Start the replay at this UTC time; earlier data is history for klines, trades and tickers
    #[arg(long, value_name = "TIME", requires = "market", value_parser = time::parse)]
    pub from: Option<Stamp>,
    /// End the replay just before this UTC time
    #[arg(long, value_name = "TIME", requires = "market", value_parser = time::parse)]
    pub to: Option<Stamp>,
    /// Repeat the recording; the clock keeps moving forward
    #[arg(long = "loop", requires = "market")]
    pub loops: bool,
    /// Shift the recording to the current time by whole candles, for bots that check the date
    #[arg(long, requires = "market", conflicts_with = "lockstep")]
    pub now: bool,
    /// Pause the clock until you advance it, so that the same requests always produce the same log
    #[arg(long, requires = "market", conflicts_with = "mirror_bots")]
    pub lockstep: bool,
    /// Also accept signed requests whose timestamp is system time instead of recorded time
    #[arg(long, requires = "market")]
    pub own_clock: bool,
    /// Let the demo's bots trade in live and recorded markets too
    #[arg(long, requires = "source", requires = "demo", conflicts_with = "no_bots")]
    #[arg(help_heading = "Live markets")]
    pub mirror_bots: bool,
}

impl Markets {
    /// Whether generated prices are played like a recording.
    pub fn is_generated(&self) -> bool {
        is_generated(&self.market)
    }

    pub(crate) fn check_file_flags(&self) -> Result<()> {
        ensure!(
            (!self.market.is_empty() && !self.is_generated())
                || !(self.read.is_given() || self.hours.is_some() || self.dated_by.is_some()),
            "--timezone and the other flags about files need a recording: add --market FILE"
        );
        ensure!(
            self.futures || self.read.mark.is_empty(),
            "only futures have mark prices: add --futures, or leave --mark out"
        );
        Ok(())
    }

    /// `stocks` is the flag `--stocks`.
    pub fn recording_options(
        &self,
        seed: u64,
        shape: BookShape,
        stocks: bool,
    ) -> recordings::Options {
        let Markets { from, to, futures: is_futures, .. } = *self;
        let are_stocks = stocks || self.hours.is_some();
        recordings::Options {
            seed,
            shape,
            is_futures,
            are_stocks,
            from,
            to,
            ..self.read.to_options()
        }
    }

    pub(crate) fn playback(&self) -> Playback {
        // Generated prices begin at `--from`.
        let from = self.from.filter(|_| !self.is_generated());
        Playback { from, to: self.to, now: self.now, loops: self.loops, speed: self.speed }
    }

    pub(crate) fn generate(
        &self,
        demo: &DemoMarket,
        shape: BookShape,
        config: &Config,
    ) -> Result<GeneratedRecording> {
        let configured = generated_recording::configured_stocks(&self.read.symbols, config);
        let mut market = DemoMarket { moves: false, ..demo.clone() };
        let mut instruments = match configured.filter(|_| demo.stocks.is_none() && !self.futures) {
            Some(stocks) => stocks,
            None => {
                if demo.stocks.is_none() {
                    market.named = self.generated_pairs()?;
                }
                generated_recording::named(&market, self.funding_rate, config)?
            }
        };
        let span = generated_recording::span(self.from, self.to, &instruments)?;
        if !self.is_shifted() {
            recorded_stocks::cover_year(&mut instruments, span.start);
        }
        generated_recording::open(instruments, &market, span, self.is_shifted(), shape)
    }

    /// Whether the clock shows other times than the recording has.
    pub(crate) fn is_shifted(&self) -> bool {
        self.now || self.loops
    }

    fn generated_pairs(&self) -> Result<Vec<Pair>> {
        let mut named = parse_pairs(&self.read.symbols)?;
        if named.is_empty() {
            named.extend(Pair::parse(SYMBOL_DEFAULT));
        }
        named.iter_mut().for_each(|pair| pair.is_contract |= self.futures);
        Ok(named)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.mirror.is_empty() && self.market.is_empty()
    }
}
