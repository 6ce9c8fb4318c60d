//! A receiver that reads the bytes of the ITCH messages, and compares its book with the engine's.

use std::collections::{BTreeMap, BTreeSet};

use engine::Engine;
use itch::{Body, Book, Message, MessageSink, Session, Translator, trading_state};
use protocol::{Amount, Event, InstrumentId, Side, Stamp};

/// Collects messages as bytes.
#[derive(Default)]
pub struct Sent {
    pub messages: Vec<Vec<u8>>,
    /// The index of the latest session's first message.
    pub session_begins: Option<usize>,
}

impl MessageSink for Sent {
    fn begin_session(&mut self, _: Session, _: Stamp) {
        self.session_begins = Some(self.messages.len());
    }

    fn message(&mut self, message: &Message) {
        self.messages.push(Vec::new());
        message.encode(self.messages.last_mut().unwrap());
    }
}

pub fn translate(translator: &mut Translator, events: &[Event]) -> Sent {
    let mut sent = Sent::default();
    events
        .iter()
        .for_each(|event| translator.apply(event, || Session::of_hash(1), &mut sent).unwrap());
    sent
}

#[derive(Default)]
pub struct Audit {
    pub translator: Translator,
    pub book: Book,
    /// The references and match numbers of the session.
    references: BTreeSet<u64>,
    matches: BTreeSet<u64>,
    /// The number of messages of each type.
    pub counts: BTreeMap<char, u64>,
    pub left_out: u64,
    /// The symbols of which something was left out in this session.
    incomplete: BTreeSet<u16>,
    /// The number of times that a whole book with orders was found equal.
    pub exact_books: u64,
}

impl Audit {
    /// Takes the events of the engine's last command.
    pub fn follow(&mut self, engine: &Engine, events: &[Event]) {
        self.check(engine, events);
    }

    pub fn check(&mut self, engine: &Engine, events: &[Event]) -> Sent {
        let (mut all, mut traded) = (Sent::default(), Amount::ZERO);
        let left_out_before = self.left_out;
        for event in events {
            let sent = translate(&mut self.translator, std::slice::from_ref(event));
            sent.messages.iter().for_each(|bytes| traded += self.receive(bytes));
            let left_out = self.translator.take_left_out();
            self.left_out += left_out.count;
            // The start of a session can leave out orders of several symbols.
            let is_affected = |it: &itch::Symbol| {
                sent.session_begins.is_some() || Some(it.stock) == left_out.stock
            };
            let affected = self.book.symbols().filter(|it| left_out.count > 0 && is_affected(it.1));
            self.incomplete.extend(affected.map(|it| it.0));
            all.session_begins =
                all.session_begins.or(sent.session_begins.map(|it| it + all.messages.len()));
            all.messages.extend(sent.messages);
        }
        if self.left_out == left_out_before {
            assert_eq!(traded, volume(events), "the volume of command {}", engine.last_sequence());
        }
        let symbols: Vec<_> = self.book.symbols().map(|it| it.0).collect();
        symbols.into_iter().for_each(|locate| self.check_book(engine, locate));
        all
    }

    /// Applies a message, and returns the quantity that it reports as traded.
    fn receive(&mut self, bytes: &[u8]) -> Amount {
        let message = Message::decode(bytes).unwrap();
        *self.counts.entry(bytes[0].into()).or_default() += 1;
        assert!(message.time_ns < 86_400 * protocol::SECOND_NS);
        let (shares, match_number) = match message.body {
            Body::SystemEvent { code: b'O' } => {
                (self.references, self.matches, self.incomplete) = Default::default();
                (0, None)
            }
            Body::Add { reference, .. } => {
                assert!(self.references.insert(reference), "{message:?}");
                (0, None)
            }
            Body::Executed { reference, shares, match_number, price } => {
                let side = self.book.order(reference).unwrap().side;
                let is_first =
                    self.book.orders(message.locate, side).next().unwrap().reference == reference;
                assert_eq!(is_first, price.is_none(), "{message:?}");
                (shares.into(), Some(match_number))
            }
            Body::Trade { shares, match_number, .. } => (shares.into(), Some(match_number)),
            Body::Cross { shares, match_number, .. } => (shares, Some(match_number)),
            _ => (0, None),
        };
        assert!(match_number.is_none_or(|it| self.matches.insert(it)), "{message:?}");
        self.book.apply(&message).unwrap();
        self.book.symbol(message.locate).map_or(Amount::ZERO, |it| it.scale.quantity(shares))
    }

    /// Each of the engine's orders is one or more ITCH orders in a row. It may be missing only if something
    /// of its symbol was counted as left out.
    fn check_book(&mut self, engine: &Engine, locate: u16) {
        let (instrument, symbol) = (InstrumentId(locate.into()), self.book.symbol(locate).unwrap());
        let is_collecting = engine.order_book(instrument).unwrap().is_collecting();
        let at = format!("{} at {}", symbol.stock, engine.last_sequence());
        assert!(!is_collecting || symbol.state != trading_state::TRADING, "{at}");
        assert!(is_collecting || symbol.state != trading_state::AUCTION, "{at}");
        for &side in Side::ALL {
            let expected = if is_collecting {
                Vec::new()
            } else {
                crate::order_stream::displayed(engine, instrument, side)
            };
            let parts = self.book.orders(locate, side);
            let parts: Vec<_> = parts
                .map(|it| (symbol.scale.price(it.price), symbol.scale.quantity(it.shares.into())))
                .collect();
            let (mut rest, mut missing) = (&parts[..], 0);
            for &(_, price, quantity) in &expected {
                let sums =
                    rest.iter().take_while(|it| it.0 == price).scan(Amount::ZERO, |sum, it| {
                        *sum += it.1;
                        Some(*sum)
                    });
                match sums.zip(1..).find(|(sum, _)| *sum == quantity.into()) {
                    Some((_, count)) => rest = &rest[count..],
                    None => missing += 1,
                }
            }
            assert!(rest.is_empty(), "{at}: {side} has {parts:?}, the engine {expected:?}");
            assert!(
                missing == 0 || self.incomplete.contains(&locate),
                "{at}: {side} has {parts:?}, the engine {expected:?}"
            );
            self.exact_books += u64::from(missing == 0 && !expected.is_empty());
        }
    }
}

fn volume(events: &[Event]) -> Amount {
    let of = |event: &Event| match event {
        Event::Trade(trade) => trade.quantity.into(),
        Event::SourceTraded(traded) => traded.each().map(|it| Amount::from(it.1.quantity)).sum(),
        _ => Amount::ZERO,
    };
    events.iter().map(of).sum()
}
