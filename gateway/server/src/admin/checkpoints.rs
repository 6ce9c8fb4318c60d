//! Remembers what everybody had and what was open, and goes back to it.

use gateway_core::desk::checkpoints::{CHECKPOINTS_MAX, Checkpoint};
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use protocol::command::MassCancel;
use protocol::{AccountId, Command, Envelope, InstrumentId, MassCancelCause};
use serde::Deserialize;

use super::request::{Admin, Answered, list, object, refusal, send};

/// Bytes of a name.
const NAME_MAX: usize = 64;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    name: String,
}

impl Admin<'_> {
    pub(super) fn checkpoints(&self) -> Answered {
        let desk = self.desk()?;
        Ok(list(|json| {
            for (name, checkpoint) in &desk.checkpoints {
                json.object(|json| write(json, name, checkpoint));
            }
        }))
    }

    /// Takes the place of an earlier one of this name.
    pub(super) fn add_checkpoint(&self) -> Answered {
        let Named { name } = self.read()?;
        if name.is_empty() || name.len() > NAME_MAX {
            return Err(refusal(400, format!("name: 1 to {NAME_MAX} bytes")));
        }
        let mut desk = self.desk()?;
        let checkpoint = Checkpoint::of(&desk.views);
        let checkpoints = &mut desk.checkpoints;
        if checkpoints.len() >= CHECKPOINTS_MAX && !checkpoints.contains_key(&name) {
            let text = format!("there are {CHECKPOINTS_MAX} checkpoints: delete one of them first");
            return Err(refusal(409, text));
        }
        let answer = object(|json| write(json, &name, &checkpoint));
        checkpoints.insert(name, checkpoint);
        Ok(answer)
    }

    pub(super) fn remove_checkpoint(&self, name: &str) -> Answered {
        let removed = self.gateway.desk().checkpoints.remove(name);
        removed.map(|_| "{}".to_owned()).ok_or_else(no_such)
    }

    pub(super) async fn revert(&self, name: &str) -> Answered {
        let checkpoint = self.desk()?.checkpoints.get(name).cloned().ok_or_else(no_such)?;
        let everything = MassCancel {
            envelope: Envelope::INTERNAL,
            account: AccountId::NONE,
            instrument: InstrumentId::NONE,
            cause: MassCancelCause::Administrator,
        };
        self.submit(everything).await?;
        let way = checkpoint.way_back(&self.desk()?.views);
        let transfers = way.iter().filter(|it| matches!(it, Command::Transfer(_))).count();
        let refused = self.submit_all(way).await?;
        Ok(object(|json| {
            json.text_field("name", name);
            json.number_field("transfers", transfers as u64);
            json.number_field("orders", checkpoint.open_count() as u64);
            json.array_field("refused", |json| refused.iter().for_each(|it| json.text(it)));
        }))
    }

    /// Sends commands one behind the other, whatever becomes of some; gives why those were refused.
    async fn submit_all(&self, commands: Vec<Command>) -> Result<Vec<String>, ApiError> {
        let mut refused = Vec::new();
        for some in commands.chunks(IN_FLIGHT_MAX) {
            let sent: Vec<_> = {
                let mut desk = self.desk()?;
                some.iter().map(|it| send(&mut desk, it.clone())).collect()
            };
            for (command, sent) in some.iter().zip(sent) {
                let answer = match sent {
                    Ok(answer) => answer.await.map_err(|_| ApiError::shutting_down())?,
                    Err(error) => Err(error),
                };
                if let Err(error) = answer {
                    refused.push(format!("{}: {}", what(command), error.message));
                }
            }
        }
        Ok(refused)
    }
}

/// Commands that wait for their answer at a time.
const IN_FLIGHT_MAX: usize = 256;

fn what(command: &Command) -> String {
    match command {
        Command::NewOrderWithTerms(it) => format!("order {}", it.request.client_order_id),
        Command::NewOrderList(it) => format!("order list {}", it.list_client_order_id),
        Command::Transfer(it) => format!("{} of {}", it.asset, it.account),
        Command::DefineAccount(it) => format!("permissions of {}", it.name),
        Command::SetInstrumentStatus(it) => format!("status of {}", it.symbol),
        Command::SetIdempotencyWindow(_) => "the window of client order ids".to_owned(),
        _ => "command".to_owned(),
    }
}

fn write(json: &mut Json, name: &str, checkpoint: &Checkpoint) {
    json.text_field("name", name);
    json.time_field("time", checkpoint.stamp);
    json.number_field("orders", checkpoint.open_count() as u64);
}

fn no_such() -> ApiError {
    refusal(404, "no such checkpoint: they are kept until the exchange stops")
}
