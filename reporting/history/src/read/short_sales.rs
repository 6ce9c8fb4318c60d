//! The borrow fees, margin calls and buy-ins of one day.

use std::io::{self, Write};

use pnl::text::exact;
use protocol::short_sales::BuyInCause;
use protocol::text::grouped;
use protocol::{Amount, OrderId, Stamp};
use serde_json::{Value as Json, json};

use super::cell::OneLine;
use super::error::Error;
use super::money::money;
use crate::database::Database;
use crate::tables::{BORROW_FEES, BUY_INS, MARGIN_CALLS};
use crate::value::Row;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ShortSalesOfDay {
    pub(super) fees: Vec<BorrowFee>,
    pub(super) margin_calls: Vec<MarginCall>,
    pub(super) buy_ins: Vec<BuyIn>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct BorrowFee {
    account: String,
    pub(super) symbol: String,
    pub(super) sequence: u64,
    pub(super) time: Stamp,
    days: u64,
    quantity: Amount,
    pub(super) fee: Amount,
    pub(super) asset: String,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct MarginCall {
    account: String,
    asset: String,
    equity: Amount,
    required: Amount,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct BuyIn {
    account: String,
    symbol: String,
    pub(super) order: OrderId,
    pub(super) cause: BuyInCause,
    quantity: Amount,
}

impl ShortSalesOfDay {
    /// `only` is a condition on the columns `day` and `account`.
    pub(super) fn read(database: &mut dyn Database, only: &str) -> Result<ShortSalesOfDay, Error> {
        Ok(ShortSalesOfDay {
            fees: database.rows(&BORROW_FEES, only, BorrowFee::read)?,
            margin_calls: database.rows(&MARGIN_CALLS, only, MarginCall::read)?,
            buy_ins: database.rows(&BUY_INS, only, BuyIn::read)?,
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fees.is_empty() && self.margin_calls.is_empty() && self.buy_ins.is_empty()
    }

    pub(super) fn keep_account(&mut self, account: &str) {
        self.fees.retain(|fee| fee.account == account);
        self.margin_calls.retain(|call| call.account == account);
        self.buy_ins.retain(|buy_in| buy_in.account == account);
    }

    /// Writes at most `shown_max` lines of each kind.
    pub(super) fn write(&self, shown_max: usize, out: &mut dyn Write) -> io::Result<()> {
        let sections = [
            ("Borrow fees", Vec::from_iter(self.fees.iter().map(BorrowFee::text))),
            ("Margin calls", Vec::from_iter(self.margin_calls.iter().map(MarginCall::text))),
            ("Buy-ins", Vec::from_iter(self.buy_ins.iter().map(BuyIn::text))),
        ];
        for (title, lines) in sections.into_iter().filter(|(_, lines)| !lines.is_empty()) {
            writeln!(out, "\n{title}")?;
            lines.iter().take(shown_max).try_for_each(|line| writeln!(out, "  {line}"))?;
            if lines.len() > shown_max {
                writeln!(out, "  {} more: --json has all", grouped(lines.len() - shown_max))?;
            }
        }
        Ok(())
    }

    /// Adds nothing for a day without any of them.
    pub(super) fn add_to_json(&self, report: &mut Json) {
        if self.is_empty() {
            return;
        }
        report["borrowFees"] = self.fees.iter().map(BorrowFee::to_json).collect();
        report["marginCalls"] = self.margin_calls.iter().map(MarginCall::to_json).collect();
        report["buyIns"] = self.buy_ins.iter().map(BuyIn::to_json).collect();
    }
}

impl BorrowFee {
    pub(super) fn read(row: Row<'_>) -> Option<BorrowFee> {
        Some(BorrowFee {
            account: row.text("account")?.to_owned(),
            symbol: row.text("symbol")?.to_owned(),
            sequence: row.integer("sequence")?,
            time: Stamp(row.integer("time")?),
            days: row.integer("days")?,
            quantity: row.amount("quantity")?,
            fee: row.amount("fee")?,
            asset: row.text("asset")?.to_owned(),
        })
    }

    fn text(&self) -> String {
        format!(
            "{}: {} for {}, {} {}",
            OneLine(&self.account),
            money(self.fee, &self.asset),
            money(self.quantity, &self.symbol),
            self.days,
            if self.days == 1 { "day" } else { "days" }
        )
    }

    fn to_json(&self) -> Json {
        json!({
            "account": self.account,
            "symbol": self.symbol,
            "quantity": self.quantity.to_string(),
            "days": self.days,
            "fee": self.fee.to_string(),
            "asset": self.asset,
        })
    }
}

impl MarginCall {
    fn read(row: Row<'_>) -> Option<MarginCall> {
        Some(MarginCall {
            account: row.text("account")?.to_owned(),
            asset: row.text("asset")?.to_owned(),
            equity: row.amount("equity")?,
            required: row.amount("required")?,
        })
    }

    fn text(&self) -> String {
        format!(
            "{}: equity {}, required {}",
            OneLine(&self.account),
            money(self.equity, &self.asset),
            exact(self.required)
        )
    }

    fn to_json(&self) -> Json {
        json!({
            "account": self.account,
            "asset": self.asset,
            "equity": self.equity.to_string(),
            "required": self.required.to_string(),
        })
    }
}

impl BuyIn {
    fn read(row: Row<'_>) -> Option<BuyIn> {
        Some(BuyIn {
            account: row.text("account")?.to_owned(),
            symbol: row.text("symbol")?.to_owned(),
            order: OrderId(row.integer("order_id")?),
            cause: BuyInCause::parse(row.text("cause")?)?,
            quantity: row.amount("quantity")?,
        })
    }

    fn text(&self) -> String {
        let cause = match self.cause {
            BuyInCause::MarginCall => "a margin call",
            BuyInCause::Recall => "a recall",
        };
        format!(
            "{}: order {} for {}, after {cause}",
            OneLine(&self.account),
            self.order,
            money(self.quantity, &self.symbol)
        )
    }

    fn to_json(&self) -> Json {
        json!({
            "account": self.account,
            "symbol": self.symbol,
            "orderId": self.order.0,
            "quantity": self.quantity.to_string(),
            "cause": self.cause.as_str(),
        })
    }
}
