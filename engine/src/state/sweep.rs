//! The incremental state hash that `StateHashed` carries (docs/internals/decisions/state-hash.md). It sweeps over the
//! state one slice at a time, so that no command has to hash more than a few entities.
//!
//! The slices depend only on the state, never on its memory layout. Changing them needs a new rules version.
//!
//! - The cursor runs from 0 to 2^32 and begins again. A slice is a range of it, 2^32 / max(64, entities) wide. An
//!   instrument counts as 16 entities.
//! - Owners and balances belong to the slice that has the upper half of the seeded hash of their id. Orders belong
//!   to the slice that has the hash of their id with its bits reversed. Whatever the size of the array of buckets,
//!   a share of these numbers is a share of the buckets, so a slice looks at a few of them. The array shrinks when
//!   it is 32 times as long as there are orders.
//! - Instruments, accounts, assets and gateway slots are lists. A slice has the same share of each list as of the
//!   cursor's range.
//! - An entity's hash is that of its records in a snapshot. An order's also covers the order before it in its
//!   queue, and the record of its order list: an open list has an open order.
//! - A slice is the wrapping sum of its entities' hashes. The sweep's hash is mixed with each slice.
//! - Keys, transfers and rate limits change by venue commands only. Their sums are updated with each change, and
//!   rebuilt when a snapshot is read.
//! - Cursor and hash are state, in the snapshot's header. An engine that was loaded continues with the slices of
//!   the one that was saved.

use crate::engine::{Engine, Sweep};
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Phase;
use crate::order_manager::table::mix;
use crate::state::save::*;
use alloc::vec::Vec;
use core::ops::Range;
use protocol::AccountId;
use protocol::hash::hash_bytes;

/// The minimum number of slices in a sweep.
const SLICES_MIN: u64 = 64;

/// A slice has one entity on average, to keep latency low. An instrument counts as this many entities.
const ENTITIES_PER_MARKET: u64 = 16;

/// The cursor value at which a sweep ends.
const END: u64 = 1 << 32;

/// The number of trigger queue entries whose positions are hashed.
const TRIGGERED_MAX: usize = 64;

impl Sweep {
    pub(crate) fn new(cursor: u64, hash: u64) -> Sweep {
        Sweep { cursor: cursor % END, hash }
    }
}

/// Sums the hashes of entities, so that the order in which they come does not matter.
#[derive(Default)]
struct Sum {
    bytes: Vec<u8>,
    sum: u64,
}

impl Sum {
    /// Adds the entity that `save` writes. `position` distinguishes entities whose records are equal.
    fn add(&mut self, position: u64, save: impl FnOnce(&mut Vec<u8>)) {
        self.bytes.clear();
        save(&mut self.bytes);
        self.sum = self.sum.wrapping_add(hash_bytes(&self.bytes, position));
    }

    /// Like `add`, for an entity that may write no records.
    fn add_any(&mut self, save: impl FnOnce(&mut Vec<u8>)) {
        self.bytes.clear();
        save(&mut self.bytes);
        if !self.bytes.is_empty() {
            self.sum = self.sum.wrapping_add(hash_bytes(&self.bytes, 0));
        }
    }
}

impl Engine {
    /// Sweeps the next slice.
    #[cold]
    #[inline(never)]
    pub(crate) fn sweep(&mut self) {
        let venue = &self.venue;
        let indexed = venue.accounts.len() + venue.assets.len() + self.gateways.all().len();
        let entities = (self.orders.len() + self.ledger.len() + indexed) as u64
            + venue.markets.len() as u64 * ENTITIES_PER_MARKET;
        let slices = entities.max(SLICES_MIN);
        let end = (self.sweep.cursor + END / slices).min(END);
        assert!(end > self.sweep.cursor, "a slice of nothing at {end}");
        let sum = self.sum_of(self.sweep.cursor..end);
        self.sweep = Sweep::new(end, mix(self.sweep.hash, sum, end));
    }

    fn sum_of(&self, slice: Range<u64>) -> u64 {
        let mut sum = Sum::default();
        for index in self.orders.slab.in_hash_range(slice.clone()) {
            sum.add(self.id_before(index), |out| {
                self.save_order(index, out);
                self.save_extra(index, out);
                // Every open list is reached through one of its open orders.
                if let Some(list) = self.list_of(index) {
                    save_list(list, out);
                }
            });
        }
        // `for_each` runs the nested loops over shards and cells as such, which `for` cannot.
        self.orders.owners_in_hash_range(slice.clone()).for_each(|owned| {
            sum.add_any(|out| {
                self.save_day(owned, out);
                self.save_holding(owned, out);
            });
        });
        self.ledger.in_hash_range(slice.clone()).for_each(|entry| {
            sum.add(0, |out| save_balance(entry, out));
        });
        let venue = &self.venue;
        for at in part(venue.markets.len(), &slice) {
            let market = &venue.markets[at];
            sum.add(0, |out| {
                save_market(market, out);
                market.save_contract(out);
            });
            sum.add_any(|out| market.mirror.iter().for_each(|it| it.save(market.id, out)));
        }
        for at in part(venue.accounts.len(), &slice) {
            let account = &venue.accounts[at];
            let open = u64::from(account.open_orders) << 1 | u64::from(account.is_killed);
            sum.add(open, |out| {
                save_account(venue, AccountId(at as u32), out);
                self.save_futures_account(AccountId(at as u32), out);
            });
        }
        for at in part(venue.assets.len(), &slice) {
            sum.add(0, |out| save_asset(at as u32, &venue.assets[at], out));
        }
        for at in part(self.gateways.all().len(), &slice) {
            sum.add(0, |out| save_gateway(&self.gateways.all()[at], out));
        }
        sum.sum
    }

