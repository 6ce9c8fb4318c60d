//! Parsing of new orders and algo orders.

use binance_api::params::Params;
use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use marketdata::Instrument;
use protocol::command::{ClientOrderId, OrderRequest};
use protocol::futures::{
    AlgoKind, AlgoRequest, CALLBACK_RATES, ContractOptions, PositionSide, PriceMatch, WorkingType,
};
use protocol::{
    AccountId, MILLISECOND_NS, OrderKind, Price, Quantity, QuantityUnit, SCALE, Side, Stamp,
    StpMode, TimeInForce,
};

use crate::read::{self, word};

/// One basis point of `callbackRate`, which is a percentage, in units of 10^-8.
pub(crate) const BASIS_POINT: u64 = SCALE / 100;
const INVALID_TYPE: (i32, &str) = (-1116, "Invalid orderType.");
const INVALID_TIME_IN_FORCE: (i32, &str) = (-1115, "Invalid timeInForce.");
/// A `goodTillDate` is more than this far ahead, and before the end of the year 9999.
const GOOD_TILL_AHEAD_MS: u64 = 600_000;
const GOOD_TILL_END_MS: u64 = 253_402_300_799_000;

/// The parameters of one order.
pub(crate) struct OrderParams<'a> {
    state: &'a OrderState,
    params: &'a Params<'a>,
    account: AccountId,
    pub instrument: &'a Instrument,
}

