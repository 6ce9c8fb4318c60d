//! A request as the parameters of a REST endpoint. Errors and fault rules name these.

use std::borrow::Cow;

use protocol::date::day_text;
use protocol::{OrderKind, ShortSale, Side, TimeInForce};

use crate::request::{
    NewOrder, OrderChange, OrderIds, OrderReference, RequestKind, stated_time_in_force,
};

/// Names and values of a REST request.
pub type Parameters<'a> = Vec<(&'static str, Cow<'a, str>)>;

impl<'a> RequestKind<'a> {
    /// Returns the parameters of its endpoint. A change has those of a cancel, and `quantity` and `price`.
    pub fn parameters(&self) -> Parameters<'a> {
        match self {
            RequestKind::New(order) => order.parameters(),
            RequestKind::Cancel(ids) => ids.parameters(["orderId", "origClientOrderId"]),
            RequestKind::Modify(change) => change.parameters(["orderId", "origClientOrderId"]),
            RequestKind::MassCancel(Some(symbol), _) => vec![("symbol", Cow::Borrowed(*symbol))],
            RequestKind::MassCancel(None, _)
            | RequestKind::Status(_)
            | RequestKind::MarketStatus(_)
            | RequestKind::Rejected(_) => Vec::new(),
        }
    }
}

impl<'a> NewOrder<'a> {
    fn parameters(&self) -> Parameters<'a> {
        let mut parameters =
            vec![("newClientOrderId", self.client_order_id.into()), ("symbol", self.symbol.into())];
        for (name, amount) in [
            ("quantity", &self.quantity),
            ("quoteOrderQty", &self.quote_quantity),
            ("price", &self.price),
            ("stopPrice", &self.stop_price),
            ("icebergQty", &self.iceberg),
        ] {
            parameters.extend(amount.clone().map(|amount| (name, amount)));
        }
        if let Some(details) = &self.details {
            if details.expire_date != 0 {
                parameters.push(("expireDate", day_text(details.expire_date.into()).into()));
            }
            if details.short_sale != ShortSale::None {
                parameters.push(("shortSale", details.short_sale.as_str().into()));
            }
            if !details.customer_account.is_empty() {
                parameters
                    .push(("customerAccount", details.customer_account.as_str().to_owned().into()));
            }
        }
        add_terms(self.side, self.kind, self.time_in_force, &mut parameters);
        parameters
    }
}

impl<'a> OrderIds<'a> {
    /// `id` and `name` are the names of the order's two ids.
    fn parameters(&self, [id, name]: [&'static str; 2]) -> Parameters<'a> {
        let order = match self.order {
            OrderReference::Id(order, _) => (id, order.to_string().into()),
            OrderReference::Name(original) => (name, original.into()),
        };
        vec![
            ("newClientOrderId", self.client_order_id.into()),
            ("symbol", self.symbol.into()),
            order,
        ]
    }
}

impl<'a> OrderChange<'a> {
    fn parameters(&self, id_names: [&'static str; 2]) -> Parameters<'a> {
        let mut parameters = self.ids.parameters(id_names);
        parameters.extend(self.quantity.clone().map(|quantity| ("quantity", quantity)));
        parameters.extend(self.price.clone().map(|price| ("price", price)));
        parameters
    }

    /// Returns the parameters of the same change as an `order.cancelReplace`, which is how fault rules see it.
    pub fn as_cancel_replace(&self) -> Parameters<'a> {
        let mut parameters = self.parameters(["cancelOrderId", "cancelOrigClientOrderId"]);
        let terms = &self.repeated;
        let time_in_force =
            stated_time_in_force(terms.kind, terms.time_in_force.unwrap_or(TimeInForce::Gtc));
        add_terms(terms.side, terms.kind, time_in_force, &mut parameters);
        parameters
    }
}

fn add_terms(
    side: Side,
    kind: OrderKind,
    time_in_force: Option<TimeInForce>,
    parameters: &mut Parameters<'_>,
) {
    parameters.push(("side", side.as_str().into()));
    parameters.push(("type", kind.as_str().into()));
    parameters.extend(time_in_force.map(|stated| ("timeInForce", stated.as_str().into())));
}
