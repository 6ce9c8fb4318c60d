//! Follows the event log during a run, so that its figures are ready when it ends.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use backtest::Expiries;
use bot_runner::notice;
use bus::EventReader;
use exchange::embedded::Handles;
use exchange::views::performance::rejected_orders;
use feed::update::{Detail, Listing};
use gateway_core::price_source;
use markets::demo_account::ACCOUNT;
use pnl::text::rounded;
use pnl::{Layout, Ratio, Summary, WholeAccount, WholeTracker};
use protocol::futures::LiquidationBegan;
use protocol::mirror::ClockAction;
use protocol::{AccountId, Event, InstrumentDefinition, InstrumentId, MILLISECOND_NS, Stamp};

use super::venue::Recorded;

/// The number of events that are read between two checks of the bot and the clock.
const EVENTS_PER_POLL: usize = 50_000;

/// The first [`pnl::ROWS_MAX`] liquidations of the bot, with their times.
type Liquidations = Vec<(Stamp, LiquidationBegan)>;

pub(super) struct Results {
    reader: EventReader,
    tracker: WholeTracker,
    /// What happens after the end of the recording depends on when the bot is stopped, and is left out.
    end: Stamp,
    has_jumped: bool,
    has_gaps: bool,
    account: AccountId,
    liquidations: Liquidations,
    expiries: Expiries,
    /// The symbols whose source has had a trade with a quantity.
    with_volume: BTreeSet<InstrumentId>,
}

pub(super) struct Finished {
    pub(super) whole: WholeAccount,
    pub(super) liquidations: Liquidations,
    pub(super) expiries: Expiries,
    pub(super) has_gaps: bool,
}

impl Results {
    pub(super) fn new<'a>(
        exchange: &'a Handles,
        quote: &str,
        split: Option<Stamp>,
    ) -> Result<Results> {
        let clock = exchange.player.clock().context("the recording is not played")?;
        exchange.gateway.shared.console.rejections.lock().counted_until = clock.to;
        let wallet = |instrument: &'a InstrumentDefinition| {
            let contract = Recorded::of(exchange).contract(instrument)?;
            Some((instrument.quote.as_str(), contract.terms.margin_asset.as_str()))
        };
        let tracker = WholeTracker::new(&Layout {
            account: ACCOUNT,
            quote,
            wallets: Vec::from_iter(BTreeSet::from_iter(
                exchange.instruments.iter().filter_map(wallet),
            )),
            interval_ns: clock.candle_ns,
            shift_ns: clock.shift_ms * MILLISECOND_NS.cast_signed(),
            split,
        });
        let account = exchange.gateway.views().views.accounts.by_name(ACCOUNT).map(|it| it.id);
        Ok(Results {
            account: account.context("the bot has no account")?,
            liquidations: Vec::new(),
            expiries: Expiries::default(),
            with_volume: BTreeSet::new(),
            reader: EventReader::from_start(&exchange.readers)?,
            tracker,
            end: clock.to.unwrap_or(Stamp::NEVER),
            has_jumped: false,
            has_gaps: false,
        })
    }

    /// Reads some events. Returns whether there are more.
    pub(super) fn poll(&mut self) -> Result<bool> {
        self.reader.poll_some(EVENTS_PER_POLL, |seen| {
            if let Event::ClockMoved(it) = seen.event {
                self.has_jumped |= it.movement.action == ClockAction::Jump;
            }
            if let Event::MirrorWithdrawn(it) = seen.event {
                self.has_gaps |= it.reason.as_str() == mirror::NO_DATA;
            }
            if let Event::SourceTraded(traded) = seen.event
                && traded.each().any(|(_, trade)| !trade.quantity.is_zero())
            {
                self.with_volume.insert(traded.instrument);
            }
            if seen.command.stamp <= self.end {
                self.expiries.apply(seen.event, self.account);
                self.tracker.apply(seen.event, seen.command.stamp);
                if let Event::LiquidationBegan(it) = seen.event
                    && it.account == self.account
                    && self.liquidations.len() < pnl::ROWS_MAX
                {
                    self.liquidations.push((seen.command.stamp, *it));
                }
            }
            Ok(())
        })?;
        Ok(!self.reader.is_drained())
    }

    /// Returns the figures, and adds the warnings about them.
    pub(super) fn finish(
        mut self,
        exchange: &Handles,
        warnings: &mut Vec<String>,
    ) -> Result<Finished> {
        while self.poll()? {}
        let sources = price_source::of_all(&exchange.gateway.views().views);
        let rejections = exchange.gateway.shared.console.rejections.lock();
        let account = self.account;
        let mut whole = self.tracker.finish(rejected_orders(rejections.orders_of(account)))?;
        let depths = known_depths(&whole.total.summary, exchange);
        for summary in whole.summaries_mut() {
            summary.set_sources(&sources);
            summary.set_known_depths(&depths);
            clear_unknown_shares(summary, &self.with_volume, exchange);
        }
        let summary = &whole.total.summary;
        let mut late = rejections.newest(Some(account)).filter(|it| it.stamp > self.end);
        let all = [
            (
                self.has_jumped,
                "The bot made the clock jump. The skipped prices filled no orders, and are not in the drawdown.",
            ),
            (
                late.next().is_some(),
                "Requests were rejected after the end of the recording, and are not counted. A run with \
                 \"until\": \"end\" stops while the market is still open.",
            ),
            (
                self.has_gaps,
                "The recording has gaps, in which no order is accepted or filled. `outcry market info` lists them.",
            ),
            (
                whole.periods.split.is_some() && whole.periods.halves().is_none(),
                "--test-from is outside the time that was played, so the result is not divided.",
            ),
            (summary.fills == 0, "The bot had no fills."),
            (
                summary.fills > pnl::ROWS_MAX as u64,
                "Only the first 1,000,000 fills are listed and revalued.",
            ),
        ];
        warnings.extend(all.into_iter().filter(|it| it.0).map(|it| it.1.to_owned()));
        if self.has_jumped && summary.futures.is_some() {
            warnings.push(
                "The skipped mark prices liquidated no position. Funding was paid.".to_owned(),
            );
        }
        warnings.extend(slippage_warning(summary, exchange));
        warnings.extend_from_slice(&exchange.tick_warnings);
        warnings.extend(exchange.recording.caveats());
        exchange.recording.notes().iter().for_each(|note| notice(note));
        warnings.extend(exchange.contracts.iter().flat_map(|it| it.warnings.clone()));
        Ok(Finished {
            whole,
            liquidations: self.liquidations,
            expiries: self.expiries,
            has_gaps: self.has_gaps,
        })
    }
}

