//! What a session knows of the exchange: the views that a gateway has, fed by the same events.

use std::hash::{BuildHasher, RandomState};

use accounts::limits::{OrderCounts, Rules};
use accounts::{Accounts, Balance, Kept, Order};
use anyhow::Result;
use bus::{Bus, EventReader, KeptViews};
use marketdata::{History, Market};
use protocol::event::{BookChanged, OrderFilled, Trade};
use protocol::{AccountId, AssetId, Event, OrderId, RejectReason, Stamp};

/// Of each account and instrument; open orders are all kept.
const KEPT: Kept = Kept { closed_orders_max: 100, fills_max: 100 };

/// A command of this session. They count upwards and are answered in their order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Request(pub u64);

/// What became of a command. What it did to orders and balances was told before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Answer {
    pub request: Request,
    /// The first order that it has placed.
    pub order: Option<OrderId>,
    /// Why it was refused; of a cancel-replace, the first part that was.
    pub refusal: Option<RejectReason>,
}

/// What happened to the account, whoever caused it, and in public.
#[derive(Debug, Clone, Copy)]
pub enum Update<'a> {
    Answer(Answer),
    /// An order was accepted, has changed or was closed; this is how it stands.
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
    /// The newest that were kept, or empty ones, and a reader that goes on from them. None: none are kept, and
    /// the log's beginning is gone.
    pub(crate) fn begin(bus: &Bus) -> Result<Option<(Views, EventReader)>> {
        let seed = RandomState::new().hash_one(0) as usize;
        if let Some(kept) = KeptViews::newest(&bus.data, &bus.readers)
            && let Some(views) = Views::load(&kept, seed)
        {
            return Ok(Some((
                views,
                EventReader::from_position(&bus.readers, kept.facts.events_position)?,
            )));
        }
        let (market, accounts) = (Market::new(History::default()), Accounts::new(KEPT, seed));
        let views = Views { market, accounts, rules: Rules::new(), counts: OrderCounts::new() };
        let reader = EventReader::from_start(&bus.readers)?;
        Ok((reader.position() == 0).then_some((views, reader)))
    }

    fn load(kept: &KeptViews, seed: usize) -> Option<Views> {
        let (parts, mut rules) = (kept.parts(), Rules::new());
        for event in parts.venue()? {
            if let Event::RateLimitSet(limit) = event {
                rules.set(&limit);
            }
        }
        Some(Views {
            market: Market::load(parts.market?, History::default()).ok()?,
            accounts: Accounts::load(parts.accounts?, KEPT, seed).ok()?,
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
        self.counts.apply(&self.rules, event, stamp);
        self.market.apply(event, stamp);
        self.accounts.apply(event, stamp);
    }

    /// Tells what an event that was applied means for an account.
    #[inline]
    pub(crate) fn tell(&self, event: &Event, account: AccountId, see: &mut impl FnMut(Update<'_>)) {
        let own = |order| self.accounts.order(order).filter(|it| it.account == account);
        let changed = |order| own(order).map(Update::Order);
        let update = match event {
            Event::Trade(it) => Some(Update::Trade(it)),
            Event::BookChanged(it) => Some(Update::Book(it)),
            Event::BalanceChanged(it) if it.account == account => {
                Some(Update::Balance(it.asset, Balance { free: it.free, locked: it.locked }))
            }
            Event::OrderFilled(it) => own(it.order).map(|order| Update::Fill(order, it)),
            Event::OrderAccepted(it) => changed(it.order),
            Event::OrderAcceptedWithTerms(it) => changed(it.order),
            Event::OrderActivated(it) => changed(it.order),
            Event::OrderTriggered(it) => changed(it.order),
            Event::OrderPegged(it) => changed(it.order),
            Event::OrderAmended(it) => changed(it.order),
            Event::OrderReplaced(it) => changed(it.order),
            Event::OrderClosed(it) => changed(it.order),
            Event::MatchPrevented(it) => {
                changed(it.maker_order).into_iter().for_each(&mut *see);
                changed(it.taker_order)
            }
            _ => None,
        };
        update.into_iter().for_each(see);
    }
}
