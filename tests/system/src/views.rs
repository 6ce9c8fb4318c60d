//! Tests that account views agree with the engine, survive a save and load unchanged, and then continue as before.

use accounts::{Accounts, Kept};
use engine::Engine;
use protocol::command::account_permission;
use protocol::short_sales::StockMargin;
use protocol::{Event, Sequence, Sequenced};
use random_log::{RandomLog, Shape};

/// Runs a random log, and reloads the saved views every `interval` commands.
fn check(seed: u64, kept: Kept, interval: u64) {
    const COMMANDS: u64 = 4_000;
    let shape = Shape { instruments: 3, accounts: 6, open_orders: 80, ..Shape::default() };
    let mut orders = 0;
    let (mut steady, mut renewed) = (Accounts::new(kept, 1), Accounts::new(kept, 2));
    RandomLog::pairs_or_stocks(seed, shape).play(COMMANDS, |Sequence(sequence), stamp, events| {
        for accounts in [&mut steady, &mut renewed] {
            events.iter().for_each(|event| accounts.apply(event, stamp));
            accounts.settle();
        }
        if sequence % interval == 0 {
            let saved = renewed.save();
            assert!(saved == steady.save(), "seed {seed}, sequence {sequence}");
            renewed = Accounts::load(&saved, &Default::default(), kept, sequence as usize).unwrap();
            assert!(renewed.save() == saved, "seed {seed}, sequence {sequence}");
            orders += renewed.iter().map(|account| account.open().len()).sum::<usize>();
        }
    });
    assert!(orders > 0, "seed {seed}");
}

#[test]
fn accounts_that_were_kept_go_on_as_if_nothing_had_been() {
    for seed in 0..8 {
        check(seed, Kept { closed_orders_max: 1_000, fills_max: 1_000 }, 97);
        check(seed, Kept { closed_orders_max: 7, fills_max: 5 }, 31);
    }
}

#[test]
fn smaller_limits_keep_the_newest() {
    let kept = |most| Kept { closed_orders_max: most, fills_max: most };
    let (mut many, mut few) = (Accounts::new(kept(10_000), 1), Accounts::new(kept(20), 1));
    let shape = Shape { accounts: 2, instruments: 1, ..Shape::default() };
    RandomLog::extended(3, shape).play(3_000, |_, stamp, events| {
        for accounts in [&mut many, &mut few] {
            events.iter().for_each(|event| accounts.apply(event, stamp));
            accounts.settle();
        }
    });
    assert!(many.save().len() > few.save().len());
    assert!(
        Accounts::load(&many.save(), &Default::default(), kept(20), 5).unwrap().save()
            == few.save()
    );
}

#[test]
fn the_views_give_a_short_seller_the_margin_of_the_engine_also_after_a_load() {
    let kept = Kept { closed_orders_max: 100, fills_max: 100 };
    let shape = Shape { instruments: 2, accounts: 4, open_orders: 60, ..Shape::default() };
    let mut short_positions = 0;
    for seed in 0..6 {
        let mut log = RandomLog::short_sales(seed, shape);
        let mut slots = random_log::slots();
        let mut engine = Engine::new();
        let mut accounts = Accounts::new(kept, 1);
        let mut stocks = std::collections::BTreeMap::new();
        for sequence in (1..=3_000).map(Sequence) {
            let (stamp, command) = slots.resolve(&log.next());
            let mut events = Vec::new();
            engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
            for event in &events {
                log.observe(event);
                accounts.apply(event, stamp);
                if let Event::InstrumentDefined(defined) = event {
                    stocks.insert(defined.instrument, **defined);
                }
            }
            accounts.settle();
            if sequence.0.is_multiple_of(97) {
                accounts = Accounts::load(&accounts.save(), &Default::default(), kept, 2).unwrap();
            }
            assert_eq!(accounts.short_sales.rates, engine.margin_rates());
            for account in
                accounts.iter().filter(|account| account.may(account_permission::SHORT_SALES))
            {
                let currency = stocks.values().next().unwrap().quote;
                let mut margin = StockMargin::new(accounts.net_balance(account, currency));
                for (&stock, defined) in &stocks {
                    let last_trade = engine.order_book(stock).unwrap().last_trade_price();
                    let price = last_trade.unwrap_or(defined.definition.reference_price);
                    margin.add(&accounts.stock_position(account, stock, defined.base, price));
                }
                assert_eq!(
                    margin,
                    engine.stock_margin(account.id, currency),
                    "seed {seed}, {sequence}"
                );
                short_positions += u32::from(!margin.short_value.is_zero());
            }
        }
    }
    assert!(short_positions > 1_000, "{short_positions}");
}
