//! Responses to requests whose command was executed.

mod in_sbe;
#[cfg(test)]
mod tests;

pub(crate) use in_sbe::sbe_result;

use gateway_core::error::ApiError;
use gateway_core::facts::FillFacts;
use gateway_core::json::{Json, TimeUnit};
use protocol::event::{MatchPrevented, OrderAmended, OrderClosed, OrderFilled};
use protocol::instrument::Symbol;
use protocol::rules::{DISCOUNT_ASSET, DISCOUNT_MULTIPLIER};
use protocol::{
    AccountId, CommandPart, Event, InstrumentId, OrderId, OrderKind, RejectReason, Sequence,
};

use crate::executions::{self, ResponseKind};
use crate::expect::Expect;
use crate::ids::cancel_id;
use accounts::{Accounts, Order, OrderList};
use binance_api::rejection::{RequestKind, rejection};

/// The response of one half of a cancel-replace, or its error, as JSON.
type Half = Result<String, String>;

/// The inputs of a response: the events of its command, and the views after it.
pub(crate) struct ResponseBuilder<'a> {
    pub events: &'a [Event],
    pub accounts: &'a Accounts,
    pub market: &'a marketdata::Market,
    pub unit: TimeUnit,
    /// The command's sequence number.
    pub sequence: Sequence,
}

