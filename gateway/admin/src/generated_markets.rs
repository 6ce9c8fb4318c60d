//! Plays generated prices on the real clock (docs/internals/decisions/generated-market.md).
//!
//! A symbol that is in use gets a trade each second. Any other gets the four prices of its candle once a minute, and
//! before a new order or a query. A price depends only on the time, so every gateway plays what its own clients use, and needs no
//! leader for that.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use gateway_core::gateway::{Gateway, OrderThread};
use gateway_core::state::{ViewCore, Views};
use generator::PricePath;
use marketdata::{Contract, Instrument};
use parking_lot::Mutex;
use protocol::futures::{PriceMode, SetContractPrices, SettleFunding};
use protocol::synthetic::PlayTrades;
use protocol::{
    Command, Envelope, InstrumentId, InstrumentStatus, MINUTE_NS, Price, SECOND_NS, Stamp,
};
use tokio::time::MissedTickBehavior;

use crate::admin;

/// A symbol that somebody subscribes to is up to date after at most this long.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The longest time between two ticks of the log, with a margin. A clock that is further ahead is wrong.
const AHEAD_OF_LOG_MAX_NS: u64 = SECOND_NS * 11 / 10;
const OPENING_TIMEOUT: Duration = Duration::from_secs(2);
/// Prices expire this long after the time that they are for, so that a node that hung sends no old ones.
const PRICES_TTL_NS: u64 = 5 * SECOND_NS;
/// The most missed funding payments that one contract makes in a second.
const PAYMENTS_MAX: usize = 100;

pub(crate) async fn play(gateway: Arc<Gateway>) {
    let mut schedule = Schedule::default();
    let progress = Arc::clone(&schedule.progress);
    gateway.shared.missed_prices.get_or_init(|| {
        Box::new(move |instrument, now| {
            let missed =
                progress.lock().get_mut(&instrument).and_then(|known| known.take_missed(now()));
            missed.map_or(Vec::new(), |(path, seconds)| trades(instrument, &path, seconds))
        })
    });
    let awaited = Arc::clone(&gateway.views().prices_awaited);
    let mut checks = tokio::time::interval(CHECK_INTERVAL);
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = checks.tick() => {}
            () = awaited.notified() => {}
        }
        let queries = std::mem::take(&mut gateway.views().awaiting_prices);
        if generated_books(&gateway.views().views).next().is_none() {
            checks.reset_after(crate::background::background_interval(CHECK_INTERVAL));
        } else if can_send(&gateway) {
            let played = play_due(&gateway, &mut schedule, !queries.is_empty());
            // What has failed is due again in the next second.
            let _ = tokio::time::timeout(Duration::from_nanos(PRICES_TTL_NS), played).await;
        }
        if !queries.is_empty() {
            // If the log cannot be read, the gateway stops.
            let Ok(mut core) = gateway.current_views() else { return };
            queries.into_iter().for_each(|query| query(&mut core));
        }
    }
}

fn can_send(gateway: &Gateway) -> bool {
    gateway.shared.check_is_primary().is_ok()
        && !gateway.host.node.is_leaderless()
        && !gateway.host.node.is_stalled()
        // The rest of a full disk is for cancels.
        && !gateway.host.node.is_disk_low()
}

