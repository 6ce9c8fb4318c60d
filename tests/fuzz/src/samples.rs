//! Valid commands and events of every kind, from a random log.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use engine::Engine;
use protocol::epoch::{Fence, Fenced, Promote, Promoted, PromotionCause};
use protocol::mirror::*;
use protocol::synthetic::*;
use protocol::*;
use random_log::{RandomLog, Shape, slots};

/// A random log produces every kind within this many steps.
const STEPS: u64 = 24_000;

/// One record of each kind that a long enough log contains.
pub struct Samples {
    pub commands: Vec<Command>,
    pub events: Vec<Event>,
}

/// Returns the samples, which are the same in every process.
pub fn samples() -> &'static Samples {
    static SAMPLES: OnceLock<Samples> = OnceLock::new();
    SAMPLES.get_or_init(collect)
}

fn collect() -> Samples {
    let shape = Shape { accounts: 16, open_orders: 200, ..Shape::default() };
    let (mut commands, mut events) = (BTreeMap::new(), BTreeMap::new());
    for (mut log, steps) in [
        (RandomLog::extended(5, shape), STEPS),
        (RandomLog::futures(5, shape), STEPS / 4),
        (RandomLog::stocks(5, shape), STEPS / 4),
        // A few accounts trade enough to get margin calls.
        (RandomLog::short_sales(5, Shape { accounts: 4, open_orders: 60, ..shape }), STEPS / 2),
    ] {
        let (mut slots, mut engine) = (slots(), Engine::new());
        for sequence in 1..=steps {
            let (stamp, command) = slots.resolve(&log.next());
            let mut happened: Vec<Event> = Vec::new();
            let sequence = Sequence(sequence);
            engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut happened);
            happened.iter().for_each(|event| log.observe(event));
            commands.entry(command.kind()).or_insert(command);
            for event in happened {
                events.entry(event.kind()).or_insert(event);
            }
        }
    }
    let mirrors = of_mirrors();
    let epochs = of_epochs();
    Samples {
        commands: commands.into_values().chain(mirrors.commands).chain(epochs.commands).collect(),
        events: events.into_values().chain(mirrors.events).chain(epochs.events).collect(),
    }
}

/// A random log has neither a fence nor a promotion.
fn of_epochs() -> Samples {
    let envelope = Envelope::INTERNAL;
    let sequence = Sequence(7);
    let complete_until = Stamp(1);
    let cause = PromotionCause::Forced;
    Samples {
        commands: vec![
            Fence { envelope, epoch: 0, successor: 5 }.into(),
            Promote { envelope, epoch: 5, cause, complete_until }.into(),
            protocol::command::SkipAllIds { envelope, complete_until }.into(),
        ],
        events: vec![
            Fenced { sequence, successor: 5 }.into(),
            Promoted { sequence, epoch: 5, complete_until, id_gap: 0 }.into(),
        ],
    }
}

/// Samples of the mirror's records, which a random log lacks.
fn of_mirrors() -> Samples {
    let (envelope, policy) = (Envelope::INTERNAL, MirrorPolicy::CONSERVATIVE);
    let (instrument, account) = (InstrumentId(1), AccountId(1));
    let (symbol, reason) =
        (Text::new("XY").unwrap_or_default(), Text::new("gap").unwrap_or_default());
    let (side, price, order, quantity) = (Side::Sell, Price(SCALE), 7, Quantity(SCALE));
    let changes = [SourceChange { is_trade: true, side, price, order, quantity }];
    let movement = ClockMove { action: ClockAction::Run, speed: SCALE, until: Stamp::NEVER };
    let mut commands = vec![
        SetMirror { envelope, symbol, account: symbol, policy }.into(),
        WithdrawMirror { envelope, symbol, reason, keeps_orders: false }.into(),
        MoveClock { envelope, movement }.into(),
    ];
    commands
        .extend(UpdateMirror::parts(instrument, UpdateScope::Whole, &changes).map(Command::from));
    let (shape, stamp) = (BookShape::default(), Stamp(1));
    let point =
        SourcePoint { stamp, price, quantity, taker: side, is_trade: true, is_continuous: true };
    commands.extend(PlayTrades::parts(instrument, shape, &[point]).map(Command::from));
    commands.push(SkipTradeIds { envelope, instrument, count: 9 }.into());
    let position = protocol::mirror::SourcePosition::default();
    commands.push(protocol::mirror::SetSourcePosition { envelope, instrument, position }.into());
    let trades = [SourceTrade { stamp, price, quantity, taker_side: side }; TRADES_PER_EVENT];
    let (first_trade, first_aggregate) = (TradeId(1), AggregateTradeId(1));
    let (taken, taken_before) = (quantity, Quantity::ZERO);
    let events = vec![
        MirrorSet { instrument, account, policy }.into(),
        MirrorWithdrawn { instrument, reason }.into(),
        ImpactChanged { instrument, side, price, order, taken, taken_before }.into(),
        OrderRequeued { order: OrderId(1), account, instrument }.into(),
        ClockMoved { movement }.into(),
        protocol::mirror::SourcePositionSet { instrument, position }.into(),
        SourceTraded { instrument, first_trade, first_aggregate, trades }.into(),
        SyntheticBookSet {
            instrument,
            update: UpdateId(1),
            book: shape.around((price, side), 1, 1),
        }
        .into(),
    ];
    Samples { commands, events }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_is_a_sample_of_every_kind() {
        let Samples { commands, events } = samples();
        let named = |name: fn(u16) -> Option<&'static str>| {
            (0..=u16::MAX).filter(|&kind| name(kind).is_some()).count()
        };
        assert_eq!(commands.len(), named(Command::kind_name));
        let is_missing = |kind: &u16| events.iter().all(|event| event.kind() != *kind);
        let missing =
            Vec::from_iter((0..=u16::MAX).filter(is_missing).filter_map(Event::kind_name));
        assert_eq!(events.len(), named(Event::kind_name), "{missing:?}");
    }
}
