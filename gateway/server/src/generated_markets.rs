//! Plays generated prices on the real clock (docs/internals/decisions/generated-market.md).
//!
//! A symbol that is in use gets a trade each second. Any other gets the four prices of its candle once a minute. A
//! price depends only on the time, so every gateway plays what its own clients read, and needs no leader for that.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use gateway_core::gateway::Gateway;
use gateway_core::state::{ViewCore, Views};
use generator::PricePath;
use marketdata::{Contract, Instrument};
use protocol::futures::{PriceMode, SetContractPrices, SettleFunding};
use protocol::synthetic::{BookShape, PlayTrades, SourcePoint};
use protocol::{
    Command, Envelope, InstrumentId, InstrumentStatus, Price, Quantity, SECOND_NS, Stamp,
};
use tokio::time::MissedTickBehavior;

use crate::admin;

/// A symbol that somebody begins to read is up to date after at most this long.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The longest time between two ticks of the log, with a margin. A clock that is further ahead is wrong.
const AHEAD_OF_LOG_MAX_NS: u64 = SECOND_NS * 11 / 10;
/// The best level of a book has the volume of this many average seconds.
const DEPTH_SECONDS: u64 = 3;
const OPENING_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) async fn play(gateway: Arc<Gateway>) {
    let mut schedule = Schedule::default();
    let mut checks = tokio::time::interval(CHECK_INTERVAL);
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        checks.tick().await;
        if generated_books(&gateway.views().views).next().is_none() {
            checks.reset_after(crate::tasks::background_interval(CHECK_INTERVAL));
            continue;
        }
        let can_send =
            gateway.shared.check_is_primary().is_ok() && !gateway.host.node.is_leaderless();
        // The rest of a full disk is for cancels.
        if !can_send || gateway.host.node.is_disk_low() {
            continue;
        }
        let Ok(due) = gateway.current_views().map(|core| schedule.take_due(&core)) else { return };
        let commands = Vec::from_iter(due.into_iter().flat_map(Update::into_commands));
        let mut responses = Vec::new();
        for command in commands {
            responses.extend(admin::send(&mut gateway.orders(0), command));
        }
        // What has failed is due again in the next second.
        for response in responses {
            let _ = response.await;
        }
    }
}

/// Blocks until all generated markets have a book, or for two seconds.
pub fn wait_for_books(gateway: &Gateway) {
    let began = Instant::now();
    let is_waiting = || {
        let core = gateway.views();
        generated_books(&core.views).any(|instrument| !instrument.depth.has_synthetic_book())
    };
    while gateway.options.plays_generated_markets
        && gateway.shared.check_is_primary().is_ok()
        && began.elapsed() < OPENING_TIMEOUT
        && is_waiting()
    {
        thread::sleep(Duration::from_millis(2));
    }
}

fn generated_books(views: &Views) -> impl Iterator<Item = &Instrument> {
    let mirrors = views.controls.mirrors.keys().filter_map(|id| views.market.any_instrument(*id));
    mirrors.filter(|instrument| instrument.price_model.is_some() && !instrument.is_delisted)
}

/// The time of generated prices: that of this machine, unless the log contradicts it.
pub(crate) fn now(core: &ViewCore) -> Stamp {
    let stamp = core.views.stamp;
    core.now().clamp(stamp, Stamp(stamp.0.saturating_add(AHEAD_OF_LOG_MAX_NS)))
}

#[derive(Default)]
struct Schedule {
    /// The second for which each instrument's last update was sent.
    sent: HashMap<InstrumentId, u64>,
    /// The instruments with open orders, and the second in which they were collected.
    with_orders: BTreeSet<InstrumentId>,
    collected: u64,
}

impl Schedule {
    fn take_due(&mut self, core: &ViewCore) -> Vec<Update> {
        let now = now(core);
        let second = now.0 / SECOND_NS;
        if self.collected != second {
            self.collected = second;
            let accounts = core.views.accounts.iter();
            self.with_orders =
                accounts.flat_map(|account| account.instruments_with_orders()).collect();
        }
        let mut due = Vec::new();
        for instrument in generated_books(&core.views) {
            if self.sent.get(&instrument.id) != Some(&second)
                && self.is_due(instrument, second, core)
                && let Some(update) = Update::of(instrument, now)
            {
                self.sent.insert(instrument.id, second);
                due.push(update);
            }
        }
        due
    }

