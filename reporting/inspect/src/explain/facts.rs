//! The context for order audit trails: the venue's current state, names, last prices and the visible parts of
//! icebergs. It is a fold over events.

use std::collections::{BTreeMap, BTreeSet};

use engine::Engine;
use marketdata::{History, Instrument, Market};
use protocol::calendar::TradingCalendar;
use protocol::command::{AccountName, RiskLimits, VenueLimits, account_permission};
use protocol::futures::ContractDefinition;
pub(super) use protocol::number::decimal as short;
use protocol::short_sales::{LendingTerms, MarginCalled};
use protocol::synthetic::SyntheticBook;
use protocol::{
    AccountId, Amount, AssetId, Event, InstrumentDefinition, InstrumentId, InstrumentStatus,
    OrderId, Price, Quantity, Side, Stamp,
};

use story::Story;

/// No market history is needed.
const HISTORY: History = History { trades: 1, aggregate_trades: 1, candles: 1 };

/// An open iceberg.
#[derive(Debug, Clone, Copy)]
struct Iceberg {
    instrument: InstrumentId,
    part: Quantity,
    /// What is left of the part that the book shows.
    shown: Quantity,
}

/// **Invariants:** `icebergs` are open orders.
#[derive(Default)]
pub(super) struct VenueFacts {
    pub(super) story: Story,
    market: Market,
    accounts: BTreeMap<AccountId, AccountName>,
    pub(super) limits: VenueLimits,
    /// Version of the rules; 0 before the genesis.
    pub(super) rules: u32,
    risk: BTreeMap<(AccountId, InstrumentId), RiskLimits>,
    /// The accounts whose kill switch is engaged. `NONE` is the venue.
    killed: BTreeSet<AccountId>,
    icebergs: BTreeMap<OrderId, Iceberg>,
    /// The contracts, with their mark prices. `market` takes them for spot symbols.
    pub(super) contracts: BTreeMap<InstrumentId, (ContractDefinition, Price)>,
    synthetic_books: BTreeMap<InstrumentId, SyntheticBook>,
    short_sellers: BTreeSet<AccountId>,
    pub(super) lending_terms: BTreeMap<InstrumentId, LendingTerms>,
    /// The latest one for each account and currency, as far as this pass has seen it.
    pub(super) margin_calls: BTreeMap<(AccountId, AssetId), MarginCalled>,
    calendars: BTreeMap<InstrumentId, TradingCalendar>,
    /// The ends of the auctions that a trade outside of the volatility band has begun.
    interrupted_until: BTreeMap<InstrumentId, Stamp>,
    /// The instrument whose auction ends in this command.
    uncrossing: Option<InstrumentId>,
}

impl VenueFacts {
    /// The state of `engine`, which may be a new one before the first command.
    pub(super) fn of(engine: &Engine) -> VenueFacts {
        let mut facts = VenueFacts { market: Market::new(HISTORY), ..VenueFacts::default() };
        let mut events = Vec::new();
        engine.describe(&mut events);
        events.iter().for_each(|event| facts.observe(event, engine.now()));
        for open in engine.open_orders() {
            let (part, instrument) = (open.terms.iceberg, open.request.instrument);
            if !part.is_zero() {
                // The engine does not expose how much of the visible part is left. The next refill corrects this.
                facts.icebergs.insert(open.order, Iceberg { instrument, part, shown: part });
            }
        }
        facts
    }

