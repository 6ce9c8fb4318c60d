//! Tests that account views survive a save and load unchanged, and then continue as before.

use accounts::{Accounts, Kept};
use protocol::Sequence;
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
