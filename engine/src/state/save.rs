//! Writes the state as the records of [`crate::state::snapshot`], in the order stated there.

use crate::engine::Engine;
use crate::gateways::GatewaySlot;
use crate::matching::average::MinuteSum;
use crate::matching::market::{Counters, Market};
use crate::matching::order_index::OrderIndex;
use crate::matching::quote_commission::ReservedRateState;
use crate::matching::reference::Bucket;
use crate::matching::slab::Phase;
use crate::order_manager::ledger::{Balance, Entry};
use crate::order_manager::lists::OrderList;
use crate::order_manager::orders::{OrderCold, Owner, OwnerOrders};
use crate::order_manager::risk::DailyVolume;
use crate::state::snapshot::*;
use crate::venue::key_changes::KeysSeenState;
use crate::venue::reference_data::Venue;
use alloc::vec::Vec;
use protocol::event::{AssetDefined, BalanceChanged, BnbBurnSet};
use protocol::instrument::AssetName;
use protocol::record::encode;
use protocol::*;

impl Engine {
    /// Appends the canonical state.
    pub fn save(&self, out: &mut Vec<u8>) {
        self.save_in_pieces(out, &mut |_| ());
    }

    /// Like `save`. Calls `take` after each order, which may drain the buffer.
    pub(crate) fn save_in_pieces(&self, out: &mut Vec<u8>, take: &mut dyn FnMut(&mut Vec<u8>)) {
        self.save_header(out);
        self.epochs.promotions.iter().for_each(|promoted| encode(promoted, out));
        self.epochs.fence.iter().for_each(|fenced| encode(fenced, out));
        self.save_venue(out);
        self.fix_connections.all.values().for_each(|connection| encode(connection, out));
        self.fix_connections.logons.values().for_each(|logon| encode(logon, out));
        self.ledger.sorted().iter().for_each(|entry| save_balance(entry, out));
        self.save_short_sales(out);
        self.save_futures(out);
        self.save_days(out);
        self.save_lists(out);
        self.closed_client_ids.save(out);
        self.save_orders(out, take);
    }

    /// Appends the order times, which follow the state in a snapshot.
    pub fn save_times(&self, out: &mut Vec<u8>) {
        for (order, index) in self.orders.by_id() {
            let OrderCold { placed, working, updated, .. } = *self.orders.cold(index);
            let trailing = self.orders.extra(index).map_or(Stamp(0), |extra| extra.trailing);
            encode(&OrderTimesState { order, placed, working, updated, trailing }, out);
        }
    }

    /// Saves the scalar part of the state.
    pub(crate) fn save_header(&self, out: &mut Vec<u8>) {
        let header = EngineState {
            sequence: self.sequence,
            now: self.now,
            seed: self.genesis.unwrap_or(0),
            has_genesis: self.genesis.is_some(),
            rules: self.rules,
            last_order: self.last_order,
            last_list: self.last_list,
            last_tick: self.last_tick,
            limits: self.venue.limits,
            maker: self.venue.rates.maker,
            taker: self.venue.rates.taker,
            sweep_cursor: self.sweep.cursor,
            sweep_hash: self.sweep.hash,
            orders: self.orders.len() as u64,
        };
        encode(&header, out);
    }

    fn save_venue(&self, out: &mut Vec<u8>) {
        let venue = &self.venue;
        self.gateways.all().iter().for_each(|held| save_gateway(held, out));
        for (name, at) in venue.assets.iter().zip(0..) {
            save_asset(at, name, out);
        }
        for market in &venue.markets {
            save_market(market, out);
            save_published_levels(market, out);
        }
        for id in 1..venue.accounts.len() as u32 {
            save_account(venue, AccountId(id), out);
        }
        for market in &venue.markets {
            if let Some(mirror) = &market.mirror {
                mirror.save(market.id, out);
                mirror.save_book(market.id, out);
            }
        }
        venue.keys.values().for_each(|key| encode(key, out));
        venue.rate_limits.values().for_each(|limit| encode(limit, out));
        venue.encode_risk_controls(out);
        if venue.charges_in_quote {
            encode(&event::CommissionAssetSet { is_quote: true }, out);
        }
        venue.transfers.values().for_each(|transfer| encode(transfer, out));
        venue.key_changes.by_account.values().for_each(|change| encode(change, out));
        venue.configuration.values().for_each(|item| encode(item, out));
    }

