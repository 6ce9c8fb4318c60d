//! A session's state of the exchange: the same views that a gateway has, built from the same events.

use std::hash::{BuildHasher, RandomState};

use accounts::limits::{OrderCounts, Rules};
use accounts::{Accounts, Balance, Kept, Order};
use anyhow::Result;
use bus::{Bus, EventReader, SavedViews};
use marketdata::{History, Market};
use protocol::event::{BookChanged, OrderFilled, Trade};
use protocol::{AccountId, AssetId, Event, OrderId, RejectReason, Stamp};

/// The history that is kept per account and instrument. Open orders are always kept.
const KEPT: Kept = Kept { closed_orders_max: 100, fills_max: 100 };

/// The number of a command of this session. Numbers increase, and responses arrive in that order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Request(pub u64);

/// The response to a command. Its effects on orders and balances are delivered before it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Answer {
    pub request: Request,
    /// The first order that the command placed.
    pub order: Option<OrderId>,
    /// The reason why it was rejected. For a cancel-replace, that of the first part that was rejected.
    pub refusal: Option<RejectReason>,
}

/// An event of the account, whoever caused it, or a public market event.
#[derive(Debug, Clone, Copy)]
pub enum Update<'a> {
    Answer(Answer),
    /// An order was accepted, changed or closed. This is its current state.
    Order(&'a Order),
    /// The same for an order that has traded.
    Fill(&'a Order, &'a OrderFilled),
    Balance(AssetId, Balance),
    Trade(&'a Trade),
    Book(&'a BookChanged),
}

pub(crate) struct Views {
    pub(crate) market: Market,
    pub(crate) accounts: Accounts,
    pub(crate) rules: Rules,
    pub(crate) counts: OrderCounts,
}

impl Views {
    /// Loads the newest saved views, or empty ones, and returns them with a reader that continues from there.
    /// `None` if there are no saved views and the start of the log has been deleted.
    pub(crate) fn begin(bus: &Bus) -> Result<Option<(Views, EventReader)>> {
        let seed = RandomState::new().hash_one(0) as usize;
        if let Some(kept) = SavedViews::newest(&bus.data, &bus.readers)
            && let Some(views) = Views::load(&kept, seed)
        {
            return Ok(Some((views, kept.reader(&bus.readers)?)));
        }
        let (market, accounts) =
            (Market::new(History::default()), Accounts::new(KEPT, seed).unpacked());
        let views = Views { market, accounts, rules: Rules::new(), counts: OrderCounts::new() };
        let reader = EventReader::from_start(&bus.readers)?;
        Ok((reader.position() == 0).then_some((views, reader)))
    }

    fn load(kept: &SavedViews, seed: usize) -> Option<Views> {
        let (parts, mut rules) = (kept.parts(), Rules::new());
        for event in parts.venue()? {
            if let Event::RateLimitSet(limit) = event {
                rules.set(&limit);
            }
        }
        let files = kept.open_files();
        Some(Views {
            market: Market::load(parts.market?, &files, History::default()).ok()?,
            accounts: Accounts::load(parts.accounts?, &files, KEPT, seed).ok()?.unpacked(),
            counts: OrderCounts::load(parts.order_counts?, &rules).ok()?,
            rules,
        })
    }

    #[inline]
    pub(crate) fn apply(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::CommandBegan(_) => return self.accounts.settle(),
            Event::RateLimitSet(limit) => {
                self.rules.set(limit);
            }
            _ => {}
        }
        if !self.accounts.is_exempt_from_order_limits(event) {
            self.counts.apply(&self.rules, event, stamp);
        }
        self.market.apply(event, stamp);
        self.accounts.apply(event, stamp);
    }

    /// Calls `on_update` with the updates for an account that result from an event that was already applied.
    #[inline]
    pub(crate) fn emit_updates(
        &self,
        event: &Event,
        account: AccountId,
        on_update: &mut impl FnMut(Update<'_>),
    ) {
        let own = |order| self.accounts.order(order).filter(|it| it.account == account);
        let changed = |order| own(order).map(Update::Order);
        let depth = |id| self.market.instrument(id).map(|it| &it.depth);
        let is_contract = |id| self.accounts.is_contract(id);
        let update = match event {
            Event::Trade(Trade { instrument, .. })
            | Event::BookChanged(BookChanged { instrument, .. })
                if is_contract(*instrument) =>
            {
                None
            }
            Event::SourceTraded(it) if is_contract(it.instrument) => None,
            Event::Trade(it) => Some(Update::Trade(it)),
            Event::SourceTraded(it) => {
                return it.each().for_each(|(_, trade)| on_update(Update::Trade(&trade)));
            }
            Event::BookChanged(it) => {
                let published = depth(it.instrument).map_or(*it, |depth| depth.published(it));
                return on_update(Update::Book(&published));
            }
            Event::SyntheticBookSet(it) => {
                let changes = depth(it.instrument).map(|depth| depth.synthetic_changes(it));
                return changes.iter().flatten().for_each(|change| on_update(Update::Book(change)));
            }
            Event::BalanceChanged(it)
                if it.account == account && !self.market.is_wallet(it.asset) =>
            {
                Some(Update::Balance(it.asset, Balance { free: it.free, locked: it.locked }))
            }
            Event::OrderFilled(it) => own(it.order).map(|order| Update::Fill(order, it)),
            _ if let Some(opened) = event.opened_order() => changed(opened.order),
            Event::OrderActivated(it) => changed(it.order),
            Event::OrderTriggered(it) => changed(it.order),
            Event::OrderPegged(it) => changed(it.order),
            Event::OrderAmended(it) => changed(it.order),
            Event::OrderReplaced(it) => changed(it.order),
            Event::OrderClosed(it) => changed(it.order),
            Event::MatchPrevented(it) => {
                changed(it.maker_order).into_iter().for_each(&mut *on_update);
                changed(it.taker_order)
            }
            _ => None,
        };
        update.into_iter().for_each(on_update);
    }
}
