//! The checks of a command that places orders, in the engine's order (docs/internals/rules.md §1, §3, §7, §12, §13).
//! This module works out which checks apply to a command, and which one failed. It runs no check itself: the
//! engine's reject reason identifies the failed one.

use protocol::command::{NewOrder, NewOrderList, NewOrderWithTerms, OrderRequest, OrderTerms};
use protocol::fix_session::is_fix_connection;
use protocol::futures::{AlgoRequest, ContractTerms, PositionSide};
use protocol::instrument::filter;
use protocol::short_sales::{own_price, pair_price};
use protocol::{
    Command, CommandPart, InstrumentDefinition, OrderKind, OrderListKind, PegPrice, QuantityUnit,
    RejectReason, Side, TimeInForce,
};

use super::facts::VenueFacts;

/// An order that a command requests.
#[derive(Debug, Clone, Copy)]
pub(super) struct RequestedOrder {
    pub(super) request: OrderRequest,
    pub(super) terms: OrderTerms,
    /// Present on a contract.
    pub(super) contract: Option<ContractTerms>,
}

impl RequestedOrder {
    fn new(request: &OrderRequest, terms: &OrderTerms) -> RequestedOrder {
        RequestedOrder { request: *request, terms: *terms, contract: None }
    }

    fn on_contract(request: OrderRequest, position_side: PositionSide, reduces: bool) -> Self {
        let is_reduce_only = reduces || position_side.is_closed_by(request.side);
        let contract =
            Some(ContractTerms { position_side, is_reduce_only, ..ContractTerms::PLAIN });
        RequestedOrder { request, terms: OrderTerms::NONE, contract }
    }

    /// The order that an algo order would place, with its trigger price as the stop price.
    pub(super) fn of_algo(algo: &AlgoRequest) -> RequestedOrder {
        let request = OrderRequest { stop_price: algo.trigger_price, ..algo.order(algo.quantity) };
        RequestedOrder::on_contract(request, algo.position_side, algo.only_reduces())
    }
}

/// The orders that a command requests. Empty if it places none.
pub(super) fn requested_orders(command: &Command) -> Vec<RequestedOrder> {
    let plain = command.plain();
    let command = plain.as_ref().unwrap_or(command);
    match command {
        Command::NewOrder(it) => vec![RequestedOrder::new(&it.request, &OrderTerms::NONE)],
        Command::NewOrderWithTerms(it) => vec![RequestedOrder::new(&it.request, &it.terms)],
        Command::CancelReplace(it) => vec![RequestedOrder::new(&it.request, &it.terms)],
        Command::NewOrderList(it) => {
            let orders = it.orders.iter().take(it.kind.orders());
            orders.map(|order| RequestedOrder::new(&order.request, &order.terms)).collect()
        }
        Command::NewContractOrder(it) => {
            vec![RequestedOrder::on_contract(it.request, it.position_side, it.is_reduce_only)]
        }
        Command::NewAlgoOrder(it) => vec![RequestedOrder::of_algo(&it.request)],
        _ => Vec::new(),
    }
}

/// The order whose funds are checked. That is the first, unless the second order of an OCO needs more.
pub(super) fn funded_order<'a>(
    command: &Command,
    orders: &'a [RequestedOrder],
) -> Option<&'a RequestedOrder> {
    let is_oco = matches!(command, Command::NewOrderList(list) if list.kind == OrderListKind::Oco);
    let limit =
        |order: &RequestedOrder| order.request.kind.is_limit().then_some(order.request.price);
    match orders {
        [first, second]
            if is_oco && first.request.side == Side::Buy && limit(second) > limit(first) =>
        {
            Some(second)
        }
        _ => orders.first(),
    }
}

