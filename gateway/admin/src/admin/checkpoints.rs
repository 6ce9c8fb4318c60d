//! The routes that take, list and delete checkpoints.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::checkpoints::{CHECKPOINTS_MAX, Checkpoint};
use serde::Deserialize;

use super::request::{Admin, AdminResult, object, objects, rejection};

/// The maximum length of a name, in bytes.
const NAME_MAX: usize = 64;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    name: String,
}

impl Admin<'_> {
    pub(super) fn checkpoints(&self) -> AdminResult {
        let core = self.core()?;
        Ok(objects(&core.checkpoints, |json, (name, checkpoint)| write(json, name, checkpoint)))
    }

    /// Takes a checkpoint, replacing an earlier one with the same name.
    pub(super) fn add_checkpoint(&self) -> AdminResult {
        let Named { name } = self.read()?;
        if name.is_empty() || name.len() > NAME_MAX {
            return Err(rejection(400, format!("name: 1 to {NAME_MAX} bytes")));
        }
        let mut core = self.core()?;
        let checkpoint = Checkpoint::of(&core.views);
        let checkpoints = &mut core.checkpoints;
        if checkpoints.len() >= CHECKPOINTS_MAX && !checkpoints.contains_key(&name) {
            let text = format!("there are {CHECKPOINTS_MAX} checkpoints: delete one of them first");
            return Err(rejection(409, text));
        }
        let response = object(|json| write(json, &name, &checkpoint));
        checkpoints.insert(name, checkpoint);
        Ok(response)
    }

    pub(super) fn remove_checkpoint(&self, name: &str) -> AdminResult {
        let removed = self.gateway.views().checkpoints.remove(name);
        removed.map(|_| "{}".to_owned()).ok_or_else(no_such)
    }
}

fn write(json: &mut Json, name: &str, checkpoint: &Checkpoint) {
    json.text_field("name", name);
    json.time_field("time", checkpoint.stamp);
    json.number_field("orders", checkpoint.open_count() as u64);
    json.optional_field("lastRevert", checkpoint.last_revert.as_deref(), Json::raw_field);
}

pub(super) fn no_such() -> ApiError {
    rejection(404, "no such checkpoint: they are kept until the exchange stops")
}
