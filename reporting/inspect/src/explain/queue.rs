//! The position of a resting order in its level's queue, and the causes of its changes.

use cli_support::text::count;
use engine::OrderBook;
use protocol::synthetic::SyntheticBook;
use protocol::{Amount, Event, OrderId, Price, Quantity, Side};
use serde_json::{Map, Value, json};

use super::book::better_levels;
use super::facts::{VenueFacts, short, subject};
use super::timeline::{CommandPosition, Step, fields, text};

/// The most causes that are listed for one change.
const CAUSES_LISTED: usize = 3;

/// An order's queue position. `ahead` is the visible quantity of the orders before it in its level, oldest
/// first. Hidden parts do not count, because they will be queued behind it.
#[derive(Debug, Clone)]
pub(super) struct QueuePosition {
    pub(super) side: Side,
    pub(super) price: Price,
    pub(super) ahead: Vec<(OrderId, Quantity)>,
    /// The number of orders in the level, including this one.
    pub(super) of: usize,
    /// The better levels of its side: their number and visible quantity.
    pub(super) better: (usize, Amount),
    /// What a synthetic book shows at its price. That is no order, and has no place in the queue.
    pub(super) synthetic: Option<Quantity>,
}

pub(super) fn sum(ahead: &[(OrderId, Quantity)]) -> Amount {
    ahead.iter().fold(Amount::ZERO, |sum, (_, quantity)| sum + (*quantity).into())
}

impl QueuePosition {
    /// Returns `None` if the order does not rest at this price.
    pub(super) fn find(
        book: &OrderBook<'_>,
        order: OrderId,
        side: Side,
        price: Price,
        synthetic_book: Option<&SyntheticBook>,
        facts: &VenueFacts,
    ) -> Option<QueuePosition> {
        let (mut ahead, mut of, mut is_there) = (Vec::new(), 0, false);
        for (other, remaining) in book.queue(side, price) {
            of += 1;
            is_there |= other == order;
            if !is_there {
                ahead.push((other, facts.shown(other, remaining)));
            }
        }
        let better = better_levels(book, side, price);
        let synthetic = synthetic_book.map(|book| book.quantity_at(side, price));
        is_there.then_some(QueuePosition { side, price, ahead, of, better, synthetic })
    }

    /// The position in the queue, counted from 1.
    fn number(&self) -> usize {
        self.ahead.len() + 1
    }

    /// `2 of 3`. In a synthetic book, the first order of a level is not the next to be filled.
    pub(super) fn place(&self) -> String {
        match self.synthetic {
            None => format!("{} of {}", self.number(), self.of),
            Some(Quantity::ZERO) => "in a synthetic book".to_owned(),
            Some(shown) => format!("beside {} of a synthetic book", short(shown)),
        }
    }

    /// Updates the orders ahead, and describes why they changed.
    pub(super) fn moved(
        &mut self,
        ahead: Vec<(OrderId, Quantity)>,
        causes: &mut Causes,
        at: CommandPosition,
    ) -> Step {
        let before = sum(&self.ahead);
        self.of -= self.ahead.len().saturating_sub(ahead.len()).min(self.of);
        self.ahead = ahead;
        let now = sum(&self.ahead);
        let (listed, words) = (causes.json(), causes.words());
        *causes = Causes::default();
        let orders = self.ahead.len();
        let left = match orders {
            0 if self.synthetic.is_some() => "no other order is ahead of it".to_owned(),
            0 => "nothing is ahead of it".to_owned(),
            orders => format!("{} in {} ahead of it", short(now), count(orders, "order")),
        };
        let listed = fields([
            ("aheadBefore", text(before)),
            ("ahead", text(now)),
            ("ordersAhead", json!(orders)),
            ("causes", listed),
        ]);
        let words = format!("{words}: {left}");
        Step { at, what: "queue", text: words, fields: listed, ahead: Some((before, now)) }
    }

    /// The step of an order that comes to rest.
    pub(super) fn rests(&self, at: CommandPosition) -> Step {
        let side = self.side.as_str().to_ascii_lowercase();
        let mut words = format!("rests: {side} {}, {}", short(self.price), self.place());
        words += &match self.ahead.len() {
            0 if self.synthetic.is_some() => String::new(),
            0 => ", nothing is ahead of it in its level".to_owned(),
            orders => {
                let ahead = short(sum(&self.ahead));
                format!(", {ahead} in {} ahead of it in its level", count(orders, "order"))
            }
        };
        if let (levels @ 1.., shown) = self.better {
            words +=
                &format!(", {} in {} before that", short(shown), count(levels, "better level"));
        }
        Step { at, what: "rests", text: words, fields: self.fields(), ahead: None }
    }

    /// As JSON.
    pub(super) fn fields(&self) -> Map<String, Value> {
        fields([
            ("price", text(self.price)),
            ("place", json!(self.number())),
            ("ordersInLevel", json!(self.of)),
            ("ordersAhead", json!(self.ahead.len())),
            ("ahead", text(sum(&self.ahead))),
            ("syntheticQuantity", self.synthetic.map_or(Value::Null, text)),
            ("betterLevels", json!(self.better.0)),
            ("betterQuantity", text(self.better.1)),
        ])
    }
}

/// What one command did to the orders ahead.
#[derive(Debug, Clone, Default)]
pub(super) struct Causes {
    all: Vec<(OrderId, &'static str, Option<Quantity>)>,
}

impl Causes {
    pub(super) fn observe(&mut self, event: &Event, position: &QueuePosition) {
        let is_ahead = |order| position.ahead.iter().any(|(ahead, _)| *ahead == order);
        let (order, what, quantity) = match event {
            Event::OrderFilled(it) => (it.order, "traded", Some(it.quantity)),
            Event::OrderClosed(it) => {
                let what = match it.status {
                    protocol::OrderStatus::Canceled => "canceled",
                    _ => "expired",
                };
                (it.order, what, None)
            }
            Event::OrderAmended(it) => {
                let less = it.quantity_before.0.saturating_sub(it.quantity.0);
                (it.order, "amended by", Some(Quantity(less)))
            }
            Event::OrderReplaced(it) => (it.order, "replaced", None),
            Event::IcebergRefilled(it) => (it.order, "went behind with its next part", None),
            Event::MatchPrevented(it) => (it.maker_order, "prevented", Some(it.maker_prevented)),
            _ => return,
        };
        debug_assert!(subject(event).is_none_or(|subject| subject == order));
        if is_ahead(order) {
            self.all.push((order, what, quantity));
        }
    }

    fn words(&self) -> String {
        let listed = self.all.iter().take(CAUSES_LISTED);
        let mut words: Vec<_> = listed
            .map(|(order, what, quantity)| match quantity {
                Some(quantity) => format!("#{order} {what} {}", short(quantity)),
                None => format!("#{order} {what}"),
            })
            .collect();
        match self.all.len().saturating_sub(CAUSES_LISTED) {
            0 if words.is_empty() => words.push("the queue changed".to_owned()),
            0 => {}
            more => words.push(format!("{more} more")),
        }
        words.join(", ")
    }

    fn json(&self) -> Value {
        let causes = self.all.iter().map(|(order, what, quantity)| {
            let quantity = quantity.map_or(Value::Null, text);
            json!({ "order": order.0, "what": what, "quantity": quantity })
        });
        causes.collect()
    }
}
