//! The rows of the tables of short sales. Their events carry whole values, so nothing is loaded at a start.

use accounts::Order;
use protocol::date::day_text;
use protocol::short_sales::{BorrowFeeCharged, BuyInSet, LoanChanged, MarginCalled};
use protocol::{AccountId, Amount, AssetId, DAY_NS, Event, Stamp};

use crate::database::BatchWriter;
use crate::error::Error;
use crate::names::Names;
use crate::row_cache::RowCache;
use crate::rows::CommandPosition;
use crate::tables::{BORROW_FEES, BUY_INS, LOAN_CHANGES, LOANS, MARGIN_CALLS};

/// An event with its place in the log, and the date to which it belongs.
#[derive(Debug)]
struct Logged<T> {
    event: T,
    at: CommandPosition,
    line: u32,
    date: u64,
}

#[derive(Debug, Default)]
pub(crate) struct ShortSaleRows {
    loans: RowCache<(AccountId, AssetId), (Amount, Stamp)>,
    changes: Vec<Logged<LoanChanged>>,
    fees: Vec<Logged<BorrowFeeCharged>>,
    margin_calls: Vec<Logged<MarginCalled>>,
    /// Each with the quantity of its order.
    buy_ins: Vec<Logged<(BuyInSet, Amount)>>,
    /// Within the current command: the count of its rows, the date that it ends if it ends one, and the latest buy-in.
    lines: u32,
    ending_date: u64,
    announced: Option<BuyInSet>,
}

impl ShortSaleRows {
    pub(crate) fn len(&self) -> usize {
        self.loans.changed_len()
            + self.changes.len()
            + self.fees.len()
            + self.margin_calls.len()
            + self.buy_ins.len()
    }

    /// `before` is the time of the previous command. A day in UTC ends with the first command after it.
    pub(crate) fn begin_command(&mut self, before: Stamp) {
        self.lines = 0;
        self.ending_date = before.0 / DAY_NS;
        self.announced = None;
    }

    pub(crate) fn end_trading_day(&mut self, date: u32) {
        self.ending_date = date.into();
    }

    pub(crate) fn fold(&mut self, event: &Event, at: CommandPosition) {
        match event {
            Event::LoanChanged(loan) => {
                self.loans.put((loan.account, loan.asset), (loan.borrowed, at.stamp));
                let row = self.logged(*loan, at, at.stamp.0 / DAY_NS);
                self.changes.push(row);
            }
            Event::BorrowFeeCharged(charged) => {
                let row = self.logged(*charged, at, charged.date.into());
                self.fees.push(row);
            }
            Event::MarginCalled(call) if !call.is_met() => {
                let row = self.logged(*call, at, self.ending_date);
                self.margin_calls.push(row);
            }
            Event::BuyInSet(buy_in) => self.announced = Some(*buy_in),
            _ => {}
        }
    }

    /// Adds a row if the order is a buy-in. `date` is its trading date.
    pub(crate) fn accept(&mut self, order: &Order, at: CommandPosition, date: u64) {
        if let Some(buy_in) = self.announced.take_if(|buy_in| buy_in.order == order.id) {
            let row = self.logged((buy_in, order.quantity.into()), at, date);
            self.buy_ins.push(row);
        }
    }

    fn logged<T>(&mut self, event: T, at: CommandPosition, date: u64) -> Logged<T> {
        self.lines += 1;
        Logged { event, at, line: self.lines, date }
    }

    pub(crate) fn write(
        &mut self,
        names: &Names,
        batch: &mut BatchWriter<'_>,
    ) -> Result<(), Error> {
        // Most exchanges have no short sales, and their batches need no further statements.
        if self.len() == 0 {
            return Ok(());
        }
        self.write_loans(names, batch)?;
        self.write_day_ends(names, batch)?;
        batch.write(&BUY_INS, &self.buy_ins, |row, put| {
            let (buy_in, quantity) = row.event;
            put(&[
                day_text(row.date).as_str().into(),
                buy_in.order.0.into(),
                names.account(buy_in.account).into(),
                names.symbol(buy_in.instrument).into(),
                buy_in.cause.as_str().into(),
                quantity.into(),
                row.at.stamp.into(),
                row.at.sequence.0.into(),
            ])
        })
    }

    fn write_loans(&mut self, names: &Names, batch: &mut BatchWriter<'_>) -> Result<(), Error> {
        let loans = self.loans.changed();
        batch.write(&LOANS, loans, |((account, asset), &(borrowed, updated)), put| {
            put(&[
                names.account(account).into(),
                names.asset(asset).into(),
                borrowed.into(),
                updated.into(),
            ])
        })?;
        batch.write(&LOAN_CHANGES, &self.changes, |row, put| {
            put(&[
                names.account(row.event.account).into(),
                names.asset(row.event.asset).into(),
                row.at.sequence.0.into(),
                row.line.into(),
                row.event.cause.as_str().into(),
                row.event.change.into(),
                row.event.borrowed.into(),
                row.at.stamp.into(),
            ])
        })
    }

    fn write_day_ends(&self, names: &Names, batch: &mut BatchWriter<'_>) -> Result<(), Error> {
        batch.write(&BORROW_FEES, &self.fees, |row, put| {
            put(&[
                day_text(row.date).as_str().into(),
                names.account(row.event.account).into(),
                names.symbol(row.event.instrument).into(),
                row.at.sequence.0.into(),
                row.line.into(),
                row.event.days.into(),
                row.event.quantity.into(),
                row.event.price.into(),
                row.event.fee.into(),
                names.asset(row.event.asset).into(),
                row.at.stamp.into(),
            ])
        })?;
        batch.write(&MARGIN_CALLS, &self.margin_calls, |row, put| {
            put(&[
                day_text(row.date).as_str().into(),
                names.account(row.event.account).into(),
                names.asset(row.event.asset).into(),
                row.at.sequence.0.into(),
                row.event.equity.into(),
                row.event.required.into(),
                row.at.stamp.into(),
            ])
        })
    }

    pub(crate) fn mark_written(&mut self) {
        self.loans.mark_written(|_, _| false);
        self.changes.clear();
        self.fees.clear();
        self.margin_calls.clear();
        self.buy_ins.clear();
    }
}