    fn save_days(&self, out: &mut Vec<u8>) {
        self.orders.owners().iter().for_each(|owned| self.save_day(owned, out));
    }

    /// Saves the quantity that an owner traded today, if any.
    pub(crate) fn save_day(&self, owned: &OwnerOrders, out: &mut Vec<u8>) {
        let Owner { account, instrument } = owned.owner;
        let DailyVolume { day, quantity } = owned.traded;
        if day >= self.orders.day && !quantity.is_zero() {
            encode(&DayTradedState { account, instrument, day, quantity }, out);
        }
    }

    fn save_lists(&self, out: &mut Vec<u8>) {
        self.lists.iter().for_each(|list| save_list(list, out));
        let has_extra = |index: &OrderIndex| self.orders.extra(*index).is_some();
        let mut indexes: Vec<OrderIndex> = self.orders.indexes().filter(has_extra).collect();
        indexes.sort_unstable_by_key(|index| self.orders.get(*index).id);
        indexes.into_iter().for_each(|index| self.save_extra(index, out));
    }

    fn save_orders(&self, out: &mut Vec<u8>, take: &mut dyn FnMut(&mut Vec<u8>)) {
        let mut saved = 0;
        let mut save = |index| {
            self.save_order(index, out);
            take(out);
            saved += 1;
        };
        for market in &self.venue.markets {
            for side in [Side::Buy, Side::Sell] {
                for index in market.book.orders(&self.orders.slab, side) {
                    save(index);
                }
            }
            // The stops of a contract are algo orders.
            if market.contract.is_some() {
                continue;
            }
            for (_, index) in market.stops.by_order() {
                save(index);
            }
            for (_, index, _) in market.trailing.by_order() {
                save(index);
            }
            market.awaiting_close.values().for_each(|index| save(*index));
            if let Some(collection) = &market.collection {
                let collected = collection.buys.values().chain(collection.sells.values());
                collected.for_each(|index| save(*index));
            }
        }
        for list in self.lists.iter() {
            let is_queued = |order: &OrderId| list.queued() == Some(*order);
            for order in list.pending().iter().filter(|order| !is_queued(order)) {
                if let Some(index) = self.orders.find(*order)
                    && self.orders.get(index).phase == Phase::Pending
                {
                    save(index);
                }
            }
        }
        for order in &self.triggered {
            if let Some(index) = self.orders.find(*order) {
                save(index);
            }
        }
        assert!(saved == self.orders.len(), "{saved} of {} orders are saved", self.orders.len());
    }

    /// Saves the order's `Extra`, if it has one.
    pub(crate) fn save_extra(&self, index: OrderIndex, out: &mut Vec<u8>) {
        let Some(extra) = self.orders.extra(index) else { return };
        let order = self.orders.get(index);
        let extreme = match (order.phase, self.venue.market(order.instrument)) {
            (Phase::Trailing, Some(market)) => {
                market.trailing.extreme(order.side, extra.terms.trailing_delta, order.id)
            }
            _ => None,
        };
        let is_shown = order.phase == Phase::Resting && extra.is_iceberg();
        let state = OrderExtraState {
            order: order.id,
            terms: extra.terms,
            list: extra.list,
            named_price: extra.requested_price,
            price: order.price,
            shown: if is_shown { extra.shown } else { Quantity::ZERO },
            held: extra.held,
            is_funded: extra.is_funded,
            has_extreme: extreme.is_some(),
            extreme: extreme.unwrap_or_default(),
        };
        encode(&state, out);
        if let Some(rate) = extra.reserved_rate {
            encode(&ReservedRateState { order: order.id, rate }, out);
        }
        if let Some(&details) = self.orders.details(index) {
            encode(&event::OrderDetailsSet { order: order.id, details }, out);
        }
        if let Some(terms) = extra.contract {
            let (account, instrument) = (order.account, order.instrument);
            encode(&futures::ContractTermsSet { order: order.id, account, instrument, terms }, out);
        }
    }

