//! A new order under examination.

use protocol::command::*;
use protocol::*;

/// A new order under examination. On the way of a usual order, what is not inlined gets a copy, `&{ *draft }`:
/// the draft itself then stays in registers, and the compiler goes on knowing what it says.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Draft<'a> {
    pub(crate) request: &'a OrderRequest,
    pub(crate) terms: OrderTerms,
    /// What counts in place of the limit price: a pegged order finds it, a market order in an auction
    /// gets it; otherwise the limit price.
    pub(crate) price: Price,
    /// Its quantity comes later, from the order that pays for it.
    pub(crate) is_paid: bool,
    /// It waits for another order: no price is sought for it yet.
    pub(crate) is_pending: bool,
    /// One of an order list: no auction takes it.
    pub(crate) is_listed: bool,
    /// It has terms that few orders have.
    pub(crate) has_terms: bool,
}

impl<'a> Draft<'a> {
    #[inline]
    pub(crate) fn new(request: &'a OrderRequest, terms: OrderTerms) -> Draft<'a> {
        Draft {
            request,
            terms,
            price: request.price,
            is_paid: false,
            is_pending: false,
            is_listed: false,
            has_terms: terms != OrderTerms::NONE,
        }
    }

    #[inline]
    pub(crate) fn is_pegged(&self) -> bool {
        self.terms.peg != PegPrice::None
    }

    /// The prices that filters look at: the named one, then the effective one (§3).
    #[inline]
    pub(crate) fn prices(&self) -> impl Iterator<Item = Price> + Clone + use<> {
        let (named, effective) = (self.request.price, self.price);
        let is_limit = self.request.kind.is_limit();
        let named_counts = is_limit && !named.is_zero();
        let effective_counts = is_limit && !effective.is_zero() && effective != named;
        let named = named_counts.then_some(named);
        named.into_iter().chain(effective_counts.then_some(effective))
    }

    #[inline]
    pub(crate) fn adds(&self) -> Adding {
        Adding {
            orders: 1,
            algos: self.request.kind.is_contingent().into(),
            icebergs: (!self.terms.iceberg.is_zero()).into(),
        }
    }
}

/// How many orders of each sort come.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Adding {
    pub(crate) orders: u32,
    pub(crate) algos: u32,
    pub(crate) icebergs: u32,
}

impl core::ops::Add for Adding {
    type Output = Adding;

    fn add(self, other: Adding) -> Adding {
        Adding {
            orders: self.orders + other.orders,
            algos: self.algos + other.algos,
            icebergs: self.icebergs + other.icebergs,
        }
    }
}
