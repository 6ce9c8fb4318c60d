//! A new order that is being validated.

use protocol::command::*;
use protocol::*;

/// A new order that is being validated. On the fast path, functions that are not inlined get a copy,
/// `&{ *draft }`. The draft itself then stays in registers, and the compiler keeps what it knows about it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Draft<'a> {
    pub(crate) request: &'a OrderRequest,
    pub(crate) terms: OrderTerms,
    pub(crate) details: Option<&'a OrderDetails>,
    /// The effective price: the pegged price, the upper price of a market order in an auction, or else the
    /// limit price.
    pub(crate) price: Price,
    /// It gets its quantity later, from the working order that pays for it.
    pub(crate) is_paid: bool,
    /// It waits for another order, so its peg is not resolved yet.
    pub(crate) is_pending: bool,
    /// It belongs to an order list, which auctions do not accept.
    pub(crate) is_listed: bool,
    /// Its funds are checked as those of an OCO pair, which counts as a stop.
    pub(crate) is_paired: bool,
    /// A revert places it again.
    pub(crate) is_restored: bool,
    /// It has order options (iceberg, trailing stop or peg).
    pub(crate) has_options: bool,
    /// The commission rate that its funds must cover, if it buys and pays commission in the quote asset.
    pub(crate) reserved_rate: Option<u32>,
}

impl<'a> Draft<'a> {
    #[inline]
    pub(crate) fn new(request: &'a OrderRequest, terms: OrderTerms) -> Draft<'a> {
        Draft {
            request,
            terms,
            details: None,
            price: request.price,
            is_paid: false,
            is_pending: false,
            is_listed: false,
            is_paired: false,
            is_restored: false,
            has_options: terms != OrderTerms::NONE,
            reserved_rate: None,
        }
    }

    #[inline]
    pub(crate) fn is_pegged(&self) -> bool {
        self.terms.peg != PegPrice::None
    }

    /// Whether it is a market order that waits for the price of an auction.
    #[inline]
    pub(crate) fn is_market_in_auction(&self, status: InstrumentStatus) -> bool {
        self.request.kind == OrderKind::Market
            && (status.is_auction() || self.request.time_in_force == TimeInForce::AtClose)
    }

    /// Returns the prices that filters check: the requested one, then the effective one (§3).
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
    pub(crate) fn counts(&self) -> NewOrderCounts {
        NewOrderCounts {
            orders: 1,
            algos: self.request.kind.is_contingent().into(),
            icebergs: (!self.terms.iceberg.is_zero()).into(),
        }
    }
}

/// The number of orders of each kind that a command adds.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct NewOrderCounts {
    pub(crate) orders: u32,
    pub(crate) algos: u32,
    pub(crate) icebergs: u32,
}

impl core::ops::Add for NewOrderCounts {
    type Output = NewOrderCounts;

    fn add(self, other: NewOrderCounts) -> NewOrderCounts {
        NewOrderCounts {
            orders: self.orders + other.orders,
            algos: self.algos + other.algos,
            icebergs: self.icebergs + other.icebergs,
        }
    }
}
