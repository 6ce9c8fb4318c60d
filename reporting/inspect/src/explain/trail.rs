//! The audit trail of one order: its state, and each step that it went through. `tracking` updates it, and
//! `why` explains why the order was not filled.

use std::collections::BTreeMap;

use engine::{Engine, Level};
use protocol::command::{OrderRequest, OrderTerms};
use protocol::event::*;
use protocol::futures::{AlgoAccepted, AlgoStatus, ContractTerms, PositionChanged};
use protocol::*;

use super::checks::Checks;
use super::facts::VenueFacts;
use super::queue::{Causes, QueuePosition};
use super::timeline::{CommandPosition, Step};

/// A command after it was applied.
pub(super) struct AppliedCommand<'a> {
    pub(super) at: CommandPosition,
    pub(super) command: &'a Command,
    pub(super) events: &'a [Event],
    pub(super) engine: &'a Engine,
    pub(super) facts: &'a VenueFacts,
}

/// The command that placed the order, and its sender.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) at: CommandPosition,
    pub(super) command: &'static str,
    pub(super) words: String,
    pub(super) envelope: Envelope,
}

/// The current phase of the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OrderPhase {
    /// No order was created: the command was rejected, or was only a test.
    Rejected,
    Tested,
    /// Waits for its working order.
    Pending,
    /// Waits for its stop price, or follows the price.
    Waiting,
    /// Triggered or accepted, but not resting (yet). This includes a market order in an auction.
    Working,
    Resting,
    Filled,
    Closed(OrderStatus, CloseReason),
    /// The trail is that of an algo order.
    Algo(AlgoStatus),
}

/// The range and the quantities of an instrument's trades, without the order's own.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct TradeStats {
    pub(super) trades: u64,
    pub(super) lowest: Price,
    pub(super) highest: Price,
    /// Quantity at the order's price, and at better prices for the other side.
    pub(super) at: Amount,
    pub(super) through: Amount,
}

/// The order list that the order belongs to.
#[derive(Debug, Clone)]
pub(super) struct List {
    pub(super) id: OrderListId,
    pub(super) kind: OrderListKind,
    pub(super) others: Vec<OrderId>,
}

/// The public book after the command that closed the order, or now if it is open.
#[derive(Debug, Clone, Default)]
pub(super) struct BookContext {
    /// Best level of the other side.
    pub(super) opposite: Option<Level>,
    /// Quantity of the other side within its limit.
    pub(super) within: Amount,
    /// The better levels of its own side: their number and visible quantity.
    pub(super) better: (usize, Amount),
    pub(super) status: Option<InstrumentStatus>,
    pub(super) is_collecting: bool,
    pub(super) auction_end: Option<Stamp>,
    pub(super) free: Amount,
    /// The command that closed the order did nothing else to the instrument that could explain the book.
    pub(super) is_as_at_close: bool,
}

/// **Invariants:** `steps` are in log order. There are at most `STEPS_MAX`, plus those that close the order.
#[derive(Debug, Clone)]
pub(super) struct AuditTrail {
    /// `NONE` if no order was created.
    pub(super) order: OrderId,
    pub(super) entry: Entry,
    pub(super) account: String,
    pub(super) symbol: String,
    pub(super) request: OrderRequest,
    pub(super) terms: OrderTerms,
    /// Present on a contract.
    pub(super) contract: Option<ContractTerms>,
    /// Present for an algo order. `request` is then the order that it would place.
    pub(super) algo: Option<AlgoAccepted>,
    /// The exchange has placed it: a buy-in or a sell-out.
    pub(super) is_forced: bool,
    pub(super) headline: String,
    pub(super) checks: Checks,
    /// The amount and asset of its initial hold.
    pub(super) hold: Option<(Amount, String)>,
    pub(super) list: Option<List>,
    pub(super) phase: OrderPhase,
    /// The phase in which it was closed.
    pub(super) last_open_phase: OrderPhase,
    /// Set for a pending order of a list.
    pub(super) is_working_order_filled: bool,
    /// Its limit price or pegged price; 0 for a market order.
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    pub(super) executed: Quantity,
    pub(super) executed_quote: Amount,
    pub(super) prevented: Quantity,
    pub(super) fills: u64,
    pub(super) traded_at_once: Amount,
    /// By asset.
    pub(super) commissions: BTreeMap<String, Amount>,
    /// The extreme price that a trailing stop follows.
    pub(super) extreme: Option<Price>,
    /// The trade that triggered it.
    pub(super) triggered_by: Option<(TradeId, Price)>,
    pub(super) position: Option<QueuePosition>,
    /// Its last queue position, once it has left the queue.
    pub(super) last_position: Option<QueuePosition>,
    /// The trades since it began to wait or to rest at its current price, and the words for that period.
    pub(super) traded: TradeStats,
    pub(super) traded_period: &'static str,
    /// Those of them that the source of a synthetic book has made.
    pub(super) source_traded: TradeStats,
    /// It stays set when the source pauses or ends, which removes the synthetic levels.
    pub(super) is_in_synthetic_book: bool,
    /// The price of the last trade since it was placed.
    pub(super) last_price: Option<Price>,
    pub(super) book_context: BookContext,
    /// The reason if it was rejected when it was to start working.
    pub(super) rejection: Option<RejectReason>,
    /// Why it has expired, if more is known than its reason.
    pub(super) expiry_cause: Option<String>,
    pub(super) steps: Vec<Step>,
    pub(super) steps_left_out: u64,
    pub(super) why: Vec<String>,
}