/// The one order as which the margin counts an OCO. Its kind puts it into the group of the limit orders.
pub(super) fn pair_as_order(command: &Command) -> Option<RequestedOrder> {
    let [stop, other, ..] = match command {
        Command::NewOrderList(list) if list.kind == OrderListKind::Oco => &list.orders,
        _ => return None,
    };
    let price_of = |order: &OrderRequest| own_price(order.kind, order.price, order.stop_price);
    let stop_price =
        pair_price(stop.request.side, price_of(&stop.request), price_of(&other.request));
    let request = OrderRequest { kind: OrderKind::TakeProfit, stop_price, ..stop.request };
    // The figures are left out if either order is pegged.
    let terms = if other.terms.peg == PegPrice::None { stop.terms } else { other.terms };
    Some(RequestedOrder::new(&request, &terms))
}

/// The inputs that decide whether a check applies.
struct Case<'a> {
    orders: &'a [RequestedOrder],
    list: Option<&'a NewOrderList>,
    definition: Option<&'a InstrumentDefinition>,
    facts: &'a VenueFacts,
    /// The command came from a standard FIX session.
    is_of_fix_session: bool,
    has_daily_limit: bool,
}

impl Case<'_> {
    fn any(&self, holds: impl Fn(&RequestedOrder) -> bool) -> bool {
        self.orders.iter().any(holds)
    }

    fn has(&self, bit: u32) -> bool {
        self.definition.is_some_and(|definition| definition.filters.has(bit))
    }

    fn has_limit(&self) -> bool {
        self.any(|it| it.request.kind.is_limit())
    }

    fn has_market(&self) -> bool {
        self.any(|it| !it.request.kind.is_limit())
    }

    fn has_contingent(&self) -> bool {
        self.any(|it| it.request.kind.is_contingent())
    }

    fn is_by_quote(&self) -> bool {
        self.any(|it| it.request.quantity_unit == QuantityUnit::Quote)
    }

    fn has_base(&self) -> bool {
        self.any(|it| it.request.quantity_unit == QuantityUnit::Base)
    }

    fn has_iceberg(&self) -> bool {
        self.any(|it| !it.terms.iceberg.is_zero())
    }

    fn has_trailing(&self) -> bool {
        self.any(|it| it.terms.trailing_delta != 0)
    }

    fn has_peg(&self) -> bool {
        self.any(|it| it.terms.peg != PegPrice::None)
    }

    /// Only an algo order that closes its position has none.
    fn has_quantity(&self) -> bool {
        self.any(|it| !it.request.quantity.is_zero())
    }

    fn reduces(&self) -> bool {
        self.any(|it| it.contract.is_some_and(|terms| terms.is_reduce_only))
    }

    fn has_pair(&self) -> bool {
        self.list.is_some_and(|list| list.kind.has_pair())
    }

    /// Whether two of the orders have the same client order id.
    fn has_duplicate_ids(&self) -> bool {
        let names = self.orders.iter().map(|it| it.request.client_order_id);
        let names: Vec<_> = names.collect();
        (1..names.len()).any(|at| names.iter().take(at).any(|name| *name == names[at]))
    }

    fn is_collecting(&self) -> bool {
        self.definition.is_some_and(|definition| definition.status.is_auction())
    }

    /// A market order to buy by base quantity needs an upper price in an auction.
    fn needs_upper_price(&self) -> bool {
        let buys = |it: &RequestedOrder| {
            it.request.kind == OrderKind::Market && it.request.side == Side::Buy
        };
        let is_for_close = self.any(|order| order.request.time_in_force == TimeInForce::AtClose);
        (self.is_collecting() || is_for_close) && self.any(buys)
    }

    fn is_of_short_seller(&self) -> bool {
        self.any(|order| self.facts.may_sell_short(order.request.account))
    }

    fn needs_margin(&self) -> bool {
        self.is_of_short_seller() && self.definition.is_some_and(InstrumentDefinition::is_stock)
    }

    /// The orders of a list that need funds at once have the side of the first.
    fn may_borrow_shares(&self) -> bool {
        self.needs_margin()
            && self.orders.first().is_some_and(|first| first.request.side == Side::Sell)
    }

    fn risk(&self, counts: impl Fn(&protocol::command::RiskLimits) -> bool) -> bool {
        let first = self.orders.first().map(|it| &it.request);
        let limits = first.and_then(|it| self.facts.risk(it.account, it.instrument));
        limits.is_some_and(counts)
    }
}

