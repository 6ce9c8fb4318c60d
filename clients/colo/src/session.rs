//! The trading session of one account.

use std::collections::VecDeque;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use accounts::{Account, Order};
use anyhow::{Context, Result, ensure};
use bus::{Bus, CancelOnDisconnect, EventReader, ExternalProducer, Slot};
use marketdata::Market;
use protocol::command::{CancelAllOrders, CancelOrder, NewOrder, OrderRequest, key_permission};
use protocol::{
    AccountId, Amount, ApiKey, AssetId, CancelRestrictions, Command, Envelope, Event, InstrumentId,
    OrderId, Price, Quantity, SECOND_NS, Side, Stamp,
};

use crate::admit::Admission;
use crate::refusal::NotSent;
use crate::views::{Answer, Request, Update, Views};

/// The ring size for a slot that has no ring yet.
const RING_BYTES: usize = 4 << 20;
/// The maximum number of commands whose responses have not been polled. Cancels are allowed up to twice this.
const PENDING_MAX: usize = 65_536;
/// A command without a deadline is rejected if it waits longer, as with the API's default `recvWindow`.
const WINDOW_NS: u64 = 5 * SECOND_NS;
/// The time for which opening and closing wait for the node.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The interval at which the shared files are checked, and at which a wait for the node polls.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A trading session of one account. It survives restarts of the node.
///
/// **Invariants:** `in_flight` is the sum of `pending`.
pub struct Session {
    slot: Slot,
    producer: ExternalProducer,
    views: Views,
    admission: Admission,
    account: AccountId,
    /// The API key, and the time at which it was added to this account.
    key: (ApiKey, Stamp),
    /// The number of orders that each pending command places, the oldest command first.
    pending: VecDeque<u32>,
    in_flight: u32,
    /// The response to this session's command whose events are being read.
    response: Answer,
    /// The newest log time, and the instant at which it was seen.
    newest: (Stamp, Instant),
    checked: Instant,
    /// Dropped after the readers.
    bus: Bus,
}

impl Session {
    /// Joins the running exchange of a data folder, as the account of an API key.
    ///
    /// From then on, the truncation of a shared file ends the process with [`crate::EXIT_MEMORY_LOST`].
    ///
    /// Errors: no node runs there, the key may not trade, the account has a session already.
    pub fn open(data: impl AsRef<Path>, key: &str) -> Result<Session> {
        let data = data.as_ref();
        bus::exit_on_lost_memory().context("cannot catch a signal")?;
        let bus = Bus::find(data, "co-located program")?.with_context(|| {
            format!("no node runs on {}: start `outcry serve` or `outcry run node`", data.display())
        })?;
        let (mut views, mut reader) = begin(&bus)?;
        let mut newest = Stamp(0);
        let mut catch_up = |views: &mut Views| {
            reader.poll(|seen| {
                newest = seen.command.stamp;
                views.apply(seen.event, newest);
                Ok(())
            })
        };
        catch_up(&mut views)?;
        let key = ApiKey::new(key).map_err(|_| NotSent::Key)?;
        let accounts::Key { account, added, .. } = *trading_key(&views, &key)?;
        // Clean up the account's previous session first. A later cancel on disconnect would hit new orders too.
        let last = CancelOnDisconnect::of(data)
            .all()
            .find(|entry| entry.1 == account)
            .map(|entry| entry.0);
        let producer = ExternalProducer::take(&bus, last).map_err(|error| match last {
            Some(_) => error.context("this account has a session already"),
            None => error,
        })?;
        let mut slot = producer.join(&bus, RING_BYTES, timeout_check())?;
        producer.set_cancel_on_disconnect(account)?;
        catch_up(&mut views)?;
        slot.read_with(reader);
        Ok(Session {
            slot,
            producer,
            views,
            admission: Admission::of(account),
            account,
            key: (key, added),
            pending: VecDeque::new(),
            in_flight: 0,
            response: Answer::default(),
            newest: (newest, Instant::now()),
            checked: Instant::now(),
            bus,
        })
    }

    /// Instruments, books, trades and candles, as of the last poll.
    pub fn market(&self) -> &Market {
        &self.views.market
    }

    /// Balances and the ids of open orders, as of the last poll.
    pub fn account(&self) -> &Account {
        self.views.accounts.account(self.account).expect("no account is ever removed")
    }

    /// What the account owes of this asset, as of the last poll. It is not part of the balance.
    pub fn borrowed(&self, asset: AssetId) -> Amount {
        self.views.accounts.short_sales.borrowed(self.account, asset)
    }

    /// Returns an order of the account that is open or was closed recently.
    pub fn order(&self, id: OrderId) -> Option<&Order> {
        self.views.accounts.order(id).filter(|order| order.account == self.account)
    }

    /// Returns the number of commands whose responses have not been polled yet.
    pub fn unanswered(&self) -> usize {
        self.pending.len()
    }

    /// Builds a good-till-canceled limit order, which the caller may adjust and then place.
    pub fn limit(
        &self,
        instrument: InstrumentId,
        side: Side,
        quantity: Quantity,
        price: Price,
    ) -> OrderRequest {
        let request = OrderRequest { instrument, side, quantity, price, ..OrderRequest::EMPTY };
        let defined = self.market().instrument(instrument).map(|it| it.definition.default_stp_mode);
        OrderRequest { stp_mode: defined.unwrap_or(request.stp_mode), ..request }
    }

    pub fn place(&mut self, request: OrderRequest) -> Result<Request, NotSent> {
        self.send(NewOrder { envelope: Envelope::INTERNAL, request, dry_run: false })
    }