    /// Returns the id of the order ahead of this one in its queue; 0 if there is none.
    fn id_before(&self, index: OrderIndex) -> u64 {
        let order = self.orders.get(index);
        match order.older.some() {
            Some(older) if order.phase == Phase::Resting => self.orders.get(older).id.0,
            _ => 0,
        }
    }

    /// Returns the hash for `StateHashed`: all slices so far, plus the state that is small enough to hash in
    /// full.
    pub(crate) fn swept_hash(&self) -> u64 {
        let mut header = Vec::new();
        self.save_header(&mut header);
        self.save_short_sales(&mut header);
        let venue = &self.venue;
        let registries = [venue.keys.hash(), venue.transfers.hash(), venue.rate_limits.hash()];
        let live = self.triggered.iter().filter(|order| self.orders.find(**order).is_some());
        let triggered = live.take(TRIGGERED_MAX).map(|order| order.0);
        let base = hash_bytes(&header, self.sweep.hash);
        let lists = self.lists.len() as u64;
        let risk = [u64::from(venue.is_killed), venue.risk.entries.len() as u64];
        let names = &self.closed_client_ids;
        let closed = names.is_enabled().then(|| [names.hash(), names.window_s().into()]);
        let (key_changes, configuration) = (&venue.key_changes.by_account, &venue.configuration);
        let operations = (key_changes.len() + configuration.len() > 0)
            .then(|| [key_changes.hash(), configuration.hash()]);
        let connections = &self.fix_connections.all;
        let logons = &self.fix_connections.logons;
        registries
            .into_iter()
            .chain(triggered)
            .chain([lists])
            .chain(risk)
            .chain(closed.into_iter().flatten())
            .chain(operations.into_iter().flatten())
            .chain(venue.charges_in_quote.then_some(1))
            .chain((connections.len() > 0).then(|| connections.hash()))
            .chain((logons.len() > 0).then(|| logons.hash()))
            .chain(Some(self.futures.algos_accepted).filter(|count| *count > 0))
            .chain(self.futures.due.iter().take(TRIGGERED_MAX).map(|algo| algo.0))
            .chain(self.epochs.promotions.last().map(|promoted| promoted.epoch))
            .chain(self.epochs.fence.map(|fenced| fenced.successor))
            .fold(base, |hash, word| mix(hash, word, 0))
    }
}