    pub(super) fn observe(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::CommandBegan(_) => self.uncrossing = None,
            Event::AssetDefined(_)
            | Event::InstrumentDefined(_)
            | Event::TradingRulesSet(_)
            | Event::TradingDaySet(_)
            | Event::SourceTraded(_)
            | Event::Trade(_) => self.market.apply(event, stamp),
            Event::InstrumentStatusSet(set) => {
                if set.status != InstrumentStatus::VolatilityAuction {
                    self.interrupted_until.remove(&set.instrument);
                }
                self.market.apply(event, stamp);
            }
            Event::AuctionUncrossed(it) => {
                self.uncrossing = Some(it.instrument);
                self.market.apply(event, stamp);
            }
            Event::CalendarSet(set) => {
                self.calendars.insert(set.instrument, TradingCalendar::weekly_in_utc(set.entries));
            }
            Event::TradingCalendarSet(set) => {
                self.calendars.insert(set.instrument, set.calendar);
            }
            Event::TradingInterrupted(interruption) => {
                self.interrupted_until.insert(interruption.instrument, interruption.until);
            }
            Event::SyntheticBookSet(set) => {
                _ = self.synthetic_books.insert(set.instrument, set.book)
            }
            Event::AccountDefined(it) => {
                self.accounts.insert(it.account, it.name);
                if it.permissions & account_permission::SHORT_SALES == 0 {
                    self.short_sellers.remove(&it.account);
                } else {
                    self.short_sellers.insert(it.account);
                }
            }
            Event::LendingTermsSet(set) => _ = self.lending_terms.insert(set.instrument, set.terms),
            Event::MarginCalled(call) if !call.is_met() => {
                _ = self.margin_calls.insert((call.account, call.asset), *call)
            }
            Event::ContractDefined(it) => {
                let mark = self.mark(it.instrument).unwrap_or(Price::ZERO);
                self.contracts.insert(it.instrument, (it.contract, mark));
            }
            Event::ContractPricesSet(it) => {
                self.contracts.entry(it.instrument).and_modify(|contract| contract.1 = it.mark);
            }
            Event::VenueLimitsSet(it) => self.limits = it.limits,
            Event::RulesSet(it) => self.rules = it.rules,
            Event::RiskLimitsSet(it) => {
                self.risk.insert((it.account, it.instrument), it.limits);
                self.risk.retain(|_, limits| *limits != RiskLimits::default());
            }
            Event::KillSwitchSet(it) => {
                match it.engaged {
                    true => self.killed.insert(it.account),
                    false => self.killed.remove(&it.account),
                };
            }
            _ => self.observe_iceberg(event),
        }
        if matches!(event, Event::AssetDefined(_) | Event::InstrumentDefined(_))
            || matches!(event, Event::AccountDefined(_))
        {
            self.story.line(event);
        }
    }

    fn observe_iceberg(&mut self, event: &Event) {
        match event {
            Event::OrderAcceptedWithTerms(it) if !it.terms.iceberg.is_zero() => {
                let part = it.terms.iceberg;
                let iceberg = Iceberg { instrument: it.request.instrument, part, shown: part };
                self.icebergs.insert(it.order, iceberg);
            }
            Event::OrderClosed(it) => {
                self.icebergs.remove(&it.order);
            }
            Event::OrderFilled(it) if it.status == protocol::OrderStatus::Filled => {
                self.icebergs.remove(&it.order);
            }
            Event::OrderFilled(it) if it.is_maker => {
                if let Some(iceberg) = self.icebergs.get_mut(&it.order) {
                    // After an uncross it shows a full part again.
                    iceberg.shown = match self.uncrossing == Some(iceberg.instrument) {
                        true => iceberg.part,
                        false => Quantity(iceberg.shown.0.saturating_sub(it.quantity.0)),
                    };
                }
            }
            Event::IcebergRefilled(it) => self.show(it.order, it.quantity),
            Event::OrderReplaced(it) => {
                let part = self.icebergs.get(&it.order).map(|iceberg| iceberg.part);
                part.into_iter().for_each(|part| self.show(it.order, part));
            }
            _ => {}
        }
    }

    fn show(&mut self, order: OrderId, quantity: Quantity) {
        if let Some(iceberg) = self.icebergs.get_mut(&order) {
            iceberg.shown = quantity;
        }
    }

    /// The quantity that the book shows of a resting order with this remaining quantity.
    pub(super) fn shown(&self, order: OrderId, remaining: Quantity) -> Quantity {
        let shown = self.icebergs.get(&order).map(|iceberg| iceberg.shown);
        shown.map_or(remaining, |shown| shown.min(remaining))
    }

    // The venue.

    pub(super) fn instrument(&self, id: InstrumentId) -> Option<&Instrument> {
        self.market.any_instrument(id)
    }

    pub(super) fn definition(&self, id: InstrumentId) -> Option<&InstrumentDefinition> {
        self.instrument(id).map(|instrument| &instrument.definition)
    }

    /// When the instrument's auction is scheduled to end. `None` if none runs, or if its end is not known.
    pub(super) fn auction_end(&self, id: InstrumentId, now: Stamp) -> Option<Stamp> {
        let instrument = self.instrument(id)?;
        let status = instrument.definition.status;
        if !status.is_auction() {
            return None;
        }
        if status == InstrumentStatus::VolatilityAuction {
            return self.interrupted_until.get(&id).copied();
        }
        // After the operator has ended a day early, the rest of its calendar has no effect.
        let from = instrument.day.map_or(now, |day| day.begins.max(now));
        let change = self.calendars.get(&id)?.next_change(from, |next| next != status)?;
        Some(change.at)
    }

    /// `None` unless it is a contract.
    pub(super) fn mark(&self, id: InstrumentId) -> Option<Price> {
        self.contracts.get(&id).map(|contract| contract.1)
    }

    /// `None` unless the instrument has synthetic levels now.
    pub(super) fn synthetic_book(&self, id: InstrumentId) -> Option<&SyntheticBook> {
        self.synthetic_books.get(&id).filter(|book| !book.is_empty())
    }

    /// The asset that an order of this side pays with.
    pub(super) fn paying(&self, id: InstrumentId, side: Side) -> AssetId {
        let assets = self.instrument(id).map(|instrument| (instrument.base, instrument.quote));
        let (base, quote) = assets.unwrap_or((AssetId::NONE, AssetId::NONE));
        match side {
            Side::Buy => quote,
            Side::Sell => base,
        }
    }

    /// The price of the latest trade, or else the definition's price. `None` if neither is known.
    pub(super) fn last(&self, id: InstrumentId) -> Option<Price> {
        let instrument = self.instrument(id)?;
        let reference = instrument.definition.reference_price;
        let reference = Some(reference).filter(|reference| !reference.is_zero());
        instrument.last_price().or(reference)
    }

    /// The price that filters use (docs/internals/rules.md §9), if the views keep it.
    pub(super) fn filter_price(&self, id: InstrumentId, minutes: u32, now: Stamp) -> Option<Price> {
        let instrument = self.instrument(id)?;
        if let Some(reference) = self.mark(id).or_else(|| instrument.reference_price(now)) {
            return Some(reference);
        }
        if minutes == 0 {
            return self.last(id);
        }
        let average = instrument.filter_average_price(now);
        Some(average.price).filter(|price| average.minutes == minutes && !price.is_zero())
    }

    /// The risk limits that apply to an order (docs/internals/rules.md §13).
    pub(super) fn risk(&self, account: AccountId, id: InstrumentId) -> Option<&RiskLimits> {
        let (nobody, nothing) = (AccountId::VENUE, InstrumentId::NONE);
        let keys = [(account, id), (account, nothing), (nobody, id), (nobody, nothing)];
        keys.iter().find_map(|key| self.risk.get(key))
    }

    /// The owner of the kill switch that stops this account, if any.
    pub(super) fn kill_switch(&self, account: AccountId) -> Option<&'static str> {
        let venue = self.killed.contains(&AccountId::VENUE).then_some("the venue's");
        venue.or_else(|| self.killed.contains(&account).then_some("the account's"))
    }

    pub(super) fn may_sell_short(&self, account: AccountId) -> bool {
        self.short_sellers.contains(&account)
    }

    // Names.

    pub(super) fn account_name(&self, id: AccountId) -> String {
        self.accounts.get(&id).map_or_else(|| format!("account:{id}"), ToString::to_string)
    }

    pub(super) fn symbol(&self, id: InstrumentId) -> String {
        let instrument = self.instrument(id);
        instrument.map_or_else(|| format!("instrument:{id}"), |it| it.symbol().to_owned())
    }

    pub(super) fn asset(&self, id: AssetId) -> String {
        self.market.asset(id).map_or_else(|| format!("asset:{id}"), ToString::to_string)
    }

    /// An amount with the name of its asset.
    pub(super) fn money(&self, amount: Amount, asset: AssetId) -> String {
        format!("{} {}", short(amount), self.asset(asset))
    }
}