    pub fn cancel(&mut self, order: OrderId) -> Result<Request, NotSent> {
        let Order { account, instrument, .. } = *self.order(order).ok_or(NotSent::UnknownOrder)?;
        let restrictions = CancelRestrictions::None;
        self.send(CancelOrder {
            envelope: Envelope::INTERNAL,
            account,
            instrument,
            order,
            restrictions,
        })
    }

    pub fn cancel_all(&mut self, instrument: InstrumentId) -> Result<Request, NotSent> {
        self.send(CancelAllOrders {
            envelope: Envelope::INTERNAL,
            account: self.account,
            instrument,
        })
    }

    /// Sends any command that a client may send, without waiting. It fills in the account, empty client order
    /// ids, and a deadline if the envelope has none.
    pub fn send(&mut self, command: impl Into<Command>) -> Result<Request, NotSent> {
        let mut command = command.into();
        let key = trading_key(&self.views, &self.key.0)?;
        if key.added != self.key.1 {
            return Err(NotSent::Key);
        }
        let orders = self.admission.admit(&mut command, &self.views.market)?;
        let now = self.now();
        if !key.may(key_permission::UNLIMITED) {
            let Views { counts, rules, .. } = &self.views;
            counts
                .may_place(rules, self.account, orders, self.in_flight, now)
                .map_err(NotSent::TooManyOrders)?;
        }
        let is_busy = match command.may_use_reserve() {
            false => self.unanswered() >= PENDING_MAX || self.bus.is_low_on_space(),
            true => self.unanswered() >= 2 * PENDING_MAX || self.bus.is_stalled(),
        };
        let deadline = match command.envelope().deadline {
            Stamp::NEVER => Stamp(now.0.saturating_add(WINDOW_NS)),
            deadline => deadline,
        };
        if is_busy || self.slot.send(command, deadline).is_err() {
            return Err(NotSent::Busy);
        }
        self.pending.push_back(orders);
        self.in_flight += orders;
        Ok(Request(self.slot.sent()))
    }

    /// Returns the exchange's log time. It follows the system clock, but not when that is set back.
    pub fn now(&self) -> Stamp {
        let clock = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let stored = Duration::from_nanos(self.newest.0.0) + self.newest.1.elapsed();
        Stamp(u64::try_from(clock.max(stored).as_nanos()).unwrap_or(u64::MAX))
    }

    /// Calls `on_update` for everything that has happened since the last poll, without waiting. Returns false
    /// if the log has nothing new.
    ///
    /// Errors end the session: a shared file is damaged, or retention has dropped this reader.
    pub fn poll(&mut self, mut on_update: impl FnMut(Update<'_>)) -> Result<bool> {
        let (origin, polled_at) = (self.slot.origin(), Instant::now());
        let polled = self.slot.poll(|seen| {
            self.newest = (seen.command.stamp, polled_at);
            self.views.apply(seen.event, seen.command.stamp);
            self.views.emit_updates(seen.event, self.account, &mut on_update);
            if Slot::is_own(&origin, &seen) && completes(&mut self.response, seen.event) {
                self.in_flight -= self.pending.pop_front().unwrap_or(0);
                on_update(Update::Answer(self.response));
            }
            Ok(())
        });
        if polled.is_err() || polled_at > self.checked + POLL_INTERVAL {
            self.checked = polled_at;
            self.bus.watch.check()?;
        }
        polled
    }

    /// Sleeps until there may be something to poll, for at most `longest`. A program with a dedicated core
    /// can busy-poll instead.
    pub fn wait(&self, longest: Duration) {
        self.producer.wake_pipe.wait(|| self.slot.has_new_events(), longest.min(POLL_INTERVAL));
    }

    /// Cancels all open orders of the account and waits until that is done. If a session is just dropped, or
    /// its process dies, the node cancels them.
    pub fn close(mut self) -> Result<()> {
        self.producer.run_cancel_on_disconnect(&self.bus, &mut self.slot, timeout_check())
    }
}

/// Applies an event of this session's command to its response. Returns true when the command is complete.
fn completes(response: &mut Answer, event: &Event) -> bool {
    match event {
        Event::CommandBegan(it) => {
            *response = Answer { request: Request(it.origin.number), ..Answer::default() }
        }
        _ if let Some(opened) = event.opened_order() => {
            response.order = response.order.or(Some(opened.order))
        }
        Event::CommandRefused(it) => response.refusal = response.refusal.or(Some(it.reason)),
        _ => {}
    }
    matches!(event, Event::CommandAnswered(_))
}

fn trading_key<'v>(views: &'v Views, key: &ApiKey) -> Result<&'v accounts::Key, NotSent> {
    let may =
        |key: &&accounts::Key| key.may(key_permission::TRADE) && key.may(key_permission::USER_DATA);
    views.accounts.keys.get(key).filter(may).ok_or(NotSent::Key)
}

/// Loads the initial views. If there is nothing to start from, requests a snapshot from the node.
fn begin(bus: &Bus) -> Result<(Views, EventReader)> {
    let (may_wait, mut has_requested) = (timeout_check(), false);
    loop {
        if let Some(begun) = Views::begin(bus)? {
            return Ok(begun);
        }
        if !std::mem::replace(&mut has_requested, true) {
            bus.request_snapshot();
        }
        may_wait()?;
        thread::sleep(POLL_INTERVAL);
    }
}

fn timeout_check() -> impl Fn() -> Result<()> {
    let began = Instant::now();
    move || {
        ensure!(
            began.elapsed() < TIMEOUT,
            "the node has not responded for {TIMEOUT:?}: see its log"
        );
        Ok(())
    }
}