/// Sends the prices that are due, and waits until they are executed.
async fn play_due(gateway: &Gateway, schedule: &mut Schedule, is_awaited: bool) {
    let taken = gateway.current_views().map(|core| (schedule.take_due(&core), now(&core)));
    // If the log cannot be read, the gateway stops.
    let Ok((due, time)) = taken else { return };
    let taken_at = Instant::now();
    let commands = Vec::from_iter(due.into_iter().flat_map(Update::into_commands));
    let mut responses = Vec::new();
    for mut command in commands {
        command.envelope_mut().deadline = Stamp(time.0 + PRICES_TTL_NS);
        responses.extend(admin::send(&mut gateway.orders(0), command));
    }
    for response in responses {
        let _ = response.await;
    }
    // Prices that were sent ahead of an order are no longer due, but may not be executed yet.
    let has_earlier_order = |thread: &OrderThread| thread.lock().pending.has_older_than(taken_at);
    while is_awaited && gateway.order_threads.iter().any(has_earlier_order) {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

/// Blocks until all generated markets have a current book, or for two seconds.
pub fn wait_for_books(gateway: &Gateway) {
    let began = Instant::now();
    let is_waiting = || {
        let core = gateway.views();
        let is_old = |instrument: &Instrument| {
            instrument.definition.status == InstrumentStatus::Trading
                && instrument.candles.latest().0 + MINUTE_NS < core.views.stamp.0
        };
        generated_books(&core.views)
            .any(|instrument| !instrument.depth.has_synthetic_book() || is_old(instrument))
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

/// How far an instrument has been played.
struct Progress {
    path: PricePath,
    /// The second up to which this gateway has sent trades or left them out, and that of the newest trade.
    sent: u64,
    traded: u64,
    /// The second of the last [`Update`]. That of a halted contract has only its funding.
    updated: u64,
}

impl Progress {
    /// The seconds up to this one that have not been played.
    fn seconds_until(&self, second: u64) -> Range<u64> {
        self.path.missed_seconds(self.sent.max(self.traded), second)
    }

    fn take_missed(&mut self, now: Stamp) -> Option<(PricePath, Range<u64>)> {
        let second = now.0 / SECOND_NS;
        if self.sent.max(self.traded) >= second {
            return None;
        }
        let seconds = self.seconds_until(second);
        self.sent = second;
        Some((self.path, seconds))
    }
}

#[derive(Default)]
struct Schedule {
    /// The order threads use it too.
    progress: Arc<Mutex<HashMap<InstrumentId, Progress>>>,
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
        let updates = generated_books(&core.views);
        updates.filter_map(|instrument| self.take_update(instrument, now, core)).collect()
    }

    fn take_update(&self, instrument: &Instrument, now: Stamp, core: &ViewCore) -> Option<Update> {
        let second = now.0 / SECOND_NS;
        let model = instrument.current_model()?;
        let traded = instrument.candles.latest().0 / SECOND_NS;
        let is_closed =
            !instrument.definition.status.accepts_orders() && instrument.depth.has_synthetic_book();
        // A market that opens in this second must still get its price.
        let last_second = if is_closed { second - 1 } else { second };
        let mut all = self.progress.lock();
        let mut sent = 0;
        // An instrument with a new model or new filters is always due.
        if let Some(known) =
            all.get_mut(&instrument.id).filter(|known| *known.path.model() == model)
        {
            known.traded = traded;
            let is_done = if is_closed {
                known.sent = known.sent.max(last_second);
                instrument.contract.is_none() || known.updated == second
            } else {
                known.sent == second
            };
            if is_done || !self.is_due(instrument, second, core) {
                return None;
            }
            sent = known.sent;
        }
        let progress = Progress { path: instrument.price_path()?, sent, traded, updated: second };
        let update = Update::of(instrument, &progress, now);
        all.insert(instrument.id, Progress { sent: last_second, ..progress });
        Some(update)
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
        has_moved
            || instrument.definition.status.is_auction()
            || has_missed_minute
            || has_positions
            || self.with_orders.contains(&instrument.id)
            || core.price_readers.is_read(instrument.id)
            || core.has_subscribers_of(instrument.id)
    }
}

/// What one instrument lacks. Its trades are computed when the views are no longer locked.
struct Update {
    instrument: InstrumentId,
    path: PricePath,
    /// Empty while the instrument takes no orders.
    seconds: Range<u64>,
    of_contract: Vec<Command>,
}

impl Update {
    fn of(instrument: &Instrument, progress: &Progress, now: Stamp) -> Update {
        let path = progress.path;
        let is_new = !instrument.depth.has_synthetic_book();
        let second = now.0 / SECOND_NS;
        // Another gateway has played this second.
        let is_played =
            progress.traded >= second && instrument.last_price() == Some(path.trade(now).price);
        let is_halted = !instrument.definition.status.accepts_orders();
        let is_left_out = !is_new && (is_played || is_halted);
        let of_contract = instrument.contract.as_deref();
        let of_contract = of_contract.map(|contract| funding(contract, &path, is_new, now));
        Update {
            instrument: instrument.id,
            path,
            seconds: if is_left_out { 0..0 } else { progress.seconds_until(second) },
            of_contract: of_contract.unwrap_or_default(),
        }
    }

    fn into_commands(self) -> impl Iterator<Item = Command> {
        self.of_contract.into_iter().chain(trades(self.instrument, &self.path, self.seconds))
    }
}

fn trades(instrument: InstrumentId, path: &PricePath, seconds: Range<u64>) -> Vec<Command> {
    let end = seconds.end;
    let points = path.summary(&path.trades(seconds));
    let Some(last) = points.last() else { return Vec::new() };
    let shape = path.book_shape(end - 1, last.price);
    PlayTrades::parts(instrument, shape, &points).map(Command::from).collect()
}

/// The engine leaves the mark and the funding of a mirror to its source. Here the mark follows the trades. A payment
/// that was missed while the exchange was stopped is made at the generated price of its time.
fn funding(contract: &Contract, path: &PricePath, is_new: bool, now: Stamp) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    let instrument = contract.instrument;
    let rate = contract.funding_rate;
    let mut commands = Vec::new();
    let mut next_funding = contract.next_funding;
    // Without a generated book, the contract had another market or none, so it has missed nothing.
    if is_new || next_funding == Stamp(0) {
        next_funding = next_funding.max(contract.definition.funding_times(now).0);
    }
    while next_funding <= now && commands.len() < PAYMENTS_MAX {
        let (time, next) = contract.definition.funding_times(next_funding);
        let is_missed = time.0 + MINUTE_NS < now.0;
        let mark = if is_missed { path.price(time) } else { Price::ZERO };
        commands.push(SettleFunding { envelope, instrument, time, rate, mark }.into());
        next_funding = next;
    }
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
    if is_new || !commands.is_empty() {
        commands.push(prices.into());
    }
    commands
}
