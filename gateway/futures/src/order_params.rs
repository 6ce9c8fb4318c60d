//! Parsing of new orders and algo orders.

use gateway_binance::params::Params;
use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use marketdata::Instrument;
use protocol::command::{ClientOrderId, OrderRequest};
use protocol::futures::{AlgoKind, AlgoRequest, CALLBACK_RATES, PositionSide, WorkingType};
use protocol::{
    AccountId, OrderKind, Price, Quantity, QuantityUnit, SCALE, Side, StpMode, TimeInForce,
};

use crate::read::{self, word};

/// One basis point of `callbackRate`, which is a percentage, in units of 10^-8.
pub(crate) const BASIS_POINT: u64 = SCALE / 100;
const INVALID_TYPE: (i32, &str) = (-1116, "Invalid orderType.");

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
        // Ignoring it would place the order at another price than the client intends.
        if params.get("priceMatch").is_some_and(|it| it != "NONE") {
            return Err(ApiError::new(-5037, "Invalid price match: this exchange has only NONE."));
        }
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
        self.check_absent(&["stopPrice", "activationPrice", "callbackRate"])?;
        let (time_in_force, is_post_only, price) = match is_limit {
            true => {
                self.params.required("timeInForce")?;
                let (time_in_force, is_post_only) = self.time_in_force()?;
                (time_in_force, is_post_only, self.price("price")?)
            }
            false => {
                self.check_absent(&["timeInForce", "price"])?;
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
                let activation = params.has("activatePrice").then(|| self.price("activatePrice"));
                (activation.transpose()?.unwrap_or(Price::ZERO), self.callback_rate()?)
            }
            _ => {
                self.check_absent(&["activatePrice", "callbackRate"])?;
                (self.price("triggerPrice")?, 0)
            }
        };
        let ((time_in_force, is_post_only), price) = match kind.is_limit() {
            true => (self.time_in_force()?, self.price("price")?),
            false => {
                self.check_absent(&["price"])?;
                // A time in force is allowed here, and has no effect on a market order.
                ((TimeInForce::Gtc, false), Price::ZERO)
            }
        };
        let error = (-4031, "Invalid parameter working type");
        let working_type =
            word(params, "workingType", (WorkingType::ALL, WorkingType::as_str), error)?;
        Ok(AlgoRequest {
            account: self.account,
            instrument: self.instrument.id,
            side,
            position_side,
            kind,
            working_type: working_type.unwrap_or(WorkingType::LastPrice),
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
        match is_reduce_only && side != PositionSide::Both {
            true => Err(ApiError::not_required("reduceonly")),
            false => Ok((side, is_reduce_only)),
        }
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

    pub(crate) fn price(&self, name: &str) -> Result<Price, ApiError> {
        let tick = self.instrument.definition.filters.price.tick;
        let error = match name {
            "price" => (-4001, "Price less than 0."),
            "activatePrice" => (-4135, "Invalid activation price"),
            _ => (-4006, "Stop price less than zero."),
        };
        self.positive(name, tick.0, error).map(Price)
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
    fn time_in_force(&self) -> Result<(TimeInForce, bool), ApiError> {
        match self.params.get("timeInForce").unwrap_or("GTC").to_ascii_uppercase().as_str() {
            "GTC" => Ok((TimeInForce::Gtc, false)),
            "IOC" => Ok((TimeInForce::Ioc, false)),
            "FOK" => Ok((TimeInForce::Fok, false)),
            "GTX" => Ok((TimeInForce::Gtc, true)),
            _ => Err(ApiError::new(-1115, "Invalid timeInForce.")),
        }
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

    fn flag(&self, name: &str) -> Result<bool, ApiError> {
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
