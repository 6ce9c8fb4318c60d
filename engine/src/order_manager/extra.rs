//! The part of an open order that only some orders have.

use crate::order_manager::draft::Draft;
use protocol::command::OrderTerms;
use protocol::futures::ContractTerms;
use protocol::{Amount, OrderListId, PegPrice, Price, Quantity, Stamp};

/// Fields that few orders need: order options, a list, a hold that is not the standard one, or the terms of
/// an order on a contract.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Extra {
    pub(crate) terms: OrderTerms,
    /// `NONE` if it belongs to no list, or is being closed along with its list.
    pub(crate) list: OrderListId,
    /// The price in the request; 0 if there was none. The effective price is in `Order`.
    pub(crate) requested_price: Price,
    /// The visible part of a resting iceberg; otherwise the remaining quantity.
    pub(crate) shown: Quantity,
    /// The order's current hold.
    pub(crate) held: Amount,
    /// It is a market order that has a hold to pay from.
    pub(crate) is_funded: bool,
    /// It has an entry among the details in `Orders`.
    pub(crate) has_details: bool,
    /// Set for a buy order that pays its commission in the quote asset: the highest rate that it pays.
    pub(crate) reserved_rate: Option<u32>,
    /// The time at which it started trailing; 0 if it has not.
    pub(crate) trailing: Stamp,
    /// Set for every order on a contract. Such an order holds nothing.
    pub(crate) contract: Option<ContractTerms>,
    /// The notional with which an order on a contract counts in its position's margin.
    pub(crate) counted: Amount,
}

impl Extra {
    pub(crate) fn new(terms: OrderTerms, list: OrderListId, requested_price: Price) -> Extra {
        Extra {
            terms,
            list,
            requested_price,
            shown: Quantity::ZERO,
            held: Amount::ZERO,
            is_funded: false,
            has_details: false,
            reserved_rate: None,
            trailing: Stamp(0),
            contract: None,
            counted: Amount::ZERO,
        }
    }

    #[inline]
    pub(crate) fn of_draft(draft: &Draft<'_>, list: OrderListId) -> Extra {
        let plain = Extra::new(draft.terms, list, draft.request.price);
        Extra { reserved_rate: draft.reserved_rate, ..plain }
    }

    #[inline]
    pub(crate) fn of_contract(terms: ContractTerms) -> Extra {
        Extra {
            contract: Some(terms),
            ..Extra::new(OrderTerms::NONE, OrderListId::NONE, Price::ZERO)
        }
    }

    pub(crate) fn is_iceberg(&self) -> bool {
        !self.terms.iceberg.is_zero()
    }

    pub(crate) fn is_pegged(&self) -> bool {
        self.terms.peg != PegPrice::None
    }
}
