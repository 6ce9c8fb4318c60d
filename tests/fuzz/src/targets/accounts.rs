//! Fuzzes snapshots of the account views. One that loads must save identically and accept the next events.

use std::sync::OnceLock;

use accounts::{Accounts, Kept};
use protocol::{Event, Stamp};
use random_log::{RandomLog, Shape};

use crate::choices::Choices;
use crate::edit::damage_in_place;
use crate::feedback::{note, rule};
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "accounts", run: accounts, corpus, words: &[], length_max: 16 };

const STEPS: u64 = 3_000;
const KEPT: Kept = Kept { closed_orders_max: 9, fills_max: 12 };

/// A snapshot of accounts after a long random log, and the events that follow it.
struct Fixture {
    snapshot: Vec<u8>,
    after: Vec<(Event, Stamp)>,
}

fn fixture() -> &'static Fixture {
    static FIXTURE: OnceLock<Fixture> = OnceLock::new();
    FIXTURE.get_or_init(|| {
        let shape = Shape { instruments: 2, accounts: 5, open_orders: 40, ..Shape::default() };
        let (mut accounts, mut after) = (Accounts::new(KEPT, 0), Vec::new());
        RandomLog::extended(9, shape).play(STEPS, |sequence, stamp, events| {
            match sequence.0 * 10 < STEPS * 9 {
                true => events.iter().for_each(|event| accounts.apply(event, stamp)),
                false => after.extend(events.iter().map(|event| (event.clone(), stamp))),
            }
            accounts.settle();
        });
        Fixture { snapshot: accounts.save(), after }
    })
}

/// A few bytes select the damage that is done to the snapshot.
fn corpus() -> Vec<Vec<u8>> {
    vec![vec![], vec![1, 9, 9, 1, 1], vec![200, 3, 40, 3, 7, 9], vec![77, 1, 30, 4, 2, 2, 9, 9, 2]]
}

pub fn accounts(data: &[u8]) {
    let mut choices = Choices::new(data);
    let mut bytes = fixture().snapshot.clone();
    while !choices.is_over() {
        damage_in_place(&mut bytes, &mut choices);
    }
    load(&bytes);
    // Also load the raw input, which is usually not a snapshot at all.
    load(data);
}

fn load(bytes: &[u8]) {
    let mut accounts = match Accounts::load(bytes, &Default::default(), KEPT, 0) {
        Ok(accounts) => accounts,
        Err(error) => {
            note(rule(&error.to_string()));
            return;
        }
    };
    note(("loaded", accounts.iter().count(), bytes.len() == fixture().snapshot.len()));
    let saved = accounts.save();
    let mut again = Accounts::load(&saved, &Default::default(), KEPT, 1).expect("what was saved");
    assert_eq!(again.save(), saved);
    for (event, stamp) in &fixture().after {
        accounts.apply(event, *stamp);
        accounts.settle();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_snapshot_to_begin_with_is_loaded() {
        assert!(
            Accounts::load(&fixture().snapshot, &Default::default(), KEPT, 3)
                .unwrap()
                .iter()
                .count()
                > 0
        );
    }
}
