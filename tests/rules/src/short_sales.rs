//! Random stock exchanges with short sales, fees, recalls, withdrawals and restarts.

use std::collections::BTreeMap;

use engine::{Engine, RULES_VERSION};
use model::Pair;
use protocol::command::SetRules;
use protocol::rules::{RULES_BROKER_MARGIN, RULES_SHORT_SALES};
use protocol::short_sales::{SELL_OUT_PREFIX, SetLoan};
use protocol::trading_day::EndTradingDay;
use protocol::*;
use random_log::{RandomLog, Shape, slots};
use story::Step;

const SHAPES: [Shape; 3] = [
    Shape { instruments: 1, accounts: 4, open_orders: 30, bad_per_mille: 10 },
    Shape { instruments: 4, accounts: 4, open_orders: 60, bad_per_mille: 10 },
    Shape { instruments: 8, accounts: 9, open_orders: 150, bad_per_mille: 30 },
];

/// Checks what an account's owner relies on, from the events alone.
#[derive(Default)]
struct Observer {
    free: BTreeMap<(AccountId, AssetId), Amount>,
    locked: BTreeMap<(AccountId, AssetId), Amount>,
    debts: BTreeMap<(AccountId, AssetId), Amount>,
    counts: BTreeMap<String, u32>,
    /// The latest trading date of any stock.
    date: u32,
}

impl Observer {
    fn observe(&mut self, event: &Event) {
        match event {
            Event::BalanceChanged(balance) => {
                assert!(balance.free.min(balance.locked) >= Amount::ZERO, "{balance:?}");
                self.free.insert((balance.account, balance.asset), balance.free);
                self.locked.insert((balance.account, balance.asset), balance.locked);
            }
            Event::LoanChanged(loan) => {
                let debt = self.debts.entry((loan.account, loan.asset)).or_default();
                *debt += loan.change;
                assert_eq!(*debt, loan.borrowed, "{loan:?}");
                self.count(loan.cause.as_str());
            }
            Event::TradingDaySet(set) => self.date = set.day.date,
            Event::BorrowFeeCharged(_) => self.count("fee"),
            Event::MarginCalled(call) if call.is_met() => self.count("call met"),
            Event::OrderAccepted(accepted)
                if accepted.request.client_order_id.as_str().starts_with(SELL_OUT_PREFIX) =>
            {
                self.count("sold out");
            }
            Event::MarginCalled(_) => self.count("margin call"),
            Event::BuyInSet(buy_in) if buy_in.order != OrderId::NONE => {
                self.count(buy_in.cause.as_str())
            }
            Event::BuyInEnded(_) => self.count("bought in"),
            Event::CommandRefused(refused) => self.count(&format!("{:?}", refused.reason)),
            Event::OrderClosed(closed) => self.count(&format!("{:?}", closed.reason)),
            _ => {}
        }
    }

    fn check_between_commands(&self, engine: &Engine) {
        for (key, debt) in &self.debts {
            let free = self.free.get(key).copied().unwrap_or_default();
            assert!(debt.is_zero() || free.is_zero(), "{key:?} owes {debt}, and has {free} free");
            assert_eq!(engine.borrowed(key.0, key.1), *debt, "{key:?}");
        }
    }

    fn check_sums(&self, engine: &Engine) {
        let mut sums = BTreeMap::<AssetId, Amount>::new();
        for ((_, asset), amount) in self.free.iter().chain(&self.locked) {
            *sums.entry(*asset).or_default() += *amount;
        }
        for (asset, sum) in sums {
            assert_eq!(engine.balance(AccountId::VENUE, asset).0, -sum, "asset {asset}");
        }
    }

    fn count(&mut self, case: &str) {
        *self.counts.entry(case.to_owned()).or_default() += 1;
    }
}

/// A sudden debt causes margin calls of an account that still has its orders.
fn set_cash_debt(coins: i128) -> Step {
    Step::new(SetLoan {
        envelope: Envelope::INTERNAL,
        account: Text::new("member2").unwrap(),
        asset: Text::new("USDT").unwrap(),
        borrowed: Amount(coins * i128::from(SCALE)),
    })
}

fn end_trading_day(date: u32) -> Step {
    Step::new(EndTradingDay { envelope: Envelope::INTERNAL, symbol: Text::EMPTY, date })
}

#[test]
fn the_engine_equals_the_model_and_a_replay_also_after_restarts() {
    const UPGRADE_AT: Sequence = Sequence(5_000);
    let upgrade = SetRules { envelope: Envelope::INTERNAL, rules: RULES_VERSION };
    let mut counts = BTreeMap::new();
    let (seeds, count_min) = test_support::short_or_long((10, 1), (60, 20));
    for seed in 0..seeds {
        let mut log = RandomLog::short_sales(seed, SHAPES[seed as usize % SHAPES.len()]);
        let mut pair = Pair::new();
        let mut never_restarted = Engine::new();
        let mut slots = slots();
        let mut observer = Observer { counts, ..Observer::default() };
        for sequence in (1..=8_500).map(Sequence) {
            // Some logs begin under released rules, and are upgraded with their orders and debts.
            let rules_max = match seed % 5 {
                3 if sequence < UPGRADE_AT => RULES_BROKER_MARGIN,
                4 if sequence < UPGRADE_AT => RULES_SHORT_SALES,
                _ => RULES_VERSION,
            };
            let step = match sequence {
                UPGRADE_AT => Step::new(upgrade),
                Sequence(number) if number % 1_000 == 500 => set_cash_debt(8_000),
                Sequence(number) if number % 1_000 == 501 => end_trading_day(observer.date),
                Sequence(number) if number % 1_000 == 600 => set_cash_debt(0),
                _ => log.next(),
            };
            let (stamp, mut command) = slots.resolve(&step);
            match &mut command {
                Command::Genesis(genesis) => genesis.rules = genesis.rules.min(rules_max),
                Command::SetRules(set) => set.rules = set.rules.min(rules_max),
                _ => {}
            }
            let events = pair.apply(stamp, &command);
            let events = events.unwrap_or_else(|wrong| panic!("seed {seed}: {wrong}"));
            let mut replayed = Vec::new();
            never_restarted
                .apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut replayed);
            assert!(replayed == events, "seed {seed}, {sequence}");
            for event in &events {
                log.observe(event);
                observer.observe(event);
            }
            observer.check_between_commands(&pair.engine);
            if sequence.0.is_multiple_of(3) {
                never_restarted.check_invariants();
            }
            if sequence.0.is_multiple_of(211) {
                observer.check_sums(&pair.engine);
                let mut saved = Vec::new();
                pair.engine.save(&mut saved);
                pair.engine = Engine::load(&saved).unwrap();
                assert_eq!(pair.engine.state_hash(), never_restarted.state_hash(), "seed {seed}");
            }
        }
        counts = observer.counts;
    }
    let cases = "BORROWED, REPAID, SET, fee, margin call, MARGIN_CALL, RECALL, bought in, InitialMargin, \
                 NotBorrowable, HasLoan, MarginCall, Recall, call met, sold out";
    for case in cases.split(", ") {
        assert!(counts.get(case) >= Some(&count_min), "too few of {case:?} in {counts:?}");
    }
}
