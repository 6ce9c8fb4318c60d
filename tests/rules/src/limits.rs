//! The engine and the model accept each field of a definition up to its limit, and no further.

use model::Pair;
use model::limits::{FieldLimit, OF_INSTRUMENTS, OF_RISK_LIMITS, OF_TRADING_RULES};
use protocol::command::*;
use protocol::instrument::*;
use protocol::*;

/// An engine and a model with one instrument, and the number of the next command.
struct Venue {
    pair: Pair,
    number: u64,
}

fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap()
}

fn definition() -> InstrumentDefinition {
    InstrumentDefinition::open(text("XY"), text("X"), text("Y"))
}

impl Venue {
    fn new() -> Venue {
        let mut venue = Venue { pair: Pair::new(), number: 0 };
        let envelope = Envelope::INTERNAL;
        let joined =
            Envelope { origin: Origin { node: 1, slot: 1, ..envelope.origin }, ..envelope };
        for command in [
            Genesis { envelope, seed: 1, rules: 3 }.into(),
            GatewayJoined { envelope: joined, nonce: 1 }.into(),
        ] {
            venue.pair.apply(Stamp(1), &command).unwrap();
        }
        assert!(venue.accepts(|envelope| DefineInstrument { envelope, definition: definition() }));
        venue
    }

    /// Returns whether the engine and the model accept a command. They must agree.
    fn accepts<C: Into<Command>>(&mut self, command: impl FnOnce(Envelope) -> C) -> bool {
        self.number += 1;
        let origin = Origin { node: 1, slot: 1, incarnation: 1, number: self.number };
        let command = command(Envelope { origin, ..Envelope::INTERNAL }).into();
        let events =
            self.pair.apply(Stamp(1), &command).unwrap_or_else(|differ| panic!("{differ}"));
        let rejected = events.iter().find_map(|event| match event {
            Event::CommandRefused(rejected) => Some(rejected.reason),
            _ => None,
        });
        match rejected {
            // Some fields are already at their maximum.
            None | Some(RejectReason::NoChange) => true,
            Some(RejectReason::InvalidDefinition) => false,
            Some(other) => panic!("{other:?}"),
        }
    }
}

/// Checks that each field is accepted at its maximum and rejected one above it.
fn check<T: Copy, C: Into<Command>>(
    bounds: &[FieldLimit<T>],
    sound: T,
    command: impl Fn(Envelope, T) -> C,
) {
    for FieldLimit { name, highest, write, .. } in bounds {
        let mut venue = Venue::new();
        for (number, is_taken) in [(*highest, true), (highest + 1, false)] {
            let mut changed = sound;
            write(&mut changed, number);
            let taken = venue.accepts(|envelope| command(envelope, changed));
            assert_eq!(taken, is_taken, "{name} = {number}");
        }
    }
}

#[test]
fn each_number_of_a_definition_may_be_as_high_as_the_rules_say() {
    check(OF_INSTRUMENTS, definition(), |envelope, definition| DefineInstrument {
        envelope,
        definition,
    });
    // Buckets need a width and a count, a band needs an auction.
    let rules = TradingRules {
        bucket_width_ms: 1,
        bucket_count: 1,
        volatility_auction_s: 1,
        ..TradingRules::default()
    };
    let symbol = definition().symbol;
    check(OF_TRADING_RULES, rules, |envelope, rules| SetTradingRules { envelope, symbol, rules });
    check(OF_RISK_LIMITS, RiskLimits::default(), |envelope, limits| SetRiskLimits {
        envelope,
        account: AccountName::EMPTY,
        symbol: Symbol::EMPTY,
        limits,
    });
}

#[test]
fn a_calendar_has_moments_of_a_week_and_then_nothing() {
    const NONE: CalendarEntry = CalendarEntry::NONE;
    let status = InstrumentStatus::Halt;
    let last = CalendarEntry { weekdays: 127, second: 86_399, status };
    let interrupted = CalendarEntry { status: InstrumentStatus::VolatilityAuction, ..last };
    let cases = [
        (&[last, last][..], true),
        (&[CalendarEntry { weekdays: 128, ..last }], false),
        (&[CalendarEntry { weekdays: 0, ..last }], false),
        (&[CalendarEntry { second: 86_400, ..last }], false),
        (&[interrupted], false),
        (&[NONE, last], false),
    ];
    for (used, is_taken) in cases {
        let mut entries = [NONE; CALENDAR_ENTRIES_MAX];
        entries[..used.len()].copy_from_slice(used);
        let symbol = definition().symbol;
        let taken = Venue::new().accepts(|envelope| SetCalendar { envelope, symbol, entries });
        assert_eq!(taken, is_taken, "{used:?}");
    }
}
