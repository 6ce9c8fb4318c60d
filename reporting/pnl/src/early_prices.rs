//! Puts prices back into the order of their times. A fast replay sends many trades of one symbol before the clock
//! reaches them, and then those of the next symbol.

use std::collections::VecDeque;

use protocol::futures::ContractPricesSet;
use protocol::synthetic::{SourceTrade, SourceTraded, TRADES_PER_EVENT};
use protocol::{AggregateTradeId, Event, InstrumentId, Stamp, TradeId};

#[derive(Debug, Clone, Copy)]
enum EarlyPrice {
    Trade(InstrumentId, SourceTrade),
    Mark(ContractPricesSet),
}

#[derive(Debug, Default)]
pub(crate) struct EarlyPrices {
    queue: VecDeque<(Stamp, EarlyPrice)>,
    is_unsorted: bool,
}

impl EarlyPrices {
    /// Keeps the event if it has prices that are later than its command, and returns whether it has.
    pub(crate) fn keep(&mut self, event: &Event, command_time: Stamp) -> bool {
        match event {
            Event::SourceTraded(traded)
                if traded.trades.iter().any(|trade| trade.stamp > command_time) =>
            {
                for trade in traded.trades.iter().filter(|trade| !trade.price.is_zero()) {
                    self.push(trade.stamp, EarlyPrice::Trade(traded.instrument, *trade));
                }
            }
            Event::ContractPricesSet(set) if set.time > command_time => {
                self.push(set.time, EarlyPrice::Mark(*set));
            }
            _ => return false,
        }
        true
    }

    fn push(&mut self, time: Stamp, price: EarlyPrice) {
        self.is_unsorted |= self.queue.back().is_some_and(|(last, _)| *last > time);
        self.queue.push_back((time, price));
    }

    /// Returns the oldest price up to this time as an event, with its time.
    pub(crate) fn take(&mut self, until: Stamp) -> Option<(Stamp, Event)> {
        if std::mem::take(&mut self.is_unsorted) {
            self.queue.make_contiguous().sort_by_key(|(time, _)| *time);
        }
        let (time, price) = self.queue.pop_front_if(|(time, _)| *time <= until)?;
        let event = match price {
            EarlyPrice::Mark(set) => set.into(),
            EarlyPrice::Trade(instrument, trade) => {
                let mut trades = [SourceTrade::NONE; TRADES_PER_EVENT];
                trades[0] = trade;
                let first_trade = TradeId::NONE;
                let first_aggregate = AggregateTradeId::NONE;
                SourceTraded { instrument, first_trade, first_aggregate, trades }.into()
            }
        };
        Some((time, event))
    }
}
