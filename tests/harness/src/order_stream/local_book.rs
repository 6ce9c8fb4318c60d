//! A client's order-by-order book, kept by the steps in docs/reference/orders-stream.md.

use std::collections::BTreeMap;

use protocol::number::parse_decimal;
use protocol::{Price, Quantity, Side};
use serde_json::Value;

/// The public id, price and displayed quantity of an order.
pub type Row = (u64, Price, Quantity);

/// Messages are missing, so the client needs a new snapshot.
#[derive(Debug, PartialEq, Eq)]
pub struct Gap;

#[derive(Debug, Default)]
pub struct LocalBook {
    /// The queue of each price level: ids and quantities.
    levels: BTreeMap<(Side, Price), Vec<(u64, Quantity)>>,
    prices: BTreeMap<u64, (Side, Price)>,
    last_update_id: u64,
    /// `u` and `r` of the last message that was applied.
    last_message: Option<(u64, u64)>,
    pub is_auction: bool,
}

pub fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_else(|| panic!("not a number: {value}"))
}

pub fn id(value: &Value) -> u64 {
    value.as_str().unwrap().parse().unwrap()
}

pub fn units(value: &Value) -> u64 {
    parse_decimal(value.as_str().unwrap()).unwrap().try_into().unwrap()
}

impl LocalBook {
    pub fn of(snapshot: &Value) -> LocalBook {
        let mut book = LocalBook {
            last_update_id: number(&snapshot["lastUpdateId"]),
            is_auction: snapshot["isAuction"].as_bool().unwrap(),
            ..LocalBook::default()
        };
        for (side, name) in [(Side::Buy, "bids"), (Side::Sell, "asks")] {
            let row = |it: &Value| (id(&it[2]), Price(units(&it[0])), Quantity(units(&it[1])));
            let rows: Vec<Row> = snapshot[name].as_array().unwrap().iter().map(row).collect();
            rows.iter().for_each(|row| book.add(side, *row));
            assert_eq!(book.rows(side), rows, "the best price comes first");
        }
        book
    }

    /// Steps 3 to 5.
    pub fn apply(&mut self, message: &Value) -> Result<(), Gap> {
        let [u, pu, r] = ["u", "pu", "r"].map(|name| number(&message[name]));
        if u <= self.last_update_id {
            return Ok(());
        }
        let is_next = match self.last_message {
            None => pu <= self.last_update_id,
            Some((last, 0)) => pu == last && u > last,
            Some((last, remaining)) => u == last && r + 1 == remaining,
        };
        if !is_next {
            return Err(Gap);
        }
        message["c"].as_array().unwrap().iter().for_each(|change| self.change(change));
        (self.last_message, self.is_auction) = (Some((u, r)), message["a"].as_bool().unwrap());
        Ok(())
    }

    fn change(&mut self, change: &Value) {
        let side = if change["S"] == "BUY" { Side::Buy } else { Side::Sell };
        let (price, quantity) = (Price(units(&change["p"])), Quantity(units(&change["q"])));
        let kind = change["x"].as_str().unwrap();
        match kind {
            "ADDED" => return self.add(side, (id(&change["i"]), price, quantity)),
            "TRADE" | "AUCTION_TRADE" => return assert!(change["i"].is_null(), "{change}"),
            _ => {}
        }
        let id = id(&change["i"]);
        assert_eq!(self.prices.get(&id), Some(&(side, price)), "{change}");
        let queue = self.levels.get_mut(&(side, price)).unwrap();
        let at = queue.iter().position(|it| it.0 == id).unwrap();
        let left = queue[at].1.0.checked_sub(quantity.0).unwrap();
        let is_valid = match kind {
            "EXECUTED" => true,
            "REDUCED" => left > 0,
            "DELETED" => left == 0,
            _ => false,
        };
        assert!(is_valid && !quantity.is_zero(), "{change} leaves {left}");
        queue[at].1 = Quantity(left);
        if left == 0 {
            queue.remove(at);
            self.prices.remove(&id);
        }
        if queue.is_empty() {
            self.levels.remove(&(side, price));
        }
    }

    fn add(&mut self, side: Side, (id, price, quantity): Row) {
        assert!(self.prices.insert(id, (side, price)).is_none(), "{id} is displayed twice");
        self.levels.entry((side, price)).or_default().push((id, quantity));
    }

    /// The orders of one side, in priority order.
    pub fn rows(&self, side: Side) -> Vec<Row> {
        let mut levels: Vec<_> = self.levels.iter().filter(|it| it.0.0 == side).collect();
        if side == Side::Buy {
            levels.reverse();
        }
        let rows = levels.into_iter().flat_map(|(&(_, price), queue)| {
            queue.iter().map(move |&(id, quantity)| (id, price, quantity))
        });
        rows.collect()
    }

    /// The last command that is completely in the book. `None` in the middle of a command.
    pub fn sequence(&self) -> Option<u64> {
        self.last_message.map_or(Some(self.last_update_id), |(u, r)| (r == 0).then_some(u))
    }

    #[track_caller]
    pub fn assert_equals(&self, snapshot: &Value) {
        let other = LocalBook::of(snapshot);
        assert_eq!((self.sequence(), self.is_auction), (other.sequence(), other.is_auction));
        assert_eq!(self.levels, other.levels);
    }
}
