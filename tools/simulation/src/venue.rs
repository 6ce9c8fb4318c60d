//! The commands that set up the venue of a simulation.

use anyhow::Result;
use engine::Engine;
use node::venue::VenueState;
use protocol::command::GatewayJoined;
use protocol::{Command, Envelope, Event, Origin, Sequenced};
use random_market::venue_commands;

use super::options::Simulation;

/// The venue's commands that the log still lacks: the simulated venue, if its last command was never
/// executed, followed by the configuration's changes to it.
pub(super) fn missing(simulation: &Simulation, engine: &Engine) -> Result<Vec<Command>> {
    let state = VenueState::of(engine);
    let mut venue = venue_commands(&simulation.shape);
    let is_complete = venue.last().is_some_and(|last| match last {
        Command::Transfer(last) => state.transfers.contains_key(&last.transfer),
        _ => false,
    });
    if is_complete {
        venue.clear();
    }
    venue.retain(|command| !engine.has_genesis() || !matches!(command, Command::Genesis(_)));
    if let Some(plan) = &simulation.plan {
        let planned = plan(&state_after(engine, &venue)?)?;
        venue.extend(planned);
    }
    Ok(venue)
}

/// The venue's state after the commands, computed on a copy of the engine.
fn state_after(engine: &Engine, commands: &[Command]) -> Result<VenueState> {
    let mut state = Vec::new();
    engine.save(&mut state);
    let mut copy = Engine::load(&state)?;
    let origin = Origin { node: 1, slot: u8::MAX, incarnation: 0, number: 0 };
    let joins = Envelope { origin, ..Envelope::INTERNAL };
    let (genesis, others): (Vec<_>, Vec<_>) =
        commands.iter().cloned().partition(|it| matches!(it, Command::Genesis(_)));
    let join = Command::from(GatewayJoined { envelope: joins, nonce: 0 });
    let mut events = Vec::new();
    let mut apply = |command: &Command| {
        let (sequence, stamp) = (copy.last_sequence().next(), copy.now());
        copy.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut events);
        events.drain(..).find_map(|event| match event {
            Event::GatewayAdmitted(admitted) => Some(admitted.incarnation),
            _ => None,
        })
    };
    for command in &genesis {
        apply(command);
    }
    let incarnation = apply(&join).unwrap_or_default();
    for (mut command, number) in others.into_iter().zip(1..) {
        command.envelope_mut().origin = Origin { incarnation, number, ..origin };
        apply(&command);
    }
    Ok(VenueState::of(&copy))
}
