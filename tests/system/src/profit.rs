//! Profit and loss over random runs through the engine, checked against the balances.

use std::collections::BTreeMap;

use pnl::{EventTracker, TrackedAccount, TrackedAccounts, Tracker};
use protocol::short_sales::LoanCause;
use protocol::{AccountId, AssetId, Event, InstrumentId, SCALE, StpMode, TransferDirection};
use random_log::{RandomLog, Shape};

const ACCOUNTS: u32 = 9;

/// Values the accounts from the balances that the engine reports. It never looks at a fill.
#[derive(Default)]
struct Valuation {
    usdt: AssetId,
    names: BTreeMap<String, AccountId>,
    pairs: BTreeMap<InstrumentId, (AssetId, AssetId)>,
    /// For each base asset, its quote asset and its last price.
    prices: BTreeMap<AssetId, (AssetId, i128)>,
    /// Less the debts.
    balances: BTreeMap<(AccountId, AssetId), i128>,
    debts: BTreeMap<(AccountId, AssetId), i128>,
    /// The value of all that has come in or gone out other than by trading.
    paid_in: BTreeMap<AccountId, i128>,
    /// Self-trade prevention has moved assets of these accounts.
    has_moved: Vec<AccountId>,
    fees_in_bnb: u64,
    rounds: u64,
    bnb: AssetId,
}

impl Valuation {
    fn value(&self, asset: AssetId, quantity: i128) -> Option<i128> {
        match self.prices.get(&asset) {
            _ if asset == self.usdt => Some(quantity),
            found => found.and_then(|it| self.value(it.0, quantity * it.1 / i128::from(SCALE))),
        }
    }

    fn total(&self, account: AccountId) -> i128 {
        let own = self.balances.iter().filter(|it| it.0.0 == account);
        own.filter_map(|((_, asset), quantity)| self.value(*asset, *quantity)).sum()
    }

    fn set_price(&mut self, instrument: InstrumentId, price: u64) {
        let (base, quote) = self.pairs[&instrument];
        let unpriced = self.balances.iter().filter(|it| self.value(it.0.1, 0).is_none());
        let unpriced = Vec::from_iter(unpriced.map(|(key, quantity)| (*key, *quantity)));
        self.prices.insert(base, (quote, price.into()));
        for ((account, asset), quantity) in unpriced {
            *self.paid_in.entry(account).or_default() += self.value(asset, quantity).unwrap_or(0);
        }
    }

    fn pay_in(&mut self, account: AccountId, asset: AssetId, quantity: i128) {
        let before = self.balances.get(&(account, asset)).copied().unwrap_or(0);
        let [before, after] = [before, before + quantity].map(|sum| self.value(asset, sum));
        *self.paid_in.entry(account).or_default() += after.unwrap_or(0) - before.unwrap_or(0);
    }

    fn apply(&mut self, event: &Event) {
        match event {
            Event::AssetDefined(it) if it.name.as_str() == "USDT" => self.usdt = it.asset,
            Event::AssetDefined(it) if it.name.as_str() == "BNB" => self.bnb = it.asset,
            Event::AccountDefined(it) => _ = self.names.insert(it.name.to_string(), it.account),
            Event::InstrumentDefined(it) => {
                _ = self.pairs.insert(it.instrument, (it.base, it.quote))
            }
            Event::Trade(it) => self.set_price(it.instrument, it.price.0),
            Event::SourceTraded(it) => {
                it.each().for_each(|(_, it)| self.set_price(it.instrument, it.price.0))
            }
            Event::BalanceChanged(it) if it.account != AccountId::VENUE => {
                let debt = self.debts.get(&(it.account, it.asset)).copied().unwrap_or(0);
                self.balances.insert((it.account, it.asset), (it.free + it.locked).0 - debt);
            }
            Event::LoanChanged(loan) => {
                if loan.cause == LoanCause::Set {
                    self.pay_in(loan.account, loan.asset, -loan.change.0);
                }
                self.debts.insert((loan.account, loan.asset), loan.borrowed.0);
                *self.balances.entry((loan.account, loan.asset)).or_default() -= loan.change.0;
            }
            Event::TransferExecuted(it) => {
                let sign = if it.direction == TransferDirection::Deposit { 1 } else { -1 };
                self.pay_in(it.account, it.asset, sign * it.amount.0);
            }
            Event::RoundBegan(began) => {
                for &account in self.names.values().filter(|account| began.includes(**account)) {
                    self.paid_in.insert(account, self.total(account));
                }
                self.rounds += 1;
            }
            Event::MatchPrevented(it) if it.mode == StpMode::Transfer => {
                self.has_moved.extend([it.maker_account, it.taker_account]);
            }
            Event::OrderFilled(it) => {
                let is_third =
                    it.commission_asset == self.bnb && self.pairs[&it.instrument].0 != self.bnb;
                self.fees_in_bnb += u64::from(is_third && !it.commission.is_zero());
            }
            _ => {}
        }
    }
}

