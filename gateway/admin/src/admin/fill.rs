//! The admin route that fills a resting order.

use std::slice;

use ::accounts::Order;
use protocol::{OrderStatus, Price, Quantity, Side};
use serde::Deserialize;

use super::counterparty::{Counterparty, ROUNDS_MAX, Result, reaches, remaining, short};
use super::orders::order_id;
use super::request::{Admin, AdminResult, decimal, object, rejection};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fill {
    account: String,
    quantity: Option<String>,
}

impl Admin<'_> {
    pub(super) async fn fill_order(&self, id: &str) -> AdminResult {
        let (Fill { account, quantity }, id) = (self.read()?, order_id(id)?);
        let quantity = quantity.map(|it| decimal("quantity", &it)).transpose()?;
        let symbol = {
            let views = &self.core()?.views;
            let instrument =
                views.accounts.search(id).and_then(|it| views.market.any_instrument(it.instrument));
            instrument.ok_or_else(|| rejection(404, "no such order"))?.definition.symbol
        };
        let party = Counterparty::new(self, &account, symbol.as_str())?;
        self.run_alone(async move {
            let order = party.fill(party.order(id)?, quantity).await?;
            Ok(object(|json| {
                json.number_field("orderId", id.0);
                json.text_field("symbol", symbol.as_str());
                json.text_field("status", order.status.as_str());
                json.decimal_field("executedQty", order.executed);
            }))
        })
        .await
    }
}

impl Counterparty {
    /// Trades with the order, and first with those that have priority over it. Returns its new state.
    async fn fill(&self, order: Order, quantity: Option<u64>) -> Result<Order> {
        if order.status == OrderStatus::Filled && quantity.is_none() {
            return Ok(order);
        }
        let goal = order.executed.0 + self.check_fill(&order, quantity)?;
        let Order { side, price, .. } = order;
        let in_front = self.quotes(|it| it.side == side && reaches(side, it.price, price))?;
        self.cancel(&in_front).await?;
        let order = self.trade_until(order, goal).await?;
        let behind = self.behind(side, price);
        if !self.is_contract && !behind.is_zero() {
            for quote in &in_front {
                let quantity = Quantity(remaining(slice::from_ref(quote)) as u64)
                    .min(self.largest_quantity(behind));
                self.quote(side, behind, quantity.max(self.smallest_quantity(behind)?)).await?;
            }
        }
        Ok(order)
    }

    /// Returns the quantity to fill.
    fn check_fill(&self, order: &Order, quantity: Option<u64>) -> Result<u64> {
        let cannot =
            |why: &str| Err(rejection(400, format!("order {} cannot be filled{why}", order.id.0)));
        match order.status {
            OrderStatus::New if !order.is_working() => {
                return cannot(", because it waits for its trigger: move the price");
            }
            OrderStatus::New | OrderStatus::PartiallyFilled => {}
            status => return cannot(&format!(", because it is {}", status.as_str())),
        }
        if order.account == self.account {
            return cannot(" by its own account: name another one");
        }
        let open = remaining(slice::from_ref(order)) as u64;
        // The same order takes what is ahead, which counts towards the symbol's minimum.
        let ahead = u64::try_from(self.quantity_ahead(order)?).unwrap_or(u64::MAX);
        let smallest =
            self.smallest_quantity(order.price)?.0.saturating_sub(ahead).max(self.step());
        let wanted = quantity.unwrap_or(open);
        if wanted == open
            || (smallest..open).contains(&wanted) && wanted.is_multiple_of(self.step())
        {
            return Ok(wanted);
        }
        let [wanted, step, smallest, open] = [wanted, self.step(), smallest, open].map(short);
        cannot(&format!(
            " by {wanted}: use a multiple of {step} from {smallest} up to its remaining {open}"
        ))
    }

    /// The quantity that trades before the order. Quotes are left out, because they are canceled first.
    fn quantity_ahead(&self, order: &Order) -> Result<u128> {
        // Self-trade prevention removes the counterparty's own orders without a trade.
        let trades = |it: &Order| self.may_self_trade() || it.account != self.account;
        let orders =
            self.open_orders(|it| is_ahead(it, order) && trades(it) && !self.is_quote(it))?;
        let better = self.behind(order.side.opposite(), order.price);
        Ok(remaining(&orders) + self.mirrored(order.side, better)?)
    }

    /// The quantity up to the price that belongs to no order, because it comes from a mirrored book.
    fn mirrored(&self, side: Side, price: Price) -> Result<u128> {
        let depth = self.depth(side, price)?;
        let orders = self.open_orders(|it| {
            it.is_working() && it.side == side && reaches(side, it.price, price)
        })?;
        Ok(depth.saturating_sub(remaining(&orders)))
    }

    async fn trade_until(&self, mut order: Order, goal: u64) -> Result<Order> {
        for _ in 0..ROUNDS_MAX {
            if order.executed.0 >= goal {
                return Ok(order);
            }
            if !order.is_open() {
                return Err(rejection(
                    409,
                    format!(
                        "order {} became {} before it could be filled",
                        order.id.0,
                        order.status.as_str()
                    ),
                ));
            }
            let mut quantity = self.quantity_ahead(&order)? + u128::from(goal - order.executed.0);
            if goal == order.quantity.0 {
                // Its place in the queue of a mirrored level is not known here.
                let better = self.behind(order.side.opposite(), order.price);
                quantity += self
                    .mirrored(order.side, order.price)?
                    .saturating_sub(self.mirrored(order.side, better)?);
            }
            self.take(order.side.opposite(), order.price, quantity).await?;
            order = self.order(order.id)?;
        }
        Err(self.too_many_rounds(order.price))
    }
}

/// Whether all of `other` trades before `order`. At the same price, an iceberg loses its place with each part.
fn is_ahead(other: &Order, order: &Order) -> bool {
    let is_older =
        (other.working, other.id) < (order.working, order.id) && other.terms.iceberg.is_zero();
    other.is_working()
        && other.side == order.side
        && reaches(order.side, other.price, order.price)
        && (other.price != order.price || is_older)
}