/// If the candles of a stock have no volume, the bot's own fills are all that has traded. That is no share of a market.
fn clear_unknown_shares(
    summary: &mut Summary,
    with_volume: &BTreeSet<InstrumentId>,
    exchange: &Handles,
) {
    for (listing, instrument) in exchange.instruments.iter().enumerate() {
        if exchange.listings[listing].candle_ns == 0
            || exchange.recording.sessions(listing).is_none()
        {
            continue;
        }
        let traded =
            summary.symbols.iter_mut().find(|traded| traded.symbol == instrument.symbol.as_str());
        if let Some(traded) = traded
            && !with_volume.contains(&traded.instrument)
            && let Some(size) = &mut traded.size
        {
            size.share_max = None;
        }
    }
}

/// The recording is read again only for the symbols in which an order has had several prices.
fn known_depths(summary: &Summary, exchange: &Handles) -> BTreeMap<String, [Option<Ratio>; 2]> {
    let swept = summary
        .symbols
        .iter()
        .filter(|traded| traded.size.is_some_and(|size| size.sweep_max != [Ratio(0); 2]));
    let depths = swept.filter_map(|traded| {
        let listing = exchange
            .instruments
            .iter()
            .position(|instrument| instrument.symbol.as_str() == traded.symbol)?;
        let sides = recordings::known_prices(&exchange.recording, listing);
        Some((
            traded.symbol.clone(),
            sides.map(|side| side.and_then(|(best, worst)| Ratio::distance(best.0, worst.0))),
        ))
    });
    depths.collect()
}

/// The spread and the depth of a synthetic book are assumptions, so a result that they decide is one too.
fn slippage_warning(summary: &Summary, exchange: &Handles) -> Option<String> {
    let is_synthetic =
        |listing: &Listing| matches!(listing.detail, Detail::Trades | Detail::Synthetic);
    let Summary { slippage, fees, quote, .. } = summary;
    let decides = 2 * slippage.0 > summary.trading_profit().0.abs().max(fees.0)
        && !summary.is_negligible(*slippage);
    (decides && exchange.listings.iter().any(is_synthetic)).then(|| {
        format!(
            "Slippage in a synthetic book cost {} {quote}, so it decides this result. Try smaller orders, other values \
             of --spread, --slippage and --depth, or a recorded book.",
            rounded(*slippage, 2)
        )
    })
}
