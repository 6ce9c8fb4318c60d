//! A dry run of a plan on a scratch engine. Commands that the engine would reject are reported, with the line
//! of the file, before anything is proposed.

use engine::{Engine, RULES_VERSION};
use node::venue::{AccountState, VenueState, is_already_applied};
use protocol::command::{DefineAccount, DefineInstrument, GatewayJoined, Genesis};
use protocol::{
    Command, Envelope, Event, InstrumentDefinition, InstrumentStatus, Origin, RejectReason,
    Sequenced,
};

use super::plan::{Plan, PlanError};
use super::source::ConfigError;

/// A slot that no gateway takes.
const ORIGIN: Origin = Origin { node: 1, slot: u8::MAX, incarnation: 0, number: 0 };

impl Plan {
    /// Applies the plan to the engine, and fails with the commands that it rejects. The engine must not be used
    /// for anything else afterwards.
    pub fn dry_run(&self, engine: &mut Engine) -> Result<(), PlanError> {
        self.run(engine, Vec::new(), |reason| !is_already_applied(reason))
    }

    /// Fails if the engine would reject a definition, so that a start applies all of an edit or nothing.
    pub(super) fn checked(self, state: &VenueState) -> Result<Plan, PlanError> {
        if self.is_new {
            self.dry_run(&mut Engine::new())?;
        } else if self.commands().any(|command| !matches!(command, Command::SetRules(_))) {
            // Other reasons may be due to what the scratch engine lacks, such as contracts.
            self.run(&mut Engine::new(), definitions_of(state), |reason| {
                matches!(reason, RejectReason::InvalidDefinition | RejectReason::TooManyDefinitions)
            })?;
        }
        Ok(self)
    }

    /// Applies `before`, and then the plan.
    fn run(
        &self,
        engine: &mut Engine,
        before: Vec<Command>,
        is_error: impl Fn(RejectReason) -> bool,
    ) -> Result<(), PlanError> {
        let needs_genesis = engine.last_sequence().0 == 0;
        let mut events = Vec::new();
        let mut apply = |command: &Command| {
            events.clear();
            let (sequence, stamp) = (engine.last_sequence().next(), engine.now());
            engine.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut events);
            events.iter().find_map(Outcome::of)
        };
        if needs_genesis {
            apply(&Genesis { envelope: Envelope::INTERNAL, seed: 0, rules: RULES_VERSION }.into());
        }
        let envelope = Envelope { origin: ORIGIN, ..Envelope::INTERNAL };
        let joined = apply(&GatewayJoined { envelope, nonce: 0 }.into());
        let Some(Outcome::Admitted(incarnation)) = joined else { return Ok(()) };
        let mut number = 0;
        let mut send = |mut command: Command| {
            number += 1;
            command.envelope_mut().origin = Origin { incarnation, number, ..ORIGIN };
            apply(&command)
        };
        for command in before {
            send(command);
        }
        let mut rejected = Vec::new();
        for step in &self.steps {
            match send(step.command.clone()) {
                Some(Outcome::Rejected(reason)) if is_error(reason) => {
                    let what = format!("the engine rejects `{}`: {reason}", step.text);
                    rejected.push(ConfigError::new(&step.source, what, ""));
                }
                _ => {}
            }
        }
        if rejected.is_empty() { Ok(()) } else { Err(PlanError(rejected)) }
    }
}

/// The commands that define the spot instruments and the accounts of a venue.
fn definitions_of(state: &VenueState) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    let mut commands = Vec::new();
    for (symbol, current) in &state.instruments {
        if !state.contracts.contains_key(symbol) {
            let definition = InstrumentDefinition { status: InstrumentStatus::Trading, ..*current };
            commands.push(DefineInstrument { envelope, definition }.into());
        }
    }
    for (&name, &AccountState { trade_group, permissions, .. }) in &state.accounts {
        commands.push(DefineAccount { envelope, name, trade_group, permissions }.into());
    }
    commands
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