impl ResponseBuilder<'_> {
    /// Writes the result that the request expects, in place of the text in `json`.
    pub(crate) fn write(&self, expect: &Expect, json: &mut Json) -> Result<(), ApiError> {
        json.reset(self.unit);
        match *expect {
            Expect::Place { kind, response } => {
                self.check(CommandPart::Whole, RequestKind::Place(kind))?;
                let order = self.placed()?;
                json.object(|json| self.new_order(json, order, response));
            }
            Expect::PlaceList { kind, response, .. } => {
                self.check(CommandPart::Whole, RequestKind::Place(kind))?;
                json.raw(&self.placed_list(response)?);
            }
            Expect::Test { kind, instrument, account, with_rates } => {
                self.check(CommandPart::Whole, RequestKind::Place(kind))?;
                match with_rates {
                    true => json.raw(&self.test_rates(account, instrument)),
                    false => json.raw("{}"),
                }
            }
            Expect::Cancel => {
                self.check(CommandPart::Whole, RequestKind::Cancel)?;
                let cancel = self.cancels().next().ok_or_else(ApiError::timeout)?;
                json.object(|json| self.canceled(json, cancel));
            }
            Expect::CancelAll => {
                self.check(CommandPart::Whole, RequestKind::Cancel)?;
                json.array(|json| {
                    self.cancels().for_each(|it| json.object(|json| self.canceled(json, it)))
                });
            }
            Expect::CancelReplace { kind, response, .. } => {
                json.raw(&self.replaced(kind, response)?)
            }
            Expect::CancelInstead { ref rejected, stops } => {
                return Err(self.canceled_instead(rejected, stops));
            }
            Expect::Amend => {
                self.check(CommandPart::Whole, RequestKind::Amend)?;
                json.raw(&self.amended()?);
            }
            Expect::BnbBurn { is_enabled } => match self.rejected(CommandPart::Whole) {
                None | Some(RejectReason::NoChange) => json.raw(&bnb_burn_status(is_enabled)),
                Some(reason) => return Err(ApiError::plain(reason)),
            },
        }
        Ok(())
    }

    fn rejected(&self, part: CommandPart) -> Option<RejectReason> {
        self.events.iter().find_map(|event| match event {
            Event::CommandRefused(rejected) if rejected.part == part => Some(rejected.reason),
            _ => None,
        })
    }

    fn check(&self, part: CommandPart, what: RequestKind) -> Result<(), ApiError> {
        self.rejected(part).map_or(Ok(()), |reason| Err(rejection(reason, what)))
    }

    fn symbol(&self, instrument: InstrumentId) -> &str {
        self.inline_symbol(instrument).as_str()
    }

    fn inline_symbol(&self, instrument: InstrumentId) -> &Symbol {
        self.market.instrument(instrument).map_or(&Symbol::EMPTY, |it| &it.definition.symbol)
    }

    /// The orders that the command placed.
    fn accepted(&self) -> impl Iterator<Item = OrderId> + '_ {
        gateway_core::state::placed_orders(self.events)
    }

    fn accepted_list(&self) -> Option<&OrderList> {
        self.events.iter().find_map(|event| match event {
            Event::OrderListAccepted(it) => self.accounts.list(it.account, it.list),
            _ => None,
        })
    }

    /// Returns the order that the command placed.
    fn placed(&self) -> Result<&Order, ApiError> {
        self.accepted().next().and_then(|id| self.accounts.order(id)).ok_or_else(ApiError::timeout)
    }

    fn new_order(&self, json: &mut Json, order: &Order, response: ResponseKind) {
        let fills = self.shown_fills(order, response);
        let symbol = self.inline_symbol(order.instrument);
        executions::new_order(json, symbol, order, response, &fills);
        if response == ResponseKind::Full {
            self.prevented(json, order);
        }
    }

    /// Builds the response for the list that the command placed, with the current state of its orders.
    fn placed_list(&self, response: ResponseKind) -> Result<String, ApiError> {
        let list = self.accepted_list().ok_or_else(ApiError::timeout)?;
        Ok(Json::of(self.unit, |json| {
            executions::order_list(json, self.symbol(list.instrument), list);
            let orders = self.accepted().filter_map(|id| self.accounts.order(id));
            json.objects_field("orderReports", orders, |json, order| {
                self.new_order(json, order, response)
            });
        }))
    }

    /// The fills that a response of this kind lists.
    fn shown_fills(&self, order: &Order, response: ResponseKind) -> Vec<FillFacts> {
        match response {
            ResponseKind::Full => {
                self.fills(order.id).map(|it| FillFacts::of(it, self.market)).collect()
            }
            ResponseKind::Ack | ResponseKind::Result => Vec::new(),
        }
    }

    fn fills(&self, order: OrderId) -> impl Iterator<Item = &OrderFilled> {
        self.events.iter().filter_map(move |event| match event {
            Event::OrderFilled(fill) if fill.order == order => Some(fill),
            _ => None,
        })
    }

    fn prevented_matches(&self, taker: OrderId) -> impl Iterator<Item = &MatchPrevented> {
        self.events.iter().filter_map(move |event| match event {
            Event::MatchPrevented(it) if it.taker_order == taker => Some(it),
            _ => None,
        })
    }

    /// `preventedMatches` of this command (stp_faq.md); absent when there are none.
    fn prevented(&self, json: &mut Json, order: &Order) {
        let prevented = || self.prevented_matches(order.id);
        if prevented().next().is_none() {
            return;
        }
        json.objects_field("preventedMatches", prevented(), |json, it| {
            json.number_field("preventedMatchId", it.prevented_match.0);
            json.text_field("makerSymbol", self.symbol(it.instrument));
            json.number_field("makerOrderId", it.maker_order.0);
            json.decimal_field("price", it.price);
            if !it.taker_prevented.is_zero() {
                json.decimal_field("takerPreventedQuantity", it.taker_prevented);
            }
            if !it.maker_prevented.is_zero() {
                json.decimal_field("makerPreventedQuantity", it.maker_prevented);
            }
            if let Some(mode) = executions::effective_mode(it, order) {
                json.text_field("effectiveSelfTradePreventionMode", mode.as_str());
            }
        });
        if let Some(of_group) = prevented().find(|it| it.trade_group != 0) {
            json.number_field("tradeGroupId", of_group.trade_group);
        }
    }

    /// Writes a canceled order, or a canceled list with all its orders.
    fn canceled(
        &self,
        json: &mut Json,
        (closed, order, list): (&OrderClosed, &Order, Option<&OrderList>),
    ) {
        let Some(list) = list else { return self.canceled_order(json, closed, order) };
        executions::order_list(json, self.symbol(list.instrument), list);
        json.objects_field("orderReports", self.closed_of(list), |json, (closed, order)| {
            self.canceled_order(json, closed, order);
        });
    }

    /// The canceled orders. A list that ended appears once, with the first of its orders.
    fn cancels(&self) -> impl Iterator<Item = (&OrderClosed, &Order, Option<&OrderList>)> {
        let mut reported = Vec::new();
        self.closed().filter_map(move |(closed, order)| match self.ended_list(order) {
            Some(list) if reported.contains(&list.id) => None,
            list => {
                reported.extend(list.map(|it| it.id));
                Some((closed, order, list))
            }
        })
    }

    fn closed_of(&self, list: &OrderList) -> Vec<(&OrderClosed, &Order)> {
        let mut closed: Vec<_> = self.closed().filter(|(_, it)| it.list == list.id).collect();
        closed.sort_by_key(|(_, order)| order.id);
        closed
    }

    fn closed(&self) -> impl Iterator<Item = (&OrderClosed, &Order)> {
        self.events.iter().filter_map(|event| match event {
            Event::OrderClosed(closed) => Some((closed, self.accounts.order(closed.order)?)),
            _ => None,
        })
    }

    /// Returns the order's list if it ended with this command. One order of a pair may close before its list
    /// does.
    fn ended_list(&self, order: &Order) -> Option<&OrderList> {
        let list = self.accounts.list_of(order)?;
        let ends =
            |event: &Event| matches!(event, Event::OrderListDone(done) if done.list == list.id);
        self.events.iter().any(ends).then_some(list)
    }

    fn canceled_order(&self, json: &mut Json, closed: &OrderClosed, order: &Order) {
        let (symbol, name) =
            (self.inline_symbol(order.instrument), cancel_id(closed, self.sequence));
        executions::canceled(json, symbol, order, &name);
    }

    /// Cancel-replace: two responses in one (rest-api.md; both codes are in errors.md).
    fn replaced(&self, kind: OrderKind, response: ResponseKind) -> Result<String, ApiError> {
        self.check(CommandPart::Whole, RequestKind::Place(kind))?;
        let cancel = match self.check(CommandPart::Cancel, RequestKind::Cancel) {
            Ok(()) => Ok(self.first_canceled().ok_or_else(ApiError::timeout)?),
            Err(error) => Err(error.body()),
        };
        let was_placed = self.accepted().next().is_some();
        let new_order = match self.check(CommandPart::New, RequestKind::Place(kind)) {
            Ok(()) if was_placed => {
                let order = self.placed()?;
                Some(Ok(Json::of(self.unit, |json| self.new_order(json, order, response))))
            }
            Ok(()) => None,
            Err(error) => Some(Err(error.body())),
        };
        let body = self.both_halves(&cancel, new_order.as_ref());
        match (cancel.is_ok(), was_placed) {
            (true, true) => Ok(body),
            (false, false) => {
                Err(ApiError::new(-2022, "Order cancel-replace failed.").with_data(body))
            }
            _ => {
                let text = "Order cancel-replace partially failed.";
                Err(ApiError::new(-2021, text).with_status(409).with_data(body))
            }
        }
    }

    /// `orderRateLimitExceededMode=CANCEL_ONLY` over the limit: the new order has failed in any case.
    /// The status is that of the table in rest-api.md: 429 with STOP_ON_FAILURE.
    fn canceled_instead(&self, rejected: &ApiError, stops: bool) -> ApiError {
        let cancel = match self.check(CommandPart::Whole, RequestKind::Cancel) {
            Ok(()) => Ok(self.first_canceled().unwrap_or_else(|| "null".to_owned())),
            Err(error) => Err(error.body()),
        };
        let is_attempted = cancel.is_ok() || !stops;
        let new_order = is_attempted.then(|| Err(rejected.body()));
        let body = self.both_halves(&cancel, new_order.as_ref());
        let (code, text, status) = match cancel {
            Err(_) => (-2022, "Order cancel-replace failed.", 400),
            Ok(_) => (-2021, "Order cancel-replace partially failed.", 409),
        };
        let status = if stops { 429 } else { status };
        ApiError::new(code, text).with_status(status).with_data(body)
    }

    /// Returns the body of a cancel-replace. `new_order` is `None` if it was not attempted.
    fn both_halves(&self, cancel: &Half, new_order: Option<&Half>) -> String {
        let result = |half: &Half| if half.is_ok() { "SUCCESS" } else { "FAILURE" };
        Json::of(self.unit, |json| {
            json.text_field("cancelResult", result(cancel));
            json.text_field("newOrderResult", new_order.map_or("NOT_ATTEMPTED", result));
            let (Ok(response) | Err(response)) = cancel;
            json.raw_field("cancelResponse", response);
            match new_order {
                Some(Ok(response) | Err(response)) => json.raw_field("newOrderResponse", response),
                None => json.null_field("newOrderResponse"),
            }
        })
    }

    /// The cancel comes before anything that the new order does.
    fn first_canceled(&self) -> Option<String> {
        self.cancels().next().map(|it| Json::of(self.unit, |json| self.canceled(json, it)))
    }

    fn amendment(&self) -> Option<(&OrderAmended, &Order)> {
        let amended = self.events.iter().find_map(|event| match event {
            Event::OrderAmended(amended) => Some(amended),
            _ => None,
        })?;
        Some((amended, self.accounts.order(amended.order)?))
    }

    fn amended(&self) -> Result<String, ApiError> {
        let (amended, order) = self.amendment().ok_or_else(ApiError::timeout)?;
        let (symbol, before) = (self.symbol(order.instrument), amended.client_order_id_before);
        Ok(Json::of(self.unit, |json| {
            executions::amended(json, symbol, order, amended.execution, &before);
            if let Some(list) = self.accounts.list_of(order) {
                json.object_field("listStatus", |json| {
                    executions::amended_list(json, symbol, list)
                });
            }
        }))
    }

    fn test_rates(&self, account: AccountId, instrument: InstrumentId) -> String {
        let rates = self.accounts.rates(account, instrument);
        Json::of(self.unit, |json| {
            let pair = |json: &mut Json, maker: u32, taker: u32| {
                json.fixed_field("maker", i128::from(maker), 8);
                json.fixed_field("taker", i128::from(taker), 8);
            };
            json.object_field("standardCommissionForOrder", |json| {
                pair(json, rates.maker, rates.taker);
            });
            json.object_field("specialCommissionForOrder", |json| pair(json, 0, 0));
            json.object_field("taxCommissionForOrder", |json| pair(json, 0, 0));
            discount(json, self.accounts, account, self.market, instrument);
        })
    }
}

