//! Applies each command to the engine and to the model, and compares their events.

use std::fmt;

use engine::Engine;
use protocol::*;

use crate::model::Model;

/// The engine and the model, side by side.
pub struct Pair {
    pub engine: Engine,
    model: Model,
    sequence: Sequence,
}

/// A command for which the engine and the model emitted different events.
#[derive(Debug)]
pub struct Difference {
    sequence: Sequence,
    command: Command,
    engine: Vec<Event>,
    model: Vec<Event>,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "engine and model differ at {}: {:?}", self.sequence, self.command)?;
        // Starts shortly before the first difference.
        let same = self.engine.iter().zip(&self.model).take_while(|(a, b)| is_same(a, b)).count();
        let end = self.engine.len().max(self.model.len());
        for at in same.saturating_sub(6)..end.min(same + 30) {
            match (self.engine.get(at), self.model.get(at)) {
                (Some(engine), Some(model)) if is_same(engine, model) => {
                    writeln!(f, "  both   {engine:?}")?;
                }
                (engine, model) => {
                    engine.map_or(Ok(()), |event| writeln!(f, "  engine {event:?}"))?;
                    model.map_or(Ok(()), |event| writeln!(f, "  model  {event:?}"))?;
                }
            }
        }
        Ok(())
    }
}

/// Compares two events, ignoring the state hash, which the model does not compute.
fn is_same(engine: &Event, model: &Event) -> bool {
    match (engine, model) {
        (Event::StateHashed(engine), Event::StateHashed(model)) => {
            engine.sequence == model.sequence
        }
        _ => engine == model,
    }
}

impl Default for Pair {
    fn default() -> Pair {
        Pair::new()
    }
}

impl Pair {
    pub fn new() -> Pair {
        Pair { engine: Engine::new(), model: Model::new(), sequence: Sequence(0) }
    }

    /// Asserts that both agree on the balances of the venue's own account.
    pub fn check_venue_balances(&self) {
        for (asset, free) in self.model.venue_balances() {
            assert_eq!(self.engine.balance(AccountId::VENUE, asset).0, free, "asset {asset}");
        }
    }

    /// Applies the next command to both and returns the engine's events.
    pub fn apply(
        &mut self,
        stamp: Stamp,
        command: &Command,
    ) -> Result<Vec<Event>, Box<Difference>> {
        self.sequence = self.sequence.next();
        let sequence = self.sequence;
        let mut events = Vec::new();
        self.engine.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut events);
        let expected = self.model.apply(sequence, stamp, command);
        let same = events.len() == expected.len()
            && events.iter().zip(&expected).all(|(engine, model)| is_same(engine, model));
        match same {
            true => Ok(events),
            false => Err(Box::new(Difference {
                sequence,
                command: command.clone(),
                engine: events,
                model: expected,
            })),
        }
    }
}
