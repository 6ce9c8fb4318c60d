//! Fuzzes the readers of the ITCH feed: packets, the two sides of a snapshot, and the saved session.

use std::sync::OnceLock;
use std::time::Duration;

use itch::mold::{Header, Session};
use itch::receiver::{Sequencer, read_snapshot};
use itch::{Book, Message, MessageSink, Translator, blocks, soup};
use protocol::{Side, Stamp};
use random_log::{RandomLog, Shape};

use crate::choices::Choices;
use crate::edit::damage_in_place;
use crate::feedback::{note, rule};
use crate::target::Target;

pub const PACKETS: Target = Target {
    name: "itch_packets",
    run: packets,
    corpus: packets_corpus,
    words: &[],
    length_max: 4_096,
};
pub const SNAPSHOT: Target = Target {
    name: "itch_snapshot",
    run: snapshot,
    corpus: snapshot_corpus,
    words: &[],
    length_max: 4_096,
};
pub const SAVED: Target =
    Target { name: "itch_saved", run: saved, corpus: saved_corpus, words: &[], length_max: 16 };

const SESSION: Session = Session(*b"SESSION123");

#[derive(Default)]
struct Messages(Vec<Message>);

impl MessageSink for Messages {
    fn begin_session(&mut self, _: Session, _: Stamp) {}

    fn message(&mut self, message: &Message) {
        self.0.push(*message);
    }
}

/// A translator after a random log, and its messages.
fn fixture() -> &'static (Translator, Messages) {
    static FIXTURE: OnceLock<(Translator, Messages)> = OnceLock::new();
    FIXTURE.get_or_init(|| {
        let shape = Shape { instruments: 2, accounts: 5, open_orders: 20, ..Shape::default() };
        let (mut translator, mut messages) = (Translator::default(), Messages::default());
        RandomLog::extended(9, shape).play(600, |_, _, events| {
            for event in events {
                translator.apply(event, || SESSION, &mut messages).expect("the books are right");
            }
        });
        (translator, messages)
    })
}

/// An input is a row of packets, each after its length.
fn packets_corpus() -> Vec<Vec<u8>> {
    let packet = |(messages, index): (&[Message], u64)| {
        let header =
            Header { session: SESSION, first: 1 + 5 * index, count: messages.len() as u16 };
        let mut packet = header.to_bytes().to_vec();
        messages.iter().for_each(|it| it.encode_block(&mut packet));
        [&(packet.len() as u16).to_be_bytes()[..], &packet].concat()
    };
    let packets: Vec<_> = fixture().1.0.chunks(5).zip(0..15).map(packet).collect();
    vec![packets.concat(), packets.iter().rev().flatten().copied().collect()]
}

/// Messages are delivered without a gap or a repetition, and the book stays consistent.
pub fn packets(data: &[u8]) {
    let (mut sequencer, mut book, mut next) = (Sequencer::default(), Book::default(), (SESSION, 1));
    sequencer.start_at(SESSION, 1, Duration::ZERO);
    for (packet, second) in blocks(data).flatten().zip(0..) {
        let mut deliver = |session, number, bytes: &[u8]| {
            assert!((session, number) == next || number == 1, "{number} follows {next:?}");
            next = (session, number + 1);
            let applied =
                Message::decode(bytes).map(|message| book.apply(&message).map_err(|it| it.problem));
            note((bytes.first(), applied));
        };
        note(sequencer.handle_packet(packet, Duration::from_secs(second), &mut deliver));
        note(sequencer.poll(Duration::from_secs(second)).is_some());
    }
    check_book(&book);
}

/// A book's snapshot builds the same book.
fn check_book(book: &Book) {
    let mut again = Book::default();
    book.snapshot().for_each(|message| again.apply(&message).expect("a snapshot is consistent"));
    assert!(again.snapshot().eq(book.snapshot()));
    for (locate, _) in book.symbols() {
        assert!(book.levels(locate, Side::Sell).is_sorted_by(|a, b| a.0 < b.0));
    }
}

fn snapshot_corpus() -> Vec<Vec<u8>> {
    let mut packets = Vec::new();
    soup::put(&mut packets, soup::LOGIN_ACCEPTED, &soup::accepted(SESSION));
    for message in fixture().0.book().snapshot().take(40) {
        let mut bytes = Vec::new();
        message.encode(&mut bytes);
        soup::put(&mut packets, soup::SEQUENCED_DATA, &bytes);
    }
    soup::put(&mut packets, soup::SEQUENCED_DATA, &soup::end_of_snapshot(77));
    vec![packets, soup::login(Some(SESSION))]
}

pub fn snapshot(data: &[u8]) {
    assert!(soup::parse_login(data).is_ok_and(|session| session.len() <= 10) == (data.len() == 46));
    match read_snapshot(data) {
        Ok(snapshot) => {
            note(snapshot.book.snapshot().count());
            check_book(&snapshot.book);
        }
        Err(error) => note(rule(&error.to_string())),
    }
}

/// A few bytes select the damage that is done to the saved session.
fn saved_corpus() -> Vec<Vec<u8>> {
    vec![vec![], vec![1, 9, 9, 1, 1], vec![200, 3, 40, 3, 7, 9]]
}

pub fn saved(data: &[u8]) {
    let (mut choices, mut bytes) = (Choices::new(data), fixture().0.save());
    while !choices.is_over() {
        damage_in_place(&mut bytes, &mut choices);
    }
    match Translator::load(&bytes) {
        Ok(translator) => {
            let saved = translator.save();
            assert!(Translator::load(&saved).expect("what was saved").save() == saved);
        }
        Err(error) => note(rule(&error.to_string())),
    }
}
