//! Tests of the ITCH messages against the engine, without sockets.

mod generated_stocks;

use engine::Engine;
use exchange::snapshot_state::translator_of;
use harness::itch_audit::{Audit, translate};
use itch::Translator;
use protocol::{Event, SECOND_NS, Sequence, Sequenced};
use random_log::{RandomLog, Shape};

/// Beside the audited translator run one that is saved and loaded again and again, and one that begins at a
/// snapshot of the engine on each day.
fn run(seed: u64) -> Audit {
    println!("seed {seed}");
    let shape = Shape { instruments: 2, accounts: 6, open_orders: 60, ..Shape::default() };
    let (mut log, mut slots) = (RandomLog::pairs_or_stocks(seed, shape), random_log::slots());
    let (mut engine, mut audit, mut reloaded) =
        (Engine::new(), Audit::default(), Translator::default());
    let (mut restored, mut next_restored) = (Translator::default(), None);
    for sequence in 1..=4_000 {
        let mut step = log.next();
        if sequence % 500 == 0 {
            step.advance_ns += 86_400 * SECOND_NS;
        }
        let ((stamp, command), mut events) = (slots.resolve(&step), Vec::<Event>::new());
        engine.apply_to_vec(
            &Sequenced { sequence: Sequence(sequence), stamp, command: &command },
            &mut events,
        );
        events.iter().for_each(|event| log.observe(event));
        let sent = audit.check(&engine, &events);
        assert!(
            translate(&mut reloaded, &events).messages == sent.messages,
            "reloaded, at {sequence}"
        );
        let from_snapshot = next_restored.as_mut().map(|it| translate(it, &events));
        if let Some((from_snapshot, begins)) = from_snapshot.zip(sent.session_begins) {
            let own = &from_snapshot.messages[from_snapshot.session_begins.unwrap()..];
            assert!(own == &sent.messages[begins..], "restored, at {sequence}");
            restored = next_restored.take().unwrap();
        } else {
            assert!(
                translate(&mut restored, &events).messages == sent.messages,
                "restored, at {sequence}"
            );
        }
        if sequence % 97 == 0 {
            reloaded = Translator::load(&reloaded.save()).unwrap();
        }
        if sequence % 500 == 450 {
            next_restored = Some(translator_of(&engine));
        }
    }
    audit
}

#[test]
fn the_book_equals_the_engines_and_every_node_sends_the_same_bytes_in_random_markets() {
    let audits: Vec<_> = (0..12).map(|it| run(test_support::seed().wrapping_add(it))).collect();
    for kind in "SRHAEXDQI".chars() {
        assert!(audits.iter().any(|it| it.counts.contains_key(&kind)), "no message {kind}");
    }
    let exact: u64 = audits.iter().map(|it| it.exact_books).sum();
    assert!(exact > 20_000, "only {exact} sides were complete");
}