/// Returns the indexes of a list of this length that belong to a slice.
fn part(length: usize, slice: &Range<u64>) -> Range<usize> {
    let position = |hash: u64| (hash * length as u64 / END) as usize;
    position(slice.start)..position(slice.end)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::order_manager::lists::Stage;
    use alloc::format;
    use protocol::command::*;
    use protocol::*;

    pub(crate) fn apply(engine: &mut Engine, command: Command) -> Vec<Event> {
        let mut events = Vec::new();
        let sequence = engine.last_sequence().next();
        let input = Sequenced { sequence, stamp: Stamp(sequence.0), command: &command };
        engine.apply_to_vec(&input, &mut events);
        events
    }

    fn envelope(number: u64) -> Envelope {
        Envelope {
            origin: Origin { node: 1, slot: 1, incarnation: 1, number },
            ..Envelope::INTERNAL
        }
    }

    fn text<const N: usize>(text: &str) -> Text<N> {
        Text::new(text).unwrap()
    }

    pub(crate) fn opened() -> Engine {
        let mut engine = Engine::new();
        let definition = InstrumentDefinition::open(text("XY"), text("X"), text("Y"));
        let mut commands: Vec<Command> = Vec::from([
            Genesis { envelope: Envelope::INTERNAL, seed: 5, rules: crate::RULES_VERSION }.into(),
            GatewayJoined { envelope: envelope(0), nonce: 1 }.into(),
            DefineInstrument { envelope: envelope(1), definition }.into(),
        ]);
        for account in 0..20 {
            let (name, permissions) = (text(&format!("{account}")), account_permission::ALL);
            let number = 2 + 3 * account;
            let envelope = envelope;
            commands.push(
                DefineAccount { envelope: envelope(number), name, trade_group: 0, permissions }
                    .into(),
            );
            for (at, asset) in [(1, "X"), (2, "Y")] {
                commands.push(
                    Transfer {
                        envelope: envelope(number + at),
                        transfer: text(&format!("{asset}{account}")),
                        account: name,
                        asset: text(asset),
                        direction: TransferDirection::Deposit,
                        amount: Amount(1 << 60),
                    }
                    .into(),
                );
            }
        }
        for command in commands {
            let events = apply(&mut engine, command);
            assert!(!events.iter().any(|event| matches!(event, Event::CommandRefused(_))));
        }
        engine
    }

    pub(crate) fn order(number: u64) -> Command {
        let pick = mix(1, number, 0);
        let request = OrderRequest {
            account: AccountId(1 + (pick % 20) as u32),
            instrument: InstrumentId(1),
            side: if pick & 32 == 0 { Side::Buy } else { Side::Sell },
            kind: OrderKind::Limit,
            time_in_force: TimeInForce::Gtc,
            stp_mode: StpMode::None,
            quantity_unit: QuantityUnit::Base,
            price: Price(SCALE + (pick >> 8) % 100),
            quantity: Quantity(1 + (pick >> 16) % 1_000),
            stop_price: Price::ZERO,
            client_order_id: text(&format!("{number}")),
            strategy_id: 0,
            strategy_type: 0,
        };
        NewOrder { envelope: envelope(number), request, dry_run: false }.into()
    }

    /// Returns the command with this number: mostly orders, sometimes a cancel of everything, so that the tables
    /// are larger than those of a loaded engine.
    fn command(number: u64) -> Command {
        if !number.is_multiple_of(2_500) {
            return order(number);
        }
        MassCancel {
            envelope: envelope(number),
            account: AccountId::NONE,
            instrument: InstrumentId::NONE,
            cause: MassCancelCause::Administrator,
        }
        .into()
    }

    /// Returns an OCO order list.
    pub(crate) fn pair(number: u64) -> Command {
        let Command::NewOrder(new) = order(number) else { unreachable!() };
        let request = |kind, price, name: &str| OrderRequest {
            side: Side::Sell,
            kind,
            price: Price(price),
            client_order_id: text(name),
            ..new.request
        };
        let below = OrderRequest {
            stop_price: Price(SCALE / 2),
            ..request(OrderKind::StopLoss, 0, "below")
        };
        let orders = [request(OrderKind::LimitMaker, 2 * SCALE, "above"), below];
        let listed = |request| ListedOrder { request, terms: OrderTerms::NONE };
        let [above, below] = orders.map(listed);
        NewOrderList {
            envelope: envelope(number),
            account: new.request.account,
            instrument: new.request.instrument,
            kind: OrderListKind::Oco,
            list_client_order_id: text("pair"),
            orders: [below, above, ListedOrder::EMPTY],
        }
        .into()
    }

    /// Holds for any position of the sweep at the time of the snapshot.
    #[test]
    fn a_loaded_engine_goes_on_with_the_sweep() {
        let mut engine = opened();
        let first = engine.last_sequence().0 - 1;
        let mut loaded: Vec<Engine> = Vec::new();
        let mut hashes = 0;
        for number in first..first + 9_000 {
            let events = apply(&mut engine, command(number));
            hashes += events.iter().filter(|event| matches!(event, Event::StateHashed(_))).count();
            for other in &mut loaded {
                assert_eq!(apply(other, command(number)), events, "command {number}");
                assert_eq!(other.sweep, engine.sweep, "command {number}");
            }
            if number % 1_777 == 0 {
                let mut bytes = Vec::new();
                engine.save(&mut bytes);
                loaded.push(Engine::load(&bytes).unwrap());
            }
        }
        assert_eq!((hashes, loaded.len()), (2, 5));
    }

    #[test]
    fn a_difference_anywhere_shows_in_the_sweep() {
        let spoil: [fn(&mut Engine); 8] = [
            |engine| {
                let index = engine.orders.indexes().next().unwrap();
                engine.orders.cold_mut(index).strategy_id += 1;
            },
            |engine| {
                let index = engine.orders.indexes().last().unwrap();
                engine.orders.slab.get_mut(index).remaining.0 += 1;
            },
            |engine| engine.venue.accounts[7].trade_group += 1,
            |engine| engine.venue.market_mut(InstrumentId(1)).counters.next_prevented.0 += 1,
            |engine| engine.gateways.get_or_add(1, 1).last_number += 0x100,
            |engine| engine.lists.change(OrderListId(1), |list| list.stage = Stage::Last),
            |engine| engine.lists.change(OrderListId(1), |list| list.holder.0 ^= 1),
            |engine| engine.lists.change(OrderListId(1), |list| list.orders.swap(0, 1)),
        ];
        let mut engine = opened();
        let first = engine.last_sequence().0 - 1;
        (first..first + 500).for_each(|number| drop(apply(&mut engine, order(number))));
        apply(&mut engine, pair(first + 500));
        assert_eq!(engine.lists.len(), 1);
        let mut bytes = Vec::new();
        engine.save(&mut bytes);
        let swept = |spoil: &dyn Fn(&mut Engine)| {
            let mut engine = Engine::load(&bytes).unwrap();
            spoil(&mut engine);
            let slices = 1_000;
            (0..slices).for_each(|_| engine.sweep());
            engine.swept_hash()
        };
        let sound = swept(&|_| {});
        for (at, spoil) in spoil.iter().enumerate() {
            assert_ne!(swept(spoil), sound, "{at}");
        }
    }
}