/// Writes the terms for paying commission in BNB. As at Binance, `discount` is the part that is left to pay.
pub(crate) fn discount(
    json: &mut Json,
    accounts: &accounts::Accounts,
    account: AccountId,
    market: &marketdata::Market,
    instrument: InstrumentId,
) {
    json.object_field("discount", |json| {
        json.flag_field("enabledForAccount", accounts.burns_bnb(account));
        let pays_cash = market
            .instrument(instrument)
            .is_some_and(|own| own.definition.pays_commission_in_cash());
        let is_enabled =
            !accounts.charges_in_quote() && !pays_cash && has_value_in_bnb(market, instrument);
        json.flag_field("enabledForSymbol", is_enabled);
        json.text_field("discountAsset", DISCOUNT_ASSET);
        json.fixed_field("discount", DISCOUNT_MULTIPLIER.into(), 8);
    });
}

/// Whether an instrument trades BNB, or another one gives a price in BNB for one of its assets
/// (docs/internals/rules.md §17).
fn has_value_in_bnb(market: &marketdata::Market, instrument: InstrumentId) -> bool {
    let Some(own) = market.instrument(instrument) else { return false };
    let has_price = |asset: &str| {
        let first = market.instruments().find(|it| {
            let pair = (it.definition.base.as_str(), it.definition.quote.as_str());
            pair == (asset, DISCOUNT_ASSET) || pair == (DISCOUNT_ASSET, asset)
        });
        first
            .is_some_and(|it| it.last_price().is_some() || !it.definition.reference_price.is_zero())
    };
    let assets = [own.definition.base.as_str(), own.definition.quote.as_str()];
    assets.contains(&DISCOUNT_ASSET) || assets.into_iter().any(has_price)
}

/// The response of `bnbBurn`.
pub(crate) fn bnb_burn_status(is_enabled: bool) -> String {
    Json::of(TimeUnit::Millisecond, |json| {
        json.flag_field("spotBNBBurn", is_enabled);
        json.flag_field("interestBNBBurn", false);
    })
}