/// Returns the numbers of fills that were checked in full, of fees in BNB, of accounts with transfers, of those
/// with borrow fees, of buy-ins, and of new rounds. Without `has_rounds`, the figures cover the whole log.
fn check(seed: u64, log: RandomLog, has_rounds: bool) -> [u64; 6] {
    let names = Vec::from_iter((1..=ACCOUNTS).map(|it| format!("member{it}")));
    let mut trackers =
        Vec::from_iter(names.iter().map(|it| EventTracker::new(it, Tracker::new("USDT", None))));
    let (mut valuation, mut counts) = (Valuation::default(), [0; 6]);
    log.play(6_000, |sequence, stamp, events| {
        let is_passed_on = |event: &&Event| match event {
            // A mirror without trades would be valued at the middle of its book.
            Event::MirrorSet(_) => false,
            Event::RoundBegan(_) => has_rounds,
            _ => true,
        };
        for event in events.iter().filter(is_passed_on) {
            valuation.apply(event);
            trackers.iter_mut().for_each(|it| it.apply(event, stamp));
        }
        if sequence.0 % 500 != 0 {
            return;
        }
        counts = [0, valuation.fees_in_bnb, 0, 0, 0, valuation.rounds];
        for (name, tracker) in names.iter().zip(&mut trackers) {
            let (it, account) = (tracker.summary(Vec::new()).unwrap(), valuation.names[name]);
            let (profit, at) = (
                it.realized + it.unrealized - it.fees - it.borrow_fees(),
                format!("seed {seed}, {name}, {sequence}"),
            );
            assert_eq!(it.end_value.0, valuation.total(account), "{at}");
            assert_eq!(it.wrong_sum(), None, "{at}");
            assert_eq!(
                (profit, profit),
                (it.profit, it.end_value - it.start_value - it.transfers),
                "{at}"
            );
            if !valuation.has_moved.contains(&account) {
                assert_eq!(
                    profit.0,
                    valuation.total(account) - valuation.paid_in[&account],
                    "{at}"
                );
                counts[0] += it.fills;
                counts[2] += u64::from(!it.transfers.is_zero());
                counts[3] += u64::from(!it.borrow_fees().is_zero());
                counts[4] += it.short_sales.map_or(0, |short_sales| short_sales.buy_ins);
            }
        }
    });
    counts
}

#[test]
fn realized_and_unrealized_profit_less_fees_is_the_change_in_value() {
    let shape = Shape { accounts: ACCOUNTS, open_orders: 200, ..Shape::default() };
    let (first, mut sums) = (test_support::seed(), [0; 5]);
    for seed in (0..6).map(|it| first.wrapping_add(it)) {
        for log in [RandomLog::new(seed, shape), RandomLog::extended(seed, shape)] {
            sums.iter_mut().zip(check(seed, log, false)).for_each(|(sum, count)| *sum += count);
        }
    }
    assert!(sums[0] > 5_000 && sums[1] > 0 && sums[2] > 0, "{sums:?}");
}

#[test]
fn loans_change_no_wealth_and_their_fees_are_part_of_the_profit() {
    let shape = Shape { accounts: ACCOUNTS, instruments: 4, open_orders: 100, ..Shape::default() };
    let mut sums = [0; 5];
    for seed in 0..24 {
        let counts = check(seed, RandomLog::short_sales(seed, shape), false);
        sums.iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
    }
    assert!(sums[0] > 1_000 && sums[3] > 0 && sums[4] > 0, "{sums:?}");
}