    pub(crate) fn save_order(&self, index: OrderIndex, out: &mut Vec<u8>) {
        let (order, cold) = (self.orders.get(index), self.orders.cold(index));
        let state = OrderState {
            order: order.id,
            request: self.orders.request(index),
            quantity: Quantity(order.remaining.0 + cold.consumed().0),
            executed: cold.executed,
            executed_quote: cold.executed_quote,
            prevented: cold.prevented,
            amends: cold.amends,
            place: match order.phase {
                Phase::Resting => OrderPlace::Book,
                Phase::Waiting => OrderPlace::Stops,
                Phase::Due => OrderPlace::TriggerQueue,
                Phase::Trailing => OrderPlace::Trailing,
                Phase::Collected => OrderPlace::Auction,
                Phase::AwaitingClose => OrderPlace::AwaitingClose,
                Phase::Pending => match self.list_of(index).and_then(OrderList::queued) {
                    Some(queued) if queued == order.id => OrderPlace::PendingInQueue,
                    _ => OrderPlace::Pending,
                },
                Phase::Running => panic!("order {} runs between commands", order.id),
            },
        };
        encode(&state, out);
    }
}

pub(crate) fn save_gateway(held: &GatewaySlot, out: &mut Vec<u8>) {
    let GatewaySlot { node, slot, incarnation, last_number, .. } = *held;
    encode(&GatewaySlotState { node, slot, incarnation, last_number }, out);
    if held.keys_seen != Sequence(0) {
        encode(&KeysSeenState { node, slot, sequence: held.keys_seen }, out);
    }
}

/// Saves the asset at this index of the venue's list.
pub(crate) fn save_asset(at: u32, name: &AssetName, out: &mut Vec<u8>) {
    encode(&AssetDefined { asset: AssetId(at + 1), name: *name }, out);
}

/// Saves an instrument and its per-minute trade totals.
pub(crate) fn save_market(market: &Market, out: &mut Vec<u8>) {
    let Counters { trade, aggregate, execution, update, next_prevented } = market.counters;
    let rates = market.rates.unwrap_or_default();
    let state = InstrumentState {
        instrument: market.id,
        base: market.base,
        quote: market.quote,
        definition: *market.definition(),
        has_rates: market.rates.is_some(),
        maker: rates.maker,
        taker: rates.taker,
        trade,
        aggregate,
        execution,
        update,
        next_prevented,
        last_trade: market.last_trade.unwrap_or_default(),
    };
    encode(&state, out);
    for MinuteSum { minute, quote, quantity } in market.average.minutes.iter().copied() {
        encode(&MinuteState { instrument: market.id, minute, quote, quantity }, out);
    }
    save_regulation(market, out);
}

fn save_regulation(market: &Market, out: &mut Vec<u8>) {
    let instrument = market.id;
    market.encode_schedule(out);
    for Bucket { open, count, sum } in market.buckets.buckets.iter().copied() {
        let sum = Amount(i128::try_from(sum).unwrap_or(i128::MAX));
        encode(&BucketState { instrument, open, count, sum }, out);
    }
    market.lending_terms().iter().for_each(|set| encode(set, out));
    market.encode_listing(out);
    let Some(collection) = &market.collection else { return };
    encode(&CollectionState { indication: collection.indication, until: collection.until }, out);
}

fn save_published_levels(market: &Market, out: &mut Vec<u8>) {
    let instrument = market.id;
    let Some(collection) = &market.collection else { return };
    for (side, levels) in [(Side::Buy, &collection.bids), (Side::Sell, &collection.asks)] {
        for (price, (quantity, orders)) in levels {
            let (price, quantity, orders) = (*price, *quantity, *orders);
            encode(&ToldLevelState { instrument, side, price, quantity, orders }, out);
        }
    }
}

pub(crate) fn save_account(venue: &Venue, id: AccountId, out: &mut Vec<u8>) {
    let account = &venue.accounts[id.0 as usize];
    let rates = account.rates.unwrap_or_default();
    let state = AccountState {
        account: id,
        name: venue.account_names[id.0 as usize],
        trade_group: account.trade_group,
        permissions: account.permissions,
        has_rates: account.rates.is_some(),
        maker: rates.maker,
        taker: rates.taker,
    };
    encode(&state, out);
    if account.burns_bnb {
        encode(&BnbBurnSet { account: id, is_enabled: true }, out);
    }
}

pub(crate) fn save_list(list: &OrderList, out: &mut Vec<u8>) {
    let (accepted, stage, holder) = (list.accepted(), list.stage, list.holder);
    encode(&OrderListState { accepted, stage, holder }, out);
}

pub(crate) fn save_balance(entry: &Entry, out: &mut Vec<u8>) {
    let Entry { account, asset, balance: Balance { free, locked }, .. } = *entry;
    encode(&BalanceChanged { account, asset, free, locked }, out);
    entry.loan().iter().for_each(|loan| encode(loan, out));
}