/// `long 10`, `short 10` or `no position`.
pub(super) fn position_words(quantity: Amount) -> String {
    match quantity.0.signum() {
        0 => "no position".to_owned(),
        1 => format!("long {}", short(quantity)),
        _ => format!("short {}", short(-quantity)),
    }
}

/// The order that an event is about.
pub(super) fn subject(event: &Event) -> Option<OrderId> {
    Some(match event {
        Event::OrderAccepted(it) => it.order,
        Event::OrderAcceptedWithTerms(it) => it.order,
        Event::OrderTriggered(it) => it.order,
        Event::OrderFilled(it) => it.order,
        Event::OrderClosed(it) => it.order,
        Event::OrderAmended(it) => it.order,
        Event::OrderRenamed(it) => it.order,
        Event::OrderDetailsChanged(changed) => changed.order,
        Event::OrderReplaced(it) => it.order,
        Event::OrderActivated(it) => it.order,
        Event::OrderPegged(it) => it.order,
        Event::OrderRefused(it) => it.order,
        Event::TrailingStarted(it) => it.order,
        Event::IcebergRefilled(it) => it.order,
        Event::OrderRequeued(it) => it.order,
        Event::ReduceOnlyCut(it) => it.order,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_at_the_end_are_left_out() {
        assert_eq!(short(Price(10_000_000_000)), "100");
        assert_eq!(short(Amount(-150_000_000)), "-1.5");
    }
}
