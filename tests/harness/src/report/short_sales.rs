//! The tables and the daily reports of random exchanges with short sales, checked against their events.

use std::collections::BTreeMap;

use history::tables::{BORROW_FEES, BUY_INS, LOAN_CHANGES, LOANS, MARGIN_CALLS};
use history::{Target, read};
use protocol::{AccountId, Amount, AssetId, DAY_NS, Event, OrderId};
use random_log::{RandomLog, Shape};

use crate::tables::{check_ledger, rows, write_report};
use crate::written_log::{Log, Writer};

pub const SELLER: &str = "member2";
const SHAPE: Shape = Shape { instruments: 1, accounts: 4, open_orders: 30, bad_per_mille: 10 };
const COMMANDS: u64 = 3_000;

/// What the events say about the seller.
#[derive(Default)]
struct Expected {
    account: AccountId,
    assets: BTreeMap<AssetId, String>,
    balances: BTreeMap<AssetId, Amount>,
    debts: BTreeMap<AssetId, Amount>,
    /// Those in USDT, by date.
    fees: BTreeMap<u64, Amount>,
    margin_calls: u64,
    buy_ins: Vec<OrderId>,
    first_day: Option<u64>,
    last_day: u64,
}

impl Expected {
    fn observe(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(command) => {
                self.last_day = command.stamp.0 / DAY_NS;
                self.first_day.get_or_insert(self.last_day);
            }
            Event::AssetDefined(defined) => {
                self.assets.insert(defined.asset, defined.name.to_string());
            }
            Event::AccountDefined(defined) if defined.name.as_str() == SELLER => {
                self.account = defined.account;
            }
            Event::BalanceChanged(balance) if balance.account == self.account => {
                self.balances.insert(balance.asset, balance.free + balance.locked);
            }
            Event::LoanChanged(loan) if loan.account == self.account => {
                self.debts.insert(loan.asset, loan.borrowed);
            }
            Event::BorrowFeeCharged(charged) if charged.account == self.account => {
                assert_eq!(self.assets[&charged.asset], "USDT");
                *self.fees.entry(charged.date.into()).or_default() += charged.fee;
            }
            Event::MarginCalled(call) if call.account == self.account && !call.is_met() => {
                self.margin_calls += 1
            }
            Event::BuyInSet(buy_in)
                if buy_in.account == self.account
                    && buy_in.order != OrderId::NONE
                    && !self.buy_ins.contains(&buy_in.order) =>
            {
                self.buy_ins.push(buy_in.order);
            }
            _ => {}
        }
    }

    fn net_balances(&self) -> BTreeMap<String, Amount> {
        let amount =
            |all: &BTreeMap<AssetId, Amount>, asset| all.get(asset).copied().unwrap_or_default();
        let nets = self.assets.iter().map(|(asset, name)| {
            (name.clone(), amount(&self.balances, asset) - amount(&self.debts, asset))
        });
        nets.filter(|(_, net)| !net.is_zero()).collect()
    }
}

fn write_log(seed: u64) -> (Log, Expected) {
    let mut random = RandomLog::short_sales(seed, SHAPE);
    let mut writer = Writer::new();
    let mut expected = Expected::default();
    for _ in 0..COMMANDS {
        let first = writer.step(&random.next());
        for event in &writer.events[first..] {
            random.observe(event);
            expected.observe(event);
        }
    }
    (writer.finish(), expected)
}

fn check_days(seed: u64, report: &Target, expected: &Expected) {
    let mut end_value = Amount::ZERO;
    let mut net_balances = BTreeMap::new();
    let mut margin_calls = 0;
    let mut buy_ins = 0;
    // A trading date can be some days ahead of the clock.
    for day in expected.first_day.unwrap() - 1..=expected.last_day + 10 {
        let summary = read::performance(report, day, SELLER, "USDT").unwrap();
        let at = format!("seed {seed}, day {day}");
        assert_eq!(summary.wrong_sum(), None, "{at}");
        let short_sales = summary.short_sales.unwrap();
        let fees = expected.fees.get(&day).copied().unwrap_or_default();
        assert_eq!(short_sales.borrow_fees, fees, "{at}");
        if !net_balances.is_empty() {
            assert_eq!(summary.start_value, end_value, "{at}");
        }
        end_value = summary.end_value;
        net_balances = BTreeMap::from_iter(short_sales.net_balances);
        margin_calls += short_sales.margin_calls;
        buy_ins += short_sales.buy_ins;
    }
    assert_eq!(net_balances, expected.net_balances(), "seed {seed}");
    assert_eq!(margin_calls, expected.margin_calls, "seed {seed}");
    assert_eq!(buy_ins, expected.buy_ins.len() as u64, "seed {seed}");
}

/// Checks a log's history in SQLite. Returns the log and the database if each table of short sales has rows.
pub fn check(seed: u64) -> Option<(Log, Target)> {
    let (log, expected) = write_log(seed);
    let report = write_report(&log.data, &format!("sqlite:{}/report.db", log.data.display()));
    check_ledger(&report);
    check_days(seed, &report, &expected);
    let tables = [&LOANS, &LOAN_CHANGES, &BORROW_FEES, &MARGIN_CALLS, &BUY_INS];
    let has_all = tables.into_iter().all(|table| !rows(&report, table).is_empty());
    (has_all && expected.margin_calls > 0).then_some((log, report))
}

/// Returns the first such log, and its database.
pub fn check_a_log_with_every_kind_of_row() -> (Log, Target) {
    // Few logs have a margin call.
    let mut seeds = (6..300).filter(|seed| has_margin_call(*seed));
    seeds.find_map(check).expect("a log with every kind of row")
}

fn has_margin_call(seed: u64) -> bool {
    let mut expected = Expected::default();
    RandomLog::short_sales(seed, SHAPE).play(COMMANDS, |_, _, events| {
        events.iter().for_each(|event| expected.observe(event));
    });
    expected.margin_calls > 0
}
