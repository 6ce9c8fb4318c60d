//! The classification of commands. Each match names every command, so a new one cannot be forgotten.

use crate::command::{Command, MassCancel};
use crate::{AccountId, InstrumentId, MassCancelCause};

enum Class {
    /// It places an order, or may give one another price or a larger quantity.
    Place,
    /// It cancels orders, or reduces one.
    Cancel,
    /// A client changes its futures settings, or moves its funds.
    Account,
    /// A command of an operator, a mirror, a session or the node itself.
    Control,
}

impl Command {
    /// Does the command place, change or cancel an order?
    pub const fn is_order(&self) -> bool {
        matches!(self.class(), Class::Place | Class::Cancel)
    }

    /// Whether it is accepted when a ring or the disk is nearly full.
    pub const fn may_use_reserve(&self) -> bool {
        matches!(self.class(), Class::Cancel | Class::Control)
    }

    const fn class(&self) -> Class {
        match self {
            Command::NewOrder(_)
            | Command::NewOrderWithTerms(_)
            | Command::NewOrderList(_)
            | Command::CancelReplace(_)
            | Command::ReplaceOrder(_)
            | Command::ModifyOrder(_)
            | Command::ModifyOrderWithDetails(_)
            | Command::NewContractOrder(_)
            | Command::ModifyContractOrder(_)
            | Command::NewAlgoOrder(_)
            | Command::ContractOrderWithOptions(_)
            | Command::AlgoOrderWithOptions(_)
            | Command::ModificationWithOptions(_)
            | Command::NewOrderWithDetails(_)
            | Command::CancelReplaceWithDetails(_)
            | Command::RestoreOrder(_) => Class::Place,
            Command::CancelOrder(_)
            | Command::CancelNamedOrder(_)
            | Command::CancelAllOrders(_)
            | Command::CancelOrderList(_)
            | Command::MassCancel(_)
            | Command::CancelProtectedOrders(_)
            | Command::AmendOrder(_)
            | Command::CancelAlgoOrder(_)
            | Command::CancelAllAlgoOrders(_) => Class::Cancel,
            Command::SetLeverage(_)
            | Command::SetMarginType(_)
            | Command::SetPositionMode(_)
            | Command::MoveMargin(_)
            | Command::MoveFunds(_) => Class::Account,
            Command::Genesis(_)
            | Command::SetRules(_)
            | Command::Tick(_)
            | Command::GatewayJoined(_)
            | Command::DefineInstrument(_)
            | Command::SetInstrumentStatus(_)
            | Command::DefineAccount(_)
            | Command::AddKey(_)
            | Command::RemoveKey(_)
            | Command::SetFees(_)
            | Command::SetRateLimit(_)
            | Command::SetVenueLimits(_)
            | Command::Transfer(_)
            | Command::SetRiskLimits(_)
            | Command::SetKillSwitch(_)
            | Command::SetTradingRules(_)
            | Command::SetCalendar(_)
            | Command::SetTradingCalendar(_)
            | Command::SetCommissionAsset(_)
            | Command::SetTradingDays(_)
            | Command::EndTradingDay(_)
            | Command::SetPhase(_)
            | Command::LiftHalt(_)
            | Command::SetLastClose(_)
            | Command::SetMarginRates(_)
            | Command::SetLendingTerms(_)
            | Command::RecallShares(_)
            | Command::SetLoan(_)
            | Command::SetIdempotencyWindow(_)
            | Command::SetMirror(_)
            | Command::UpdateMirror(_)
            | Command::WithdrawMirror(_)
            | Command::MoveClock(_)
            | Command::RecordConfiguration(_)
            | Command::AcknowledgeKeys(_)
            | Command::SkipCommand(_)
            | Command::SkippedCommand(_)
            | Command::SetBnbBurn(_)
            | Command::DelistInstrument(_)
            | Command::SetSyntheticHistory(_)
            | Command::PlayTrades(_)
            | Command::SkipTradeIds(_)
            | Command::SetSourcePosition(_)
            | Command::Fence(_)
            | Command::Promote(_)
            | Command::UpdateFixSession(_)
            | Command::TimedFixLogon(_)
            | Command::DefineContract(_)
            | Command::SetContractPrices(_)
            | Command::SettleFunding(_)
            | Command::SetCountdown(_)
            | Command::SetPosition(_)
            | Command::DeleveragePosition(_)
            | Command::RestorePosition(_)
            | Command::SetPriceModel(_)
            | Command::DefineAsset(_)
            | Command::SkipOrderIds(_) => Class::Control,
        }
    }

