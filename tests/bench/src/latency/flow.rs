//! The requests of a run and their schedule: half of them rest, 30 % cancel and 20 % trade.

use std::io::Write;

use load::LoadSymbol;
use protocol::{Price, SECOND_NS};

/// The time before the measured one.
pub(super) const WARM_UP_SECONDS: u64 = 2;
/// Above this rate a write for each request would fill the client's core, so the requests of a cycle are due at once.
const SINGLE_RATE_MAX: u64 = 10_000;
/// The bids spread over this many price levels.
const BID_LEVELS: u64 = 97;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Ask,
    Bid,
    /// Of a bid of its cycle.
    Cancel,
    /// A purchase that trades at once. Only these come from the second account.
    Take,
}

const CYCLE: [Kind; 10] = {
    use Kind::{Ask, Bid, Cancel, Take};
    [Ask, Ask, Bid, Bid, Bid, Cancel, Cancel, Cancel, Take, Take]
};
/// A cancel follows its bid after this many cycles, so the book is never empty.
const CYCLES_OF_A_BID: u64 = 40;
/// From a bid's id to that of its cancel.
const CANCEL_DISTANCE: u64 = 3 + CYCLES_OF_A_BID * CYCLE.len() as u64;

/// Requests have ids from 0.
#[derive(Debug, Clone, Copy)]
pub(super) struct Flow {
    pub(super) rate: u64,
    pub(super) seconds: u64,
}

impl Flow {
    pub(super) const fn requests(self) -> u64 {
        self.rate * (WARM_UP_SECONDS + self.seconds)
    }

    /// How many requests are due at once.
    pub(super) const fn batch(self) -> u64 {
        if self.rate > SINGLE_RATE_MAX { CYCLE.len() as u64 } else { 1 }
    }

    /// Counted from the start of the run.
    pub(super) const fn due_ns(self, id: u64) -> u64 {
        (id - id % self.batch()) * SECOND_NS / self.rate
    }
}

pub(super) const fn kind_of(id: u64) -> Kind {
    match CYCLE[id as usize % CYCLE.len()] {
        // No bid is old enough yet.
        Kind::Cancel if id < CANCEL_DISTANCE => Kind::Bid,
        kind => kind,
    }
}

/// The price of the large ask that a purchase takes if it has overtaken the ask of its cycle.
pub(super) const fn reserve_price(market: &LoadSymbol) -> Price {
    Price(market.price.0 + market.tick.0)
}

/// Appends the JSON of a request.
pub(super) fn write_request(
    id: u64,
    market: &LoadSymbol,
    now_ms: u64,
    out: &mut Vec<u8>,
) -> std::io::Result<()> {
    let LoadSymbol { symbol, quantity, .. } = market;
    // Only a full response names the trade.
    let (side, time_in_force, price, response) = match kind_of(id) {
        Kind::Cancel => {
            let bid = id - CANCEL_DISTANCE;
            return write!(
                out,
                r#"{{"id":{id},"method":"order.cancel","params":{{"symbol":"{symbol}","origClientOrderId":"order-{bid}","timestamp":{now_ms}}}}}"#
            );
        }
        Kind::Ask => ("SELL", "GTC", market.price, "RESULT"),
        Kind::Bid => {
            ("BUY", "GTC", Price(market.price.0 - (1 + id % BID_LEVELS) * market.tick.0), "RESULT")
        }
        Kind::Take => ("BUY", "IOC", reserve_price(market), "FULL"),
    };
    write!(
        out,
        r#"{{"id":{id},"method":"order.place","params":{{"symbol":"{symbol}","side":"{side}","type":"LIMIT","timeInForce":"{time_in_force}","quantity":"{quantity}","price":"{price}","newClientOrderId":"order-{id}","newOrderRespType":"{response}","timestamp":{now_ms}}}}}"#
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mix_is_the_stated_one_and_each_cancel_is_of_a_bid() {
        let count = |kind| (1_000..2_000).filter(|id| kind_of(*id) == kind).count();
        assert_eq!(
            [Kind::Ask, Kind::Bid, Kind::Cancel, Kind::Take].map(count),
            [200, 300, 300, 200]
        );
        for id in (0..2_000).filter(|id| kind_of(*id) == Kind::Cancel) {
            assert_eq!(kind_of(id - CANCEL_DISTANCE), Kind::Bid);
        }
    }
}
