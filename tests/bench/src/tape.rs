//! A recorded random market. A dry run generates each command from the events before it, and the commands can
//! then be replayed any number of times.

use engine::Engine;
use protocol::command::GatewayJoined;
use protocol::{Command, Envelope, Event, Sequence, Sequenced};
use random_log::slots;
use random_market::{Market, Shape, venue_commands};
use story::{SlotTracker, Step};

/// Log time between two commands.
const STEP_NS: u64 = 1_000;

/// Slot 0 sets up the venue. The other slots send the market's commands.
const SETUP_SLOT: u8 = 0;

/// One command, with the envelope that it had in the dry run.
pub struct TapeEntry {
    pub slot: u8,
    pub command: Command,
}

/// The commands of a market, in order.
pub struct Tape {
    pub venue: Vec<Command>,
    /// The commands that precede the market: they define the venue and join the gateways.
    pub setup: Vec<TapeEntry>,
    pub market: Vec<TapeEntry>,
}

/// The number of commands in each part of a tape.
#[derive(Debug, Clone, Copy)]
pub struct Length {
    /// Commands of all producers, round robin.
    pub pipelined: u64,
    /// Commands of the first producer only, which follow.
    pub serial: u64,
}

impl Tape {
    /// Generates a market with `producers` producers, each with a share of the accounts.
    pub fn generate(seed: u64, shape: &Shape, producers: u8, length: Length) -> Tape {
        let mut dry_run = DryRun { engine: Engine::new(), slots: slots(), sequence: Sequence(0) };
        let venue = venue_commands(shape);
        let mut setup = Vec::new();
        for (at, command) in venue.iter().enumerate() {
            let step = Step { slot: SETUP_SLOT, ..Step::new(command.clone()) };
            setup.push(dry_run.play(&step, |_| {}));
            if at == 0 {
                for slot in 0..=producers {
                    let joined = GatewayJoined { envelope: Envelope::INTERNAL, nonce: 1 };
                    setup.push(dry_run.play(&Step { slot, ..Step::new(joined) }, |_| {}));
                }
            }
        }
        let share = (shape.accounts / u32::from(producers)).max(1);
        let of_share = |share_number: u8| {
            let first = 1 + share * u32::from(share_number);
            Market::new(seed, *shape, first..first + share)
        };
        let mut markets: Vec<Market> = (0..producers).map(of_share).collect();
        let senders = (0..length.pipelined).map(|index| (index % u64::from(producers)) as usize);
        let senders = senders.chain((0..length.serial).map(|_| 0));
        let market = senders
            .map(|producer| {
                let slot = producer as u8 + 1;
                let command = markets[producer].next();
                let step = Step { advance_ns: STEP_NS, slot, ..Step::new(command) };
                dry_run.play(&step, |event| markets.iter_mut().for_each(|it| it.observe(event)))
            })
            .collect();
        Tape { venue, setup, market }
    }
}

struct DryRun {
    engine: Engine,
    slots: SlotTracker,
    sequence: Sequence,
}

impl DryRun {
    fn play(&mut self, step: &Step, mut on_event: impl FnMut(&Event)) -> TapeEntry {
        let (stamp, command) = self.slots.resolve(step);
        self.sequence = self.sequence.next();
        let mut events: Vec<Event> = Vec::new();
        let sequence = self.sequence;
        self.engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
        events.iter().for_each(&mut on_event);
        TapeEntry { slot: step.slot, command }
    }
}