    fn is_due(&self, instrument: &Instrument, second: u64, core: &ViewCore) -> bool {
        if !instrument.depth.has_synthetic_book() {
            return true;
        }
        let last_trade = instrument.candles.latest();
        let has_moved =
            instrument.price_model.as_ref().is_some_and(|set| set.model.time > last_trade);
        // The last second of a minute completes its candle.
        let has_missed_minute = (second + 1) / 60 > (last_trade.0 / SECOND_NS + 1) / 60;
        let has_positions =
            instrument.contract.as_ref().is_some_and(|terms| !terms.positions.is_empty());
        let mut publishers = core.market_data_publishers.each();
        has_moved
            || has_missed_minute
            || has_positions
            || self.with_orders.contains(&instrument.id)
            || core.price_readers.is_read(instrument.id)
            || publishers.any(|api| api.has_subscribers_of(instrument.id, &core.views.market))
    }
}

/// What one instrument lacks. Its trades are computed when the views are no longer locked.
struct Update {
    instrument: InstrumentId,
    path: PricePath,
    /// Empty while the instrument does not trade.
    seconds: std::ops::Range<u64>,
    of_contract: Vec<Command>,
}

impl Update {
    fn of(instrument: &Instrument, now: Stamp) -> Option<Update> {
        let path = instrument.price_path()?;
        let is_new = !instrument.depth.has_synthetic_book();
        let second = now.0 / SECOND_NS;
        let last_trade = instrument.candles.latest().0 / SECOND_NS;
        // Another gateway has played this second.
        let is_played = last_trade >= second && instrument.last_price() == Some(path.price(now));
        let is_halted = instrument.definition.status != InstrumentStatus::Trading;
        // Prices from before a trade, a move or this minute would be out of place.
        let first = (last_trade + 1).max(path.model().time.0 / SECOND_NS).max(second - second % 60);
        let end = if !is_new && (is_played || is_halted) { 0 } else { second + 1 };
        let of_contract = instrument.contract.as_deref();
        Some(Update {
            instrument: instrument.id,
            path,
            seconds: first.min(second)..end,
            of_contract: of_contract.map_or(Vec::new(), |contract| funding(contract, is_new, now)),
        })
    }

    fn into_commands(self) -> impl Iterator<Item = Command> {
        let trades = self.seconds.map(|second| self.path.trade(Stamp(second * SECOND_NS)));
        let points = summary(&Vec::from_iter(trades), self.path.model().step);
        let depth = self.path.model().volume_per_second.0.saturating_mul(DEPTH_SECONDS);
        let shape = BookShape { depth: Quantity(depth).min(Quantity::MAX), ..BookShape::default() };
        let played =
            Vec::from_iter(PlayTrades::parts(self.instrument, shape, &points).map(Command::from));
        self.of_contract.into_iter().chain(played)
    }
}

/// Reduces trades to the first, the lowest, the highest and the last one, with the same volume.
fn summary(trades: &[SourcePoint], step: Quantity) -> Vec<SourcePoint> {
    let indexes = 0..trades.len();
    let lowest = indexes.clone().min_by_key(|index| trades[*index].price);
    let highest = indexes.clone().max_by_key(|index| trades[*index].price);
    let kept = [Some(0), lowest, highest, indexes.last()];
    let quantity_max = Quantity::MAX.0 / step.0 * step.0;
    let mut volume = 0;
    let mut points = Vec::new();
    for (index, trade) in trades.iter().enumerate() {
        volume = quantity_max.min(trade.quantity.0.saturating_add(volume));
        if kept.contains(&Some(index)) {
            // The engine gives each the time of the command.
            let quantity = Quantity(std::mem::take(&mut volume));
            points.push(SourcePoint { quantity, stamp: Stamp(0), ..*trade });
        }
    }
    points
}

/// The engine leaves the mark and the funding of a mirror to its source. Here the mark follows the trades.
fn funding(contract: &Contract, is_new: bool, now: Stamp) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    let instrument = contract.instrument;
    let (time, next_funding) = contract.definition.funding_times(now);
    let is_due = contract.next_funding <= now;
    let rate = contract.funding_rate;
    let payment = SettleFunding { envelope, instrument, time, rate, mark: Price::ZERO };
    let prices = SetContractPrices {
        envelope,
        instrument,
        mode: PriceMode::Trades,
        index: Price::ZERO,
        mark: Price::ZERO,
        has_funding_rate: true,
        funding_rate: contract.definition.funding_rate,
        next_funding,
    };
    let payment = is_due.then(|| payment.into());
    payment.into_iter().chain((is_due || is_new).then(|| prices.into())).collect()
}
