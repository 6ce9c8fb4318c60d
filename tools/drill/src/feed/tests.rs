//! Tests of the record of received messages.

use itch::{Body, Message, Session};

use super::record::Record;

const SESSION: Session = Session(*b"SESSION001");
const OTHER: Session = Session(*b"SESSION002");

#[test]
fn a_gap_a_duplicate_and_a_session_that_breaks_off_are_violations() {
    let encoded = |code| {
        let mut bytes = Vec::new();
        Message { locate: 0, time_ns: 0, body: Body::SystemEvent { code } }.encode(&mut bytes);
        bytes
    };
    let (usual, last) = (&encoded(b'Q'), &encoded(b'C'));
    for (first, session, number, is_right) in [
        (usual, SESSION, 8, true),
        (usual, SESSION, 9, false),
        (usual, SESSION, 7, false),
        (usual, OTHER, 1, false),
        (usual, OTHER, 8, false),
        (last, OTHER, 1, true),
        (last, OTHER, 2, false),
    ] {
        let mut record = Record::default();
        record.note_snapshot(SESSION, 7);
        record.note_delivery(SESSION, 7, first);
        record.note_delivery(session, number, usual);
        assert_eq!(record.violations.is_empty(), is_right, "{session} {number}");
    }
    let mut record = Record::default();
    record.note_snapshot(SESSION, 7);
    record.note_snapshot(SESSION, 20);
    assert!(record.violations[0].contains("had to load a snapshot"));
}
