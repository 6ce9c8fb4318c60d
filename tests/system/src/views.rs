//! Tests that account views agree with the engine, survive a save and load unchanged, and then continue as before.

use std::collections::BTreeMap;

use accounts::{Absence, Accounts, Kept, Page};
use engine::Engine;
use protocol::command::account_permission;
use protocol::random::Random;
use protocol::short_sales::StockMargin;
use protocol::{AccountId, Event, InstrumentId, OrderId, Sequence, Sequenced, Stamp};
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
    for seed in 0..test_support::short_or_long(2, 8) {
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

fn random_page(random: &mut Random, id_max: u64, stamps: &[Stamp]) -> Page {
    let mut stamp_or = |unbounded| {
        let stamp = stamps[random.below(stamps.len() as u64) as usize];
        if random.chance(1, 2) { stamp } else { unbounded }
    };
    Page {
        start: stamp_or(Stamp(0)),
        end: stamp_or(Stamp::NEVER),
        from: if random.chance(1, 2) { random.below(id_max) } else { 0 },
        is_from_start: random.chance(1, 2),
        limit: 1 + random.below(200) as usize,
    }
}

#[test]
fn pages_equal_a_scan_and_only_what_was_evicted_is_reported_as_missing() {
    let account = AccountId(1);
    let instrument = InstrumentId(1);
    let mut all = Accounts::new(Kept { closed_orders_max: 99_999, fills_max: 99_999 }, 1);
    let mut few = Accounts::new(Kept { closed_orders_max: 150, fills_max: 300 }, 1);
    let mut stamps = Vec::new();
    let mut id_max = 0;
    let shape = Shape { accounts: 2, instruments: 1, ..Shape::default() };
    RandomLog::extended(3, shape).play(20_000, |_, stamp, events| {
        stamps.push(stamp);
        let newest = events.iter().rev().find_map(Event::opened_order);
        id_max = newest.map_or(id_max, |opened| opened.order.0 + 100);
        for accounts in [&mut all, &mut few] {
            events.iter().for_each(|event| accounts.apply(event, stamp));
            accounts.settle();
        }
    });
    let orders_of = |accounts: &Accounts| {
        let found = (0..id_max).filter_map(|id| accounts.find(account, instrument, OrderId(id)));
        Vec::from_iter(found.map(|order| order.into_owned()))
    };
    let fills = Vec::from_iter(all.account(account).unwrap().on(instrument).unwrap().fills.iter());
    let all_orders = orders_of(&all);
    let few_orders = orders_of(&few);
    let mut random = Random::new(5);
    let mut incomplete = 0;
    for _ in 0..500 {
        let page = random_page(&mut random, id_max, &stamps);
        for (accounts, orders) in [(&all, &all_orders), (&few, &few_orders)] {
            let held = orders.iter().filter(|order| page.holds(order.id.0, order.created));
            let found = accounts.orders_in(account, instrument, &page);
            assert!(found.iter().map(AsRef::as_ref).eq(page.cut(held)), "{page:?}");
        }
        let page = random_page(&mut random, fills.last().unwrap().trade.0, &stamps);
        let order = fills[random.below(fills.len() as u64) as usize].order;
        let order = random.chance(1, 2).then_some(order);
        let expected = page.cut(fills.iter().copied().filter(|fill| {
            page.holds(fill.trade.0, fill.stamp) && order.is_none_or(|id| id == fill.order)
        }));
        let [of_all, of_few] =
            [&all, &few].map(|accounts| accounts.fills_in(account, instrument, order, &page));
        assert!(of_all.is_complete);
        incomplete += usize::from(!of_few.is_complete);
        for found in [of_all, of_few].into_iter().filter(|found| found.is_complete) {
            let found = Vec::from_iter(found.fills.into_iter().map(|(fill, _)| fill));
            assert_eq!(found, expected, "{page:?}, {order:?}");
        }
    }
    assert!((50..450).contains(&incomplete), "{incomplete}");

    let mut without_fills = 0;
    for id in (0..id_max).map(OrderId).filter(|id| few.find(account, instrument, *id).is_none()) {
        let has_fills = all.find(account, instrument, id).map(|order| order.has_fills());
        match (few.absence(account, instrument, id), has_fills) {
            (Absence::WithoutFills, Some(false)) => without_fills += 1,
            (Absence::NeverPlaced, None) | (Absence::MayHaveFills, Some(_)) => {}
            wrong => panic!("{id:?}: {wrong:?}"),
        }
    }
    assert!(without_fills > 0);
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
        let mut stocks = BTreeMap::new();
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