impl AuditTrail {
    pub(super) fn new(
        order: OrderId,
        entry: Entry,
        request: &OrderRequest,
        terms: &OrderTerms,
        facts: &VenueFacts,
    ) -> AuditTrail {
        let waits =
            request.kind.is_contingent() || request.time_in_force == protocol::TimeInForce::AtClose;
        let phase = if waits { OrderPhase::Waiting } else { OrderPhase::Working };
        AuditTrail {
            order,
            entry,
            account: facts.account_name(request.account),
            symbol: facts.symbol(request.instrument),
            request: *request,
            terms: *terms,
            contract: None,
            algo: None,
            is_forced: false,
            headline: String::new(),
            checks: Checks::default(),
            hold: None,
            list: None,
            phase,
            last_open_phase: phase,
            is_working_order_filled: false,
            price: request.price,
            quantity: request.quantity,
            executed: Quantity::ZERO,
            executed_quote: Amount::ZERO,
            prevented: Quantity::ZERO,
            fills: 0,
            traded_at_once: Amount::ZERO,
            commissions: BTreeMap::new(),
            extreme: None,
            triggered_by: None,
            position: None,
            last_position: None,
            traded: TradeStats::default(),
            traded_period: "while it was open",
            source_traded: TradeStats::default(),
            is_in_synthetic_book: false,
            last_price: None,
            book_context: BookContext::default(),
            rejection: None,
            expiry_cause: None,
            steps: Vec::new(),
            steps_left_out: 0,
            why: Vec::new(),
        }
    }

    pub(super) fn is_open(&self) -> bool {
        matches!(
            self.phase,
            OrderPhase::Pending
                | OrderPhase::Waiting
                | OrderPhase::Working
                | OrderPhase::Resting
                | OrderPhase::Algo(AlgoStatus::New | AlgoStatus::Triggered)
        )
    }

    /// Starts a new period of `traded`, because the earlier trades could not have filled or triggered the order.
    pub(super) fn forget_trades(&mut self, period: &'static str) {
        self.traded = TradeStats::default();
        self.source_traded = TradeStats::default();
        self.traded_period = period;
    }

    /// What may still be executed of the base quantity.
    pub(super) fn remaining(&self) -> Quantity {
        let consumed = self.executed.0.saturating_add(self.prevented.0);
        Quantity(self.quantity.0.saturating_sub(consumed))
    }

    /// The price that a trailing stop with this extreme fires at.
    pub(super) fn fires_at(&self, extreme: Price) -> Price {
        let (delta, scale) = (u128::from(self.terms.trailing_delta), 10_000_u128);
        let at = match self.request.side {
            Side::Sell => u128::from(extreme.0) * scale.saturating_sub(delta) / scale,
            Side::Buy => (u128::from(extreme.0) * (scale + delta)).div_ceil(scale),
        };
        Price(u64::try_from(at).unwrap_or(u64::MAX))
    }
}

/// The effects of one command's events on the order so far.
#[derive(Default)]
pub(super) struct CommandEffects {
    /// The order exists.
    pub(super) began: bool,
    pub(super) trade: Option<Trade>,
    /// The last change of its account's positions.
    pub(super) position: Option<PositionChanged>,
    pub(super) causes: Causes,
    /// The order or its level changed.
    pub(super) is_touched: bool,
}

impl TradeStats {
    /// The price that came nearest to filling a resting order of this side.
    pub(super) fn nearest(&self, side: Side) -> Option<Price> {
        match side {
            _ if self.trades == 0 => None,
            Side::Buy => Some(self.lowest),
            Side::Sell => Some(self.highest),
        }
    }

    pub(super) fn observe(&mut self, price: Price, quantity: Quantity, own: Price, side: Side) {
        self.lowest = if self.trades == 0 { price } else { self.lowest.min(price) };
        self.highest = self.highest.max(price);
        self.trades += 1;
        let is_through = match side {
            Side::Buy => price < own,
            Side::Sell => price > own,
        };
        if price == own {
            self.at += quantity.into();
        } else if is_through && !own.is_zero() {
            self.through += quantity.into();
        }
    }
}