#[test]
fn the_profit_of_a_round_is_the_change_in_value_since_its_start() {
    let shape = Shape { accounts: ACCOUNTS, instruments: 4, open_orders: 100, ..Shape::default() };
    let mut rounds = 0;
    for seed in 0..4 {
        for log in [RandomLog::extended(seed, shape), RandomLog::short_sales(seed, shape)] {
            rounds += check(seed, log, true)[5];
        }
    }
    assert!(rounds > 0);
}

#[test]
fn trackers_that_read_together_and_are_saved_give_the_figures_of_single_ones() {
    let shape = Shape { accounts: ACCOUNTS, open_orders: 100, ..Shape::default() };
    let seed = test_support::seed();
    let logs = [
        RandomLog::extended(seed, shape),
        RandomLog::short_sales(seed, shape),
        RandomLog::futures(seed, shape),
    ];
    let mut fills = 0;
    for log in logs {
        let mut singles = Vec::new();
        for number in 1..=ACCOUNTS {
            let tracker =
                |quote| EventTracker::new(&format!("member{number}"), Tracker::new(quote, None));
            singles.extend(["USDT", "BNB", "USDT.F"].map(tracker));
        }
        let mut together = TrackedAccounts::default();
        together.all.extend(singles.iter().cloned().map(TrackedAccount::new));
        log.play(3_000, |sequence, stamp, events| {
            let Some(Event::CommandBegan(command)) = events.first() else { return };
            for event in events {
                singles.iter_mut().for_each(|single| single.apply(event, stamp));
                together.apply(event, command);
            }
            if sequence.0 % 300 != 0 {
                return;
            }
            together.end_command();
            let saved =
                pnl::SavedFigures { accounts: std::mem::take(&mut together), ranking: None }
                    .to_bytes();
            together = pnl::SavedFigures::load(&saved).unwrap().accounts;
            for (single, tracked) in singles.iter_mut().zip(&mut together.all) {
                let expected = single.summary(Vec::new());
                assert_eq!(tracked.events.summary(Vec::new()), expected, "seed {seed}, {sequence}");
                fills += expected.map_or(0, |summary| summary.fills);
            }
        });
    }
    assert!(fills > 1_000, "{fills}");
}

#[test]
fn a_ranking_is_the_same_whenever_it_is_read_or_saved_and_counts_every_fill() {
    let seed = test_support::seed();
    let shape = Shape { accounts: ACCOUNTS, open_orders: 100, ..Shape::default() };
    let mut fills = 0;
    for log in [
        RandomLog::extended(seed, shape),
        RandomLog::short_sales(seed, shape),
        RandomLog::futures(seed, shape),
    ] {
        let wallets = vec![("USDT.F".to_owned(), "USDT".to_owned())];
        let scope =
            pnl::RankingScope { currency: "USDT".to_owned(), wallets, left_out: Vec::new() };
        let mut undisturbed = pnl::Ranking::new(scope);
        let mut disturbed = undisturbed.clone();
        let mut singles =
            ["USDT", "USDT.F"].map(|quote| EventTracker::new("member1", Tracker::new(quote, None)));
        log.play(2_000, |sequence, stamp, events| {
            for event in events {
                undisturbed.apply(event, stamp);
                disturbed.apply(event, stamp);
                singles.iter_mut().for_each(|single| single.apply(event, stamp));
            }
            if sequence.0 % 100 != 0 {
                return;
            }
            let standings = disturbed.standings().unwrap();
            assert_eq!(
                standings,
                undisturbed.clone().standings().unwrap(),
                "seed {seed}, {sequence}"
            );
            let saved = pnl::SavedFigures {
                accounts: TrackedAccounts::default(),
                ranking: Some(disturbed.clone()),
            };
            disturbed = pnl::SavedFigures::load(&saved.to_bytes()).unwrap().ranking.unwrap();
            let Some(member) = standings.accounts.iter().find(|account| account.name == "member1")
            else {
                return;
            };
            let summaries = singles
                .iter_mut()
                .map(|single| single.summary(Vec::new()).map(|summary| summary.fills));
            if let Ok(expected) = summaries.sum::<Result<u64, _>>() {
                assert_eq!(member.fills, expected, "seed {seed}, {sequence}");
                fills += expected;
            }
        });
    }
    assert!(fills > 100, "{fills}");
}
