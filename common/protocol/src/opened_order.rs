//! Which events open an order.

use crate::command::OrderRequest;
use crate::{Event, ExecutionId, OrderId};

/// What all events that open an order have in common.
#[derive(Debug, Clone, Copy)]
pub struct OpenedOrder<'a> {
    pub order: OrderId,
    pub execution: ExecutionId,
    pub request: &'a OrderRequest,
}

impl Event {
    /// The order that this event opens. A reader that does not need the order's terms must ask here.
    #[inline(always)]
    pub const fn opened_order(&self) -> Option<OpenedOrder<'_>> {
        // Every kind is named, so that a new one does not compile until somebody has decided.
        match self {
            Event::OrderAccepted(event) => Some(OpenedOrder {
                order: event.order,
                execution: event.execution,
                request: &event.request,
            }),
            Event::OrderAcceptedWithTerms(event) => Some(OpenedOrder {
                order: event.order,
                execution: event.execution,
                request: &event.request,
            }),
            Event::CommandBegan(_)
            | Event::CommandAnswered(_)
            | Event::CommandRefused(_)
            | Event::GatewayAdmitted(_)
            | Event::RulesSet(_)
            | Event::StateHashed(_)
            | Event::AssetDefined(_)
            | Event::InstrumentDefined(_)
            | Event::InstrumentStatusSet(_)
            | Event::AccountDefined(_)
            | Event::KeyAdded(_)
            | Event::KeyRemoved(_)
            | Event::FeesSet(_)
            | Event::RateLimitSet(_)
            | Event::VenueLimitsSet(_)
            | Event::TransferExecuted(_)
            | Event::BalanceChanged(_)
            | Event::OrderTriggered(_)
            | Event::OrderFilled(_)
            | Event::OrderClosed(_)
            | Event::OrderAmended(_)
            | Event::MatchPrevented(_)
            | Event::Trade(_)
            | Event::BookChanged(_)
            | Event::OrderTested(_)
            | Event::OrderReplaced(_)
            | Event::RiskLimitsSet(_)
            | Event::KillSwitchSet(_)
            | Event::TradingRulesSet(_)
            | Event::CalendarSet(_)
            | Event::TradingInterrupted(_)
            | Event::OrderListAccepted(_)
            | Event::OrderListDone(_)
            | Event::OrderActivated(_)
            | Event::OrderPegged(_)
            | Event::OrderRefused(_)
            | Event::TrailingStarted(_)
            | Event::IcebergRefilled(_)
            | Event::IndicativeChanged(_)
            | Event::AuctionUncrossed(_)
            | Event::IdempotencyWindowSet(_)
            | Event::MirrorSet(_)
            | Event::MirrorWithdrawn(_)
            | Event::ImpactChanged(_)
            | Event::OrderRequeued(_)
            | Event::ClockMoved(_)
            | Event::ConfigurationRecorded(_)
            | Event::BnbBurnSet(_)
            | Event::DelistingScheduled(_)
            | Event::InstrumentDelisted(_)
            | Event::SyntheticHistorySet(_)
            | Event::ReplacementRejected(_)
            | Event::SourceTraded(_)
            | Event::SyntheticBookSet(_)
            | Event::TradeIdsSkipped(_)
            | Event::OrderRenamed(_)
            | Event::FixSessionUpdated(_)
            | Event::ContractDefined(_)
            | Event::ContractPricesSet(_)
            | Event::FundingSettled(_)
            | Event::PositionChanged(_)
            | Event::PositionSettingsSet(_)
            | Event::PositionModeSet(_)
            | Event::FundsMoved(_)
            | Event::ContractTermsSet(_)
            | Event::ReduceOnlyCut(_)
            | Event::MarginLacked(_)
            | Event::AlgoAccepted(_)
            | Event::AlgoChanged(_)
            | Event::CountdownSet(_)
            | Event::LiquidationBegan(_)
            | Event::PositionTakenOver(_)
            | Event::ContractOptionsSet(_)
            | Event::AlgoActivated(_)
            | Event::ModifyIdSet(_)
            | Event::OrderIdsSkipped(_)
            | Event::PriceModelSet(_)
            | Event::SourcePositionSet(_)
            | Event::Fenced(_)
            | Event::Promoted(_)
            | Event::TradingCalendarSet(_)
            | Event::CommissionAssetSet(_)
            | Event::TradingDaySet(_)
            | Event::TradingDayEnded(_)
            | Event::OrderDetailsSet(_)
            | Event::OrderDetailsChanged(_)
            | Event::MarginRatesSet(_)
            | Event::LendingTermsSet(_)
            | Event::LoanChanged(_)
            | Event::BorrowFeeCharged(_)
            | Event::MarginCalled(_)
            | Event::BuyInSet(_)
            | Event::BuyInEnded(_)
            | Event::RoundBegan(_) => None,
        }
    }
}