impl<'a> OrderParams<'a> {
    pub(crate) fn new(
        state: &'a OrderState,
        params: &'a Params<'a>,
        account: AccountId,
    ) -> Result<OrderParams<'a>, ApiError> {
        Ok(OrderParams {
            state,
            params,
            account,
            instrument: read::contract(&state.market, params)?.0,
        })
    }

    /// Returns the request of a LIMIT or MARKET order.
    pub(crate) fn order(&self) -> Result<OrderRequest, ApiError> {
        let (side, sent) = (self.side()?, self.params.required("type")?);
        let is_limit = sent.eq_ignore_ascii_case("LIMIT");
        if self.algo_kind().is_ok() {
            let text = "Order type not supported for this endpoint. \
                        Please use the Algo Order API endpoints instead.";
            return Err(ApiError::new(-4120, text));
        }
        if !is_limit && !sent.eq_ignore_ascii_case("MARKET") {
            return Err(ApiError::new(INVALID_TYPE.0, INVALID_TYPE.1));
        }
        if self.flag("closePosition")? {
            return Err(closes_position_with(sent));
        }
        self.check_absent(&[
            "stopPrice",
            "triggerPrice",
            "activationPrice",
            "activatePrice",
            "callbackRate",
        ])?;
        // Clients send these with every order. They concern only a trigger.
        self.working_type().and(self.flag("priceProtect"))?;
        let (time_in_force, is_post_only, price) = match is_limit {
            true => {
                self.params.required("timeInForce")?;
                let (time_in_force, is_post_only) =
                    self.time_in_force(&["GTC", "IOC", "FOK", "GTX", "GTD"])?;
                (time_in_force, is_post_only, self.limit_price()?)
            }
            false => {
                self.check_absent(&["timeInForce"]).and(self.check_no_price())?;
                (TimeInForce::Gtc, false, Price::ZERO)
            }
        };
        let kind = match (is_limit, is_post_only) {
            (false, _) => OrderKind::Market,
            (true, false) => OrderKind::Limit,
            (true, true) => OrderKind::LimitMaker,
        };
        Ok(OrderRequest {
            account: self.account,
            instrument: self.instrument.id,
            side,
            kind,
            time_in_force,
            stp_mode: self.stp_mode()?,
            quantity_unit: QuantityUnit::Base,
            price,
            quantity: self.quantity()?,
            stop_price: Price::ZERO,
            strategy_id: 0,
            strategy_type: 0,
            client_order_id: self.new_client_id("newClientOrderId")?,
        })
    }

    /// Returns the request of a conditional order.
    pub(crate) fn algo_order(&self) -> Result<AlgoRequest, ApiError> {
        let params = self.params;
        if !params.required("algoType")?.eq_ignore_ascii_case("CONDITIONAL") {
            return Err(ApiError::invalid("algoType"));
        }
        let (side, kind) = (self.side()?, self.algo_kind()?);
        let (position_side, is_reduce_only) = self.position()?;
        let closes_position = self.flag("closePosition")?;
        let quantity = match closes_position {
            true => self.check_closing(kind, side, position_side).map(|()| Quantity::ZERO)?,
            false => self.quantity()?,
        };
        let (trigger_price, callback_rate) = match kind {
            AlgoKind::TrailingStopMarket => {
                self.check_absent(&["triggerPrice"])?;
                let activation = params.has("activatePrice").then(|| self.price("activatePrice"));
                (activation.transpose()?.unwrap_or(Price::ZERO), self.callback_rate()?)
            }
            _ => {
                self.check_absent(&["activatePrice", "callbackRate"])?;
                (self.price("triggerPrice")?, 0)
            }
        };
        let ((time_in_force, is_post_only), price) = match kind.is_limit() {
            true => (
                self.time_in_force(&["GTC", "IOC", "FOK", "GTX", "GTD", "GTE_GTC"])?,
                self.limit_price()?,
            ),
            false => {
                // A market order is always immediate-or-cancel.
                self.check_no_price().and(self.time_in_force(&["GTC", "IOC", "GTD", "GTE_GTC"]))?;
                ((TimeInForce::Gtc, false), Price::ZERO)
            }
        };
        // Both types of response are the same for an order that waits.
        self.wants_ack()?;
        Ok(AlgoRequest {
            account: self.account,
            instrument: self.instrument.id,
            side,
            position_side,
            kind,
            working_type: self.working_type()?,
            time_in_force,
            is_post_only,
            stp_mode: self.stp_mode()?,
            quantity,
            price,
            trigger_price,
            callback_rate,
            is_reduce_only,
            closes_position,
            protects_price: self.flag("priceProtect")?,
            client_algo_id: self.new_client_id("clientAlgoId")?,
        })
    }

    /// Returns the position side, and whether the order is reduce-only.
    pub(crate) fn position(&self) -> Result<(PositionSide, bool), ApiError> {
        let (side, is_reduce_only) = (read::position_side(self.params)?, self.flag("reduceOnly")?);
        // In hedge mode Binance rejects the parameter even if it is false.
        if side != PositionSide::Both && self.params.has("reduceOnly") {
            return Err(ApiError::not_required("reduceonly"));
        }
        Ok((side, is_reduce_only))
    }

    /// Whether the response shows the order as it was accepted, and not its result.
    pub(crate) fn wants_ack(&self) -> Result<bool, ApiError> {
        let words = (&[true, false][..], (|is_ack| if is_ack { "ACK" } else { "RESULT" }) as _);
        let error = (-1136, "Invalid newOrderRespType.");
        Ok(word(self.params, "newOrderRespType", words, error)?.unwrap_or(true))
    }

    pub(crate) fn side(&self) -> Result<Side, ApiError> {
        let side = word(self.params, "side", (Side::ALL, Side::as_str), (-1117, "Invalid side."))?;
        side.ok_or_else(|| ApiError::mandatory("side"))
    }

    pub(crate) fn options(&self, now: Stamp) -> Result<ContractOptions, ApiError> {
        let is =
            |name| self.params.get("timeInForce").is_some_and(|it| it.eq_ignore_ascii_case(name));
        let allowed = now.0 / MILLISECOND_NS + GOOD_TILL_AHEAD_MS + 1..GOOD_TILL_END_MS;
        let good_till_s = match (is("GTD"), self.params.integer("goodTillDate")?) {
            (false, None | Some(0)) => 0,
            (false, Some(_)) => return Err(ApiError::not_required("goodTillDate")),
            (true, None) => return Err(ApiError::mandatory("goodTillDate")),
            (true, Some(ms)) if allowed.contains(&ms) => ms / 1_000,
            (true, Some(_)) => {
                let text = "The goodTillDate timestamp must be greater than the current time plus 600 seconds \
                            and smaller than 253402300799000 (UTC 9999-12-31 23:59:59)";
                return Err(ApiError::new(-5040, text));
            }
        };
        Ok(ContractOptions {
            good_till_s,
            price_match: self.price_match()?,
            ends_with_position: is("GTE_GTC"),
        })
    }

    pub(crate) fn price_match(&self) -> Result<PriceMatch, ApiError> {
        let sent = word(
            self.params,
            "priceMatch",
            (PriceMatch::ALL, PriceMatch::as_str),
            (-5037, "Invalid price match"),
        )?;
        Ok(sent.unwrap_or(PriceMatch::None))
    }

    /// Returns 0 if the price comes from the book.
    pub(crate) fn limit_price(&self) -> Result<Price, ApiError> {
        match self.price_match()? {
            PriceMatch::None => self.price("price"),
            _ => self.check_absent(&["price"]).map(|()| Price::ZERO),
        }
    }

    fn check_no_price(&self) -> Result<(), ApiError> {
        let text = "Price match only supports order type: LIMIT, STOP AND TAKE_PROFIT";
        match self.price_match()? {
            PriceMatch::None => self.check_absent(&["price"]),
            _ => Err(ApiError::new(-5038, text)),
        }
    }

    fn working_type(&self) -> Result<WorkingType, ApiError> {
        let error = (-4031, "Invalid parameter working type");
        let sent =
            word(self.params, "workingType", (WorkingType::ALL, WorkingType::as_str), error)?;
        Ok(sent.unwrap_or(WorkingType::LastPrice))
    }

    fn price(&self, name: &str) -> Result<Price, ApiError> {
        let unit = SCALE / 10_u64.pow(read::price_places(self.instrument));
        let error = match name {
            "price" => (-4001, "Price less than 0."),
            "activatePrice" => (-4135, "Invalid activation price"),
            _ => (-4006, "Stop price less than zero."),
        };
        self.positive(name, unit, error).map(Price)
    }

    pub(crate) fn quantity(&self) -> Result<Quantity, ApiError> {
        let step = self.instrument.definition.filters.lot_size.step;
        let error = (-4003, "Quantity less than or equal to zero.");
        self.positive("quantity", step.0, error).map(Quantity)
    }

    fn positive(&self, name: &str, step: u64, error: (i32, &'static str)) -> Result<u64, ApiError> {
        let is_negative = self.params.required(name)?.starts_with('-');
        let units = if is_negative { None } else { read::decimal(self.params, name, step)? };
        units.filter(|units| *units > 0).ok_or_else(|| ApiError::new(error.0, error.1))
    }

    fn algo_kind(&self) -> Result<AlgoKind, ApiError> {
        let kind = word(self.params, "type", (AlgoKind::ALL, AlgoKind::as_str), INVALID_TYPE)?;
        kind.ok_or_else(|| ApiError::mandatory("type"))
    }

    /// Returns the time in force, by default GTC, and whether it is GTX.
    fn time_in_force(&self, allowed: &[&'static str]) -> Result<(TimeInForce, bool), ApiError> {
        Ok(match word(self.params, "timeInForce", (allowed, |it| it), INVALID_TIME_IN_FORCE)? {
            Some("IOC") => (TimeInForce::Ioc, false),
            Some("FOK") => (TimeInForce::Fok, false),
            other => (TimeInForce::Gtc, other == Some("GTX")),
        })
    }

    /// NONE selects the contract's default, because no account may trade with itself.
    fn stp_mode(&self) -> Result<StpMode, ApiError> {
        let error = (-5039, "Invalid self trade prevention mode");
        let words = (StpMode::ALL, StpMode::as_str as _);
        let mode = word(self.params, "selfTradePreventionMode", words, error)?;
        let default = self.instrument.definition.default_stp_mode;
        Ok(mode.filter(|mode| *mode != StpMode::None).unwrap_or(default))
    }

    fn callback_rate(&self) -> Result<u32, ApiError> {
        self.params.required("callbackRate")?;
        let units = read::decimal(self.params, "callbackRate", BASIS_POINT).ok().flatten();
        let rate = units.and_then(|units| u32::try_from(units / BASIS_POINT).ok());
        rate.filter(|rate| CALLBACK_RATES.contains(rate))
            .ok_or_else(|| ApiError::new(-2007, "Invalid callBack rate."))
    }

    /// Checks the parameters of an order with `closePosition`.
    fn check_closing(
        &self,
        kind: AlgoKind,
        side: Side,
        position_side: PositionSide,
    ) -> Result<(), ApiError> {
        let opens = position_side != PositionSide::Both && !position_side.is_closed_by(side);
        if !matches!(kind, AlgoKind::StopMarket | AlgoKind::TakeProfitMarket) {
            Err(closes_position_with(kind.as_str()))
        } else if self.flag("reduceOnly")? {
            Err(ApiError::not_required("reduceonly"))
        } else if read::decimal(self.params, "quantity", 0)?.is_some_and(|units| units > 0) {
            Err(ApiError::new(-4137, "Quantity must be zero with closePosition equals true"))
        } else if opens {
            Err(ApiError::bad_combination())
        } else {
            Ok(())
        }
    }

    pub(crate) fn flag(&self, name: &str) -> Result<bool, ApiError> {
        Ok(self.params.boolean(name)?.unwrap_or(false))
    }

    fn check_absent(&self, names: &[&str]) -> Result<(), ApiError> {
        let sent = names.iter().find(|name| self.params.has(name));
        sent.map_or(Ok(()), |name| Err(ApiError::not_required(name)))
    }

    fn new_client_id(&self, name: &str) -> Result<ClientOrderId, ApiError> {
        let generate = || self.state.shared.generate_client_order_id();
        Ok(read::client_id(self.params, name)?.unwrap_or_else(generate))
    }
}

fn closes_position_with(kind: &str) -> ApiError {
    let text = format!("Target strategy invalid for orderType {kind},closePosition true");
    ApiError::new(-4136, text)
}
