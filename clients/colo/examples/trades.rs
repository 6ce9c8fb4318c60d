//! Prints every trade as it happens: `trades DIR [FIRST_SEQUENCE]`.

use std::io::{Write, stdout};

use anyhow::{Context, Result};
use colo::protocol::event::Trade;
use colo::protocol::{InstrumentId, Price, Quantity, Sequence};
use colo::{EventFollower, Followed};

fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let data = arguments.next().context("usage: trades DIR [FIRST_SEQUENCE]")?;
    let first = arguments.next().map(|text| text.parse().map(Sequence)).transpose()?;
    let mut follower = EventFollower::open(data, first)?;
    loop {
        let mut lines = String::new();
        let has_more = follower.poll(|followed| match followed {
            Followed::Missed { first, last } => lines += &format!("missed {first} to {last}\n"),
            Followed::Event(event) => {
                // Fails for other kinds of events. The trade is read in place.
                let Ok(trade) = event.record.archive::<Trade>() else { return };
                let symbol = event.names.symbol(InstrumentId(trade.instrument.0.into()));
                let quantity = Quantity(trade.quantity.0.into());
                let price = Price(trade.price.0.into());
                let symbol = symbol.unwrap_or("?");
                lines += &format!("{} {symbol} {quantity} at {price}\n", event.sequence);
            }
        })?;
        stdout().write_all(lines.as_bytes())?;
        if !has_more {
            follower.wait();
        }
    }
}
