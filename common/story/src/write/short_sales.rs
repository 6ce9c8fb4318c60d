//! Writes the terms and the events of short sales.

use protocol::date::day_text;
use protocol::short_sales::{LendingTerms, LoanCause, MarginRates};
use protocol::{Event, OrderId, Quantity};
use std::fmt::{self, Display, Write};

use super::values::{rate, short};
use super::wording::CommandFormatter;

pub(super) fn write_rates(rates: &MarginRates, out: &mut impl Write) -> fmt::Result {
    write!(out, "lending margin initial {}", rate(rates.initial))?;
    write!(out, " long {} short {}", rate(rates.maintenance_long), rate(rates.maintenance_short))
}

pub(super) fn write_terms(
    symbol: impl Display,
    terms: &LendingTerms,
    out: &mut impl Write,
) -> fmt::Result {
    write!(out, "lending terms {symbol} fee {}", rate(terms.fee_rate))?;
    if terms.borrowable != Quantity::MAX {
        write!(out, " borrowable {}", short(terms.borrowable))?;
    }
    Ok(())
}

pub(super) fn write_event(
    event: &Event,
    names: &CommandFormatter<'_>,
    out: &mut impl Write,
) -> fmt::Result {
    match event {
        Event::MarginRatesSet(set) => write_rates(&set.rates, out),
        Event::LendingTermsSet(set) => write_terms(names.symbol(set.instrument), &set.terms, out),
        Event::LoanChanged(loan) => {
            write!(out, "loan {} {}", names.account(loan.account), names.asset(loan.asset))?;
            match loan.cause {
                LoanCause::Borrowed => write!(out, " borrows {},", short(loan.change))?,
                LoanCause::Repaid => write!(out, " repays {},", short(-loan.change))?,
                LoanCause::Set => {}
            }
            write!(out, " owes {}", short(loan.borrowed))
        }
        Event::BorrowFeeCharged(fee) => {
            write!(out, "borrow fee {} {}", names.account(fee.account), short(fee.fee))?;
            write!(out, " {} for {}", names.asset(fee.asset), short(fee.quantity))?;
            write!(out, " {} @ {}", names.symbol(fee.instrument), short(fee.price))?;
            write!(out, ", {} days from {}", fee.days, day_text(fee.date.into()))
        }
        Event::MarginCalled(call) => {
            let what = if call.is_met() { "margin call met" } else { "margin call" };
            write!(out, "{what} {} has {}", names.account(call.account), short(call.equity))?;
            write!(out, " of {} {}", short(call.required), names.asset(call.asset))
        }
        Event::BuyInSet(buy_in) => {
            let symbol = names.symbol(buy_in.instrument);
            write!(out, "buy-in {} {symbol} {}", names.account(buy_in.account), buy_in.cause)?;
            write!(out, ", may stay short {}", short(buy_in.short_max))?;
            if buy_in.order != OrderId::NONE {
                write!(out, ", by #{}", buy_in.order)?;
            }
            Ok(())
        }
        Event::BuyInEnded(ended) => {
            let symbol = names.symbol(ended.instrument);
            write!(out, "buy-in {} {symbol} ended", names.account(ended.account))
        }
        _ => unreachable!("{event:?} is no event of short sales"),
    }
}
