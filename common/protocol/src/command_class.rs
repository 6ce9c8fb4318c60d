//! The classification of commands. The table names every command, so a new one cannot be forgotten.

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
        matches!(self.classify().0, Class::Place | Class::Cancel)
    }

    /// Whether it is accepted when a ring or the disk is nearly full.
    pub const fn may_use_reserve(&self) -> bool {
        matches!(self.classify().0, Class::Cancel | Class::Control)
    }

    /// The account whose API key must have authorized the command; `NONE` for those of operators.
    pub const fn authorized_by(&self) -> AccountId {
        self.classify().1
    }

    /// The class, and the account that must have authorized the command. It is inlined, so that each caller
    /// computes only the half that it needs.
    #[inline(always)]
    const fn classify(&self) -> (Class, AccountId) {
        use Class::{Account, Cancel, Control, Place};
        match self {
            Command::NewOrder(command) => (Place, command.request.account),
            Command::NewOrderWithTerms(command) => (Place, command.request.account),
            Command::NewOrderList(command) => (Place, command.account),
            Command::CancelReplace(command) => (Place, command.request.account),
            Command::ModifyOrder(command) => (Place, command.account),
            Command::ModifyOrderWithDetails(command) => (Place, command.plain.account),
            Command::NewContractOrder(command) => (Place, command.request.account),
            Command::ModifyContractOrder(command) => (Place, command.account),
            Command::NewAlgoOrder(command) => (Place, command.request.account),
            Command::ContractOrderWithOptions(command) => (Place, command.plain.request.account),
            Command::AlgoOrderWithOptions(command) => (Place, command.plain.request.account),
            Command::ModificationWithOptions(command) => (Place, command.plain.account),
            Command::NewOrderWithDetails(command) => (Place, command.plain.request.account),
            Command::CancelReplaceWithDetails(command) => (Place, command.plain.request.account),
            Command::ReplaceOrder(_) | Command::RestoreOrder(_) => (Place, AccountId::NONE),
            Command::CancelOrder(command) => (Cancel, command.account),
            Command::CancelNamedOrder(command) => (Cancel, command.account),
            Command::CancelAllOrders(command) => (Cancel, command.account),
            Command::CancelOrderList(command) => (Cancel, command.account),
            Command::AmendOrder(command) => (Cancel, command.account),
            Command::CancelAlgoOrder(command) => (Cancel, command.account),
            Command::CancelAllAlgoOrders(command) => (Cancel, command.account),
            Command::MassCancel(MassCancel { account, cause: MassCancelCause::Client, .. }) => {
                (Cancel, *account)
            }
            Command::MassCancel(_) | Command::CancelProtectedOrders(_) => (Cancel, AccountId::NONE),
            Command::SetLeverage(command) => (Account, command.account),
            Command::SetMarginType(command) => (Account, command.account),
            Command::SetPositionMode(command) => (Account, command.account),
            Command::MoveMargin(command) => (Account, command.account),
            Command::MoveFunds(command) => (Account, command.account),
            Command::SetCountdown(command) => (Control, command.account),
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
            | Command::CheckMargin(_)
            | Command::BeginRound(_)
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
            | Command::SkipAllIds(_)
            | Command::SkipOrderIds(_) => (Control, AccountId::NONE),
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
}