/// One check: its name, its possible reject reasons, and when it applies.
struct Check {
    name: &'static str,
    reasons: &'static [RejectReason],
    applies: fn(&Case<'_>) -> bool,
}

const fn always(name: &'static str, reasons: &'static [RejectReason]) -> Check {
    Check { name, reasons, applies: |_| true }
}

const fn only(
    name: &'static str,
    reasons: &'static [RejectReason],
    applies: fn(&Case<'_>) -> bool,
) -> Check {
    Check { name, reasons, applies }
}

use RejectReason::*;

const ENVELOPE: &[Check] = &[
    always("gateway", &[StaleIncarnation]),
    always("number", &[NumberGap]),
    only("fence", &[Fenced], |_| false),
    only("FIX logon", &[NotLoggedOn], |it| it.is_of_fix_session),
    always("deadline", &[DeadlinePassed]),
];

const IDENTITY: &[Check] = &[
    always("instrument", &[UnknownInstrument]),
    always("account", &[UnknownAccount]),
    always("permission to trade", &[AccountMayNotTrade]),
    always("kill switch", &[KillSwitch]),
];

const LIST: &[Check] = &[
    only("list client order id", &[InvalidClientOrderId], |it| {
        it.list.is_some_and(|it| it.list_client_order_id.is_empty())
    }),
    only("OTO allowed", &[OtoNotAllowed], |it| {
        it.list.is_some_and(|it| it.kind.has_working_order())
    }),
    only("OCO allowed", &[OcoNotAllowed], |it| it.has_pair()),
    only("OPO allowed", &[OpoNotAllowed], |it| it.list.is_some_and(|it| it.kind.pays())),
    always("orders fit together", &[InvalidOrderList]),
    only("client order ids differ", &[DuplicateClientOrderId], |it| it.has_duplicate_ids()),
];

const CANCEL_REPLACE: &[Check] = &[always("cancel-replace allowed", &[CancelReplaceNotSupported])];

const REQUEST: &[Check] = &[
    always("price", &[InvalidPrice]),
    always("quantity", &[InvalidQuantity]),
    only("stop price", &[InvalidStopPrice], |it| it.has_contingent()),
    always("client order id", &[InvalidClientOrderId]),
    only("time in force", &[NoTradingDays, InvalidExpireDate], |case| {
        case.any(|order| order.request.time_in_force.needs_trading_days())
    }),
    always("combination of fields", &[UnsupportedCombination]),
    only("iceberg part", &[IcebergExceedsQuantity], |it| it.has_iceberg()),
    only("peg", &[PegNotForKind, PegNotForCombination], |it| it.has_peg()),
    always("order type allowed", &[OrderKindNotAllowed]),
    only("quote quantity allowed", &[QuoteQuantityNotAllowed], |it| it.is_by_quote()),
    always("self-trade prevention mode allowed", &[StpModeNotAllowed]),
    only("iceberg allowed", &[IcebergNotAllowed], |it| it.has_iceberg()),
    only("trailing stop allowed", &[TrailingStopNotAllowed], |it| it.has_trailing()),
    only("pegged order allowed", &[PeggedNotAllowed], |it| it.has_peg()),
    always(
        "status of the instrument",
        &[MarketClosed, NotInAuction, NoOpeningAuction, NoClosingAuction],
    ),
    only("peg price", &[NoPegPrice], |it| it.has_peg()),
    only("PRICE_FILTER", &[PriceFilter], |it| {
        it.has(filter::PRICE) && (it.has_limit() || it.has_contingent())
    }),
    only("daily price limit", &[DailyPriceLimit], |context| {
        context.has_limit() && context.has_daily_limit
    }),
    only("TRAILING_DELTA", &[TrailingDelta], |it| {
        it.has(filter::TRAILING_DELTA) && it.has_trailing()
    }),
    only("PERCENT_PRICE", &[PercentPrice], |it| it.has(filter::PERCENT_PRICE) && it.has_limit()),
    only("PERCENT_PRICE_BY_SIDE", &[PercentPriceBySide], |it| {
        it.has(filter::PERCENT_PRICE_BY_SIDE) && it.has_limit()
    }),
    only("LOT_SIZE", &[LotSize], |it| it.has(filter::LOT_SIZE) && it.has_base()),
    only("ICEBERG_PARTS", &[IcebergParts], |it| it.has(filter::ICEBERG_PARTS) && it.has_iceberg()),
    only("MARKET_LOT_SIZE", &[MarketLotSize], |it| {
        it.has(filter::MARKET_LOT_SIZE) && it.has_market() && it.has_base()
    }),
    only("price times quantity", &[NoValue], |it| it.has_base()),
    only("MIN_NOTIONAL", &[MinNotional], |it| it.has(filter::MIN_NOTIONAL)),
    only("NOTIONAL", &[Notional], |it| it.has(filter::NOTIONAL)),
];

/// The checks of position and order counts, which need more than the instrument's definition.
const COUNTS: &[Check] = &[
    only("MAX_POSITION", &[MaxPosition], |it| {
        it.has(filter::MAX_POSITION) && it.has_base() && it.any(|it| it.request.side == Side::Buy)
    }),
    only("MAX_NUM_ORDERS", &[MaxNumOrders], |it| it.has(filter::MAX_NUM_ORDERS)),
    only("MAX_NUM_ALGO_ORDERS", &[MaxNumAlgoOrders], |it| {
        it.has(filter::MAX_NUM_ALGO_ORDERS) && it.has_contingent()
    }),
    only("MAX_NUM_ICEBERG_ORDERS", &[MaxNumIcebergOrders], |it| {
        it.has(filter::MAX_NUM_ICEBERG_ORDERS) && it.has_iceberg()
    }),
    only("EXCHANGE_MAX_NUM_ORDERS", &[ExchangeMaxNumOrders], |it| {
        it.facts.limits.open_orders_max != 0
    }),
    only("EXCHANGE_MAX_NUM_ALGO_ORDERS", &[ExchangeMaxNumAlgoOrders], |it| {
        it.facts.limits.algo_orders_max != 0 && it.has_contingent()
    }),
    only("EXCHANGE_MAX_NUM_ICEBERG_ORDERS", &[ExchangeMaxNumIcebergOrders], |it| {
        it.facts.limits.iceberg_orders_max != 0 && it.has_iceberg()
    }),
];

const LIST_COUNTS: &[Check] = &[
    only("MAX_NUM_ORDER_LISTS", &[MaxNumOrderLists], |it| it.has(filter::MAX_NUM_ORDER_LISTS)),
    only("EXCHANGE_MAX_NUM_ORDER_LISTS", &[ExchangeMaxNumOrderLists], |it| {
        it.facts.limits.order_lists_max != 0
    }),
];

const RISK: &[Check] = &[
    only("risk: order notional", &[OrderNotionalLimit], |it| {
        it.risk(|limits| !limits.order_notional_max.is_zero())
    }),
    only("risk: open orders", &[OpenOrdersLimit], |it| it.risk(|it| it.open_orders_max != 0)),
    only("risk: day quantity", &[DayQuantityLimit], |it| {
        it.risk(|limits| !limits.day_quantity_max.is_zero())
    }),
    only("risk: collar", &[PriceCollar], |it| {
        it.has_limit() && it.risk(|limits| limits.collar != 0)
    }),
    only("upper price", &[NoUpperPrice], |it| it.needs_upper_price()),
];

const LIST_STATE: &[Check] = &[
    only("prices of the pair", &[ListPrices], |it| it.has_pair()),
    always("duplicate list client order id", &[DuplicateListClientOrderId]),
];

/// The check of the cancel, which comes between the other checks of a cancel-replace.
pub(super) const CANCEL_NAME: &str = "cancel of the other order";

const CANCEL: &[Check] =
    &[always(CANCEL_NAME, &[UnknownOrder, ClientOrderIdMismatch, CancelRestricted])];

/// The reject reasons of an order by quote quantity: too small an amount, or too little in the book.
const BY_QUOTE: &[RejectReason] =
    &[LotSize, MarketLotSize, EmptyBook, LiquidityBelowLotSize, LiquidityBelowMarketLotSize];

const STATE: &[Check] = &[
    always("duplicate client order id", &[DuplicateClientOrderId]),
    only("funds", &[InsufficientBalance], |case| !case.is_of_short_seller()),
    only("one step of the lot is affordable", BY_QUOTE, |it| it.is_by_quote()),
    only("funds", &[InsufficientBalance], |case| {
        case.is_of_short_seller() && !case.may_borrow_shares()
    }),
    only("shares to borrow", &[NotBorrowable], |case| case.may_borrow_shares()),
    only("initial margin", &[InitialMargin], |case| case.needs_margin()),
    only("would trigger immediately", &[WouldTriggerImmediately], |it| it.has_contingent()),
    only("would match immediately", &[WouldMatchImmediately], |it| {
        it.any(|it| it.request.kind == OrderKind::LimitMaker)
    }),
];

const CONTRACT_REQUEST: &[Check] = &[
    only("price from the book", &[NoMatchingLevel], |it| {
        it.any(|it| it.request.kind.is_limit() && it.request.price.is_zero())
    }),
    always("price", &[InvalidPrice]),
    always("quantity", &[InvalidQuantity]),
    always("client order id", &[InvalidClientOrderId]),
    always("combination of fields", &[UnsupportedCombination]),
    always("self-trade prevention mode allowed", &[StpModeNotAllowed]),
    always("status of the instrument", &[MarketClosed]),
];

const CONTRACT_FILTERS: &[Check] = &[
    only("PRICE_FILTER", &[PriceFilter], |it| {
        it.has(filter::PRICE) && it.any(|it| it.request.price.max(it.request.stop_price).0 > 0)
    }),
    only("LOT_SIZE", &[LotSize], |it| it.has(filter::LOT_SIZE) && it.has_quantity()),
    only("MARKET_LOT_SIZE", &[MarketLotSize], |it| {
        it.has(filter::MARKET_LOT_SIZE) && it.has_market() && it.has_quantity()
    }),
    only("price times quantity", &[NoValue], |it| it.has_quantity()),
];

const CONTRACT_STATE: &[Check] = &[
    always("position side", &[PositionSideMismatch]),
    only(
        "PERCENT_PRICE",
        &[PriceAboveMarkLimit, PriceBelowMarkLimit, BestPriceBeyondMarkLimit],
        |it| it.has(filter::PERCENT_PRICE),
    ),
    always("duplicate client order id", &[DuplicateClientOrderId]),
    only("MIN_NOTIONAL", &[MinNotional], |it| it.has(filter::MIN_NOTIONAL) && !it.reduces()),
    only("reduce-only", &[NothingToReduce, PositionCovered], |it| it.reduces()),
    only("leverage bracket", &[PositionTooLarge], |it| !it.reduces()),
    only("margin", &[InsufficientMargin], |it| !it.reduces()),
    only("would match immediately", &[WouldMatchImmediately], |it| {
        it.any(|it| it.request.kind == OrderKind::LimitMaker)
    }),
    only("would fill completely", &[WouldNotFill], |it| {
        it.any(|it| it.request.time_in_force == TimeInForce::Fok)
    }),
];

const TRIGGER: &[Check] =
    &[always("trigger price and callback rate", &[InvalidStopPrice, InvalidCallbackRate])];

const ALGO_STATE: &[Check] = &[
    always("number of algo orders", &[MaxNumAlgoOrders]),
    always("position side", &[PositionSideMismatch]),
    always("duplicate client algo id", &[DuplicateClientOrderId]),
    only("position to close", &[NoPosition], |it| !it.has_quantity()),
    only("other order that closes it", &[DuplicateClosingOrder], |it| !it.has_quantity()),
    only("MIN_NOTIONAL", &[MinNotional], |it| it.has(filter::MIN_NOTIONAL) && !it.reduces()),
    always("would trigger immediately", &[WouldTriggerImmediately]),
];

/// From this rules version on, a test order is checked only against its instrument (§15).
const RULES_OF_TESTS: u32 = 3;

fn checks_of(command: &Command, rules: u32) -> &'static [&'static [Check]] {
    let plain = command.plain();
    let command = plain.as_ref().unwrap_or(command);
    match command {
        Command::CancelReplace(_) => {
            &[ENVELOPE, IDENTITY, CANCEL_REPLACE, REQUEST, COUNTS, RISK, CANCEL, STATE]
        }
        Command::NewOrderList(_) => {
            &[ENVELOPE, IDENTITY, LIST, REQUEST, COUNTS, LIST_COUNTS, RISK, LIST_STATE, STATE]
        }
        Command::NewOrder(NewOrder { dry_run: true, .. })
        | Command::NewOrderWithTerms(NewOrderWithTerms { dry_run: true, .. })
            if rules >= RULES_OF_TESTS =>
        {
            &[ENVELOPE, IDENTITY, REQUEST]
        }
        Command::NewContractOrder(_) => {
            &[ENVELOPE, IDENTITY, CONTRACT_REQUEST, CONTRACT_FILTERS, COUNTS, RISK, CONTRACT_STATE]
        }
        Command::NewAlgoOrder(_) => {
            &[ENVELOPE, IDENTITY, CONTRACT_REQUEST, TRIGGER, CONTRACT_FILTERS, ALGO_STATE]
        }
        _ => &[ENVELOPE, IDENTITY, REQUEST, COUNTS, RISK, STATE],
    }
}

/// The checks that passed, and the one that failed.
#[derive(Debug, Clone, Default)]
pub(super) struct Checks {
    pub(super) passed: Vec<&'static str>,
    pub(super) failed: Option<FailedCheck>,
}

#[derive(Debug, Clone)]
pub(super) struct FailedCheck {
    /// `None` for a check that is not in this module's list.
    pub(super) check: Option<&'static str>,
    pub(super) part: CommandPart,
    pub(super) reason: RejectReason,
    pub(super) text: &'static str,
    /// The values that the check compared.
    pub(super) values: Vec<(&'static str, String)>,
}

/// The checks that a command's orders went through. `failed` is the resulting rejection, if any.
pub(super) fn checks(
    command: &Command,
    failed: Option<(CommandPart, RejectReason)>,
    facts: &VenueFacts,
) -> Checks {
    let orders = requested_orders(command);
    let instrument = orders.first().map(|it| it.request.instrument);
    let case = Case {
        is_of_fix_session: is_fix_connection(command.envelope().session),
        orders: &orders,
        list: match command {
            Command::NewOrderList(list) => Some(list),
            _ => None,
        },
        definition: instrument.and_then(|id| facts.definition(id)),
        has_daily_limit: instrument
            .and_then(|id| facts.instrument(id)?.day)
            .is_some_and(|day| !day.highest_price.is_zero()),
        facts,
    };
    let all = checks_of(command, facts.rules).iter().flat_map(|part| part.iter());
    let applied: Vec<_> = all.filter(|check| (check.applies)(&case)).collect();
    let mut passed: Vec<_> = applied.iter().map(|check| check.name).collect();
    let Some((part, reason)) = failed else { return Checks { passed, failed: None } };
    let position = applied.iter().position(|check| caused_rejection(check, part, reason));
    let check = position.map(|position| passed[position]);
    // If the check is not in the list, it is unknown which checks came before it.
    passed.truncate(position.unwrap_or(0));
    let text = reason.text_during(case.definition.map(|definition| definition.status));
    Checks { passed, failed: Some(FailedCheck { check, part, reason, text, values: Vec::new() }) }
}

/// Whether this check caused the rejection. In a cancel-replace, the new order goes through different checks
/// after the cancel than before it.
fn caused_rejection(check: &Check, part: CommandPart, reason: RejectReason) -> bool {
    let is_of = |checks: &[Check]| checks.iter().any(|it| it.name == check.name);
    let is_of_part = match part {
        CommandPart::Whole => true,
        CommandPart::Cancel => is_of(CANCEL),
        CommandPart::New => is_of(STATE),
    };
    is_of_part && check.reasons.contains(&reason)
}
