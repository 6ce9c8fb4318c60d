//! A dry run of a plan on a scratch engine. Commands that the engine would reject are reported, with the line
//! of the file, before anything is proposed.

use engine::Engine;
use node::venue::is_already_applied;
use protocol::command::GatewayJoined;
use protocol::{Command, Envelope, Event, Origin, RejectReason, Sequenced};

use super::plan::{Plan, PlanError};
use super::source::ConfigError;

/// A slot that no gateway takes.
const ORIGIN: Origin = Origin { node: 1, slot: u8::MAX, incarnation: 0, number: 0 };

impl Plan {
    /// Applies the plan to the engine, and fails with the commands that it rejects. The engine must not be used
    /// for anything else afterwards.
    pub fn dry_run(&self, engine: &mut Engine) -> Result<(), PlanError> {
        let mut events = Vec::new();
        let mut apply = |command: &Command| {
            events.clear();
            let (sequence, stamp) = (engine.last_sequence().next(), engine.now());
            engine.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut events);
            events.iter().find_map(Outcome::of)
        };
        if let Some(genesis) = self.genesis(0) {
            apply(&genesis);
        }
        let envelope = Envelope { origin: ORIGIN, ..Envelope::INTERNAL };
        let joined = apply(&GatewayJoined { envelope, nonce: 0 }.into());
        let Some(Outcome::Admitted(incarnation)) = joined else { return Ok(()) };
        let mut rejected = Vec::new();
        for (step, number) in self.steps.iter().zip(1..) {
            let mut command = step.command.clone();
            command.envelope_mut().origin = Origin { incarnation, number, ..ORIGIN };
            match apply(&command) {
                Some(Outcome::Rejected(reason)) if !is_already_applied(reason) => {
                    let what = format!("the engine rejects `{}`: {reason}", step.text);
                    rejected.push(ConfigError::new(&step.source, what, ""));
                }
                _ => {}
            }
        }
        if rejected.is_empty() { Ok(()) } else { Err(PlanError(rejected)) }
    }
}

/// The part of a command's result that matters here.
enum Outcome {
    Admitted(u32),
    Rejected(RejectReason),
}

impl Outcome {
    fn of(event: &Event) -> Option<Outcome> {
        match event {
            Event::GatewayAdmitted(it) => Some(Outcome::Admitted(it.incarnation)),
            Event::CommandRefused(it) => Some(Outcome::Rejected(it.reason)),
            _ => None,
        }
    }
}
