//! The next step after an order has lacked funds, margin or shares to borrow. Only the request log shows it.

use gateway_core::state::OrderState;
use gateway_core::state::rejections::RequestSummary;
use marketdata::Instrument;
use protocol::command::account_permission;
use protocol::{AccountId, InstrumentDefinition, OrderKind, RejectReason, Side};

/// Returns `None` if the command was rejected for another reason.
#[cold]
pub(crate) fn funds_advice(
    request: &RequestSummary,
    account: AccountId,
    reason: RejectReason,
    state: &OrderState,
) -> Option<String> {
    let instrument = state.market.instrument(request.instrument())?;
    let definition = &instrument.definition;
    let InstrumentDefinition { base, quote, .. } = definition;
    let (side, kind) = request.first_order()?;
    let may_sell_short = state.accounts.account(account)?.may(account_permission::SHORT_SALES);
    let is_before_first_trade = instrument.trades_like_stock()
        && instrument.definition.status.is_auction()
        && instrument.last_trade().is_none();
    Some(match reason {
        RejectReason::InsufficientBalance
            if is_before_first_trade && side == Side::Buy && kind == OrderKind::Market =>
        {
            format!(
                "{base} has had no trade here yet, so the cost of a market buy is not known: wait for one, or send a \
                 limit order"
            )
        }
        RejectReason::InitialMargin => format!(
            "open orders count too, so order less, cancel orders, or {}. `outcry explain` gives the figures",
            deposit(quote.as_str(), CASH_EXAMPLE)
        ),
        RejectReason::NotBorrowable => format!(
            "too little of {base} is left to borrow, it has no price yet, or the account's buy-in is pending: sell less, or \
             later. `outcry explain` gives the figures"
        ),
        RejectReason::InsufficientBalance if side == Side::Sell => for_sale(instrument),
        RejectReason::InsufficientBalance => for_purchase(instrument, kind, may_sell_short),
        _ => return None,
    })
}

const CASH_EXAMPLE: u32 = 100_000;
const BASE_EXAMPLE: u32 = 1_000;

fn for_sale(instrument: &Instrument) -> String {
    let base = instrument.definition.base.as_str();
    let deposit = deposit(base, BASE_EXAMPLE);
    if instrument.trades_like_stock() {
        return format!(
            "the account lacks shares of {base}. To sell short, start with --short-sales, or give the account \
             `short_sales = true` in the configuration. Otherwise {deposit}"
        );
    }
    format!(
        "the account lacks {base}: {deposit}. A bot that sells all that it has bought needs --fee-in-bnb"
    )
}

fn for_purchase(instrument: &Instrument, kind: OrderKind, may_sell_short: bool) -> String {
    let quote = instrument.definition.quote.as_str();
    let mut advice = format!("the account lacks {quote}: {}", deposit(quote, CASH_EXAMPLE));
    if may_sell_short {
        advice += ". Cash is lent only to close or reverse a short position";
    }
    let has_upper_price =
        instrument.definition.status.is_auction() && !instrument.trades_like_stock();
    if kind == OrderKind::Market && has_upper_price {
        advice += ". A market buy for an auction holds funds for the highest price that it may pay: \
                   buy less, or send a limit order";
    }
    advice
}

fn deposit(asset: &str, amount: u32) -> String {
    format!(
        "add funds, as with `outcry deposit {asset}={amount}`, or give a new account more with --funds"
    )
}