    /// The instrument on which the command places a new order. A change of an order is none.
    pub const fn places_order_on(&self) -> Option<InstrumentId> {
        match self {
            Command::NewOrder(command) => Some(command.request.instrument),
            Command::NewOrderWithTerms(command) => Some(command.request.instrument),
            Command::CancelReplace(command) => Some(command.request.instrument),
            Command::NewOrderList(command) => Some(command.instrument),
            Command::NewContractOrder(command) => Some(command.request.instrument),
            Command::NewAlgoOrder(command) => Some(command.request.instrument),
            Command::ContractOrderWithOptions(command) => Some(command.plain.request.instrument),
            Command::AlgoOrderWithOptions(command) => Some(command.plain.request.instrument),
            Command::NewOrderWithDetails(command) => Some(command.plain.request.instrument),
            Command::CancelReplaceWithDetails(command) => Some(command.plain.request.instrument),
            _ => None,
        }
    }

    /// The account whose API key must have authorized the command; `NONE` for those of operators.
    pub const fn authorized_by(&self) -> AccountId {
        match self {
            Command::NewOrder(command) => command.request.account,
            Command::NewOrderWithTerms(command) => command.request.account,
            Command::CancelReplace(command) => command.request.account,
            Command::NewOrderList(command) => command.account,
            Command::NewOrderWithDetails(command) => command.plain.request.account,
            Command::CancelReplaceWithDetails(command) => command.plain.request.account,
            Command::CancelOrder(command) => command.account,
            Command::CancelNamedOrder(command) => command.account,
            Command::CancelAllOrders(command) => command.account,
            Command::CancelOrderList(command) => command.account,
            Command::AmendOrder(command) => command.account,
            Command::ModifyOrder(command) => command.account,
            Command::ModifyOrderWithDetails(command) => command.plain.account,
            Command::NewContractOrder(command) => command.request.account,
            Command::NewAlgoOrder(command) => command.request.account,
            Command::ModifyContractOrder(command) => command.account,
            Command::ContractOrderWithOptions(command) => command.plain.request.account,
            Command::AlgoOrderWithOptions(command) => command.plain.request.account,
            Command::ModificationWithOptions(command) => command.plain.account,
            Command::CancelAlgoOrder(command) => command.account,
            Command::CancelAllAlgoOrders(command) => command.account,
            Command::SetCountdown(command) => command.account,
            Command::SetLeverage(command) => command.account,
            Command::SetMarginType(command) => command.account,
            Command::SetPositionMode(command) => command.account,
            Command::MoveMargin(command) => command.account,
            Command::MoveFunds(command) => command.account,
            Command::MassCancel(MassCancel { account, cause: MassCancelCause::Client, .. }) => {
                *account
            }
            Command::Genesis(_)
            | Command::SetRules(_)
            | Command::Tick(_)
            | Command::GatewayJoined(_)
            | Command::DefineInstrument(_)
            | Command::SetInstrumentStatus(_)
            | Command::DefineAccount(_)
            | Command::AddKey(_)
            | Command::RemoveKey(_)
            | Command::SetFees(_)
            | Command::SetRateLimit(_)
            | Command::SetVenueLimits(_)
            | Command::Transfer(_)
            | Command::ReplaceOrder(_)
            | Command::SetRiskLimits(_)
            | Command::SetKillSwitch(_)
            | Command::SetTradingRules(_)
            | Command::SetCalendar(_)
            | Command::SetTradingCalendar(_)
            | Command::SetCommissionAsset(_)
            | Command::SetTradingDays(_)
            | Command::EndTradingDay(_)
            | Command::SetPhase(_)
            | Command::LiftHalt(_)
            | Command::SetLastClose(_)
            | Command::SetMarginRates(_)
            | Command::SetLendingTerms(_)
            | Command::RecallShares(_)
            | Command::SetLoan(_)
            | Command::MassCancel(_)
            | Command::CancelProtectedOrders(_)
            | Command::SetIdempotencyWindow(_)
            | Command::SetMirror(_)
            | Command::UpdateMirror(_)
            | Command::WithdrawMirror(_)
            | Command::MoveClock(_)
            | Command::RecordConfiguration(_)
            | Command::AcknowledgeKeys(_)
            | Command::SkipCommand(_)
            | Command::SkippedCommand(_)
            | Command::SetBnbBurn(_)
            | Command::DelistInstrument(_)
            | Command::SetSyntheticHistory(_)
            | Command::PlayTrades(_)
            | Command::SkipTradeIds(_)
            | Command::SetSourcePosition(_)
            | Command::Fence(_)
            | Command::Promote(_)
            | Command::UpdateFixSession(_)
            | Command::TimedFixLogon(_)
            | Command::DefineContract(_)
            | Command::SetContractPrices(_)
            | Command::SettleFunding(_)
            | Command::SetPosition(_)
            | Command::DeleveragePosition(_)
            | Command::RestorePosition(_)
            | Command::SetPriceModel(_)
            | Command::DefineAsset(_)
            | Command::SkipOrderIds(_)
            | Command::RestoreOrder(_) => AccountId::NONE,
        }
    }
}
