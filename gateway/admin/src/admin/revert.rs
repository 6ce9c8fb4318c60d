//! The revert to a checkpoint.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::state::checkpoints::Checkpoint;
use protocol::{Command, InstrumentId};
use tracing::warn;

use super::checkpoints::no_such;
use super::orders::mass_cancel;
use super::request::{Admin, AdminResult, object};
use super::steps::{OUTCOME_UNKNOWN, Outcome};

impl Admin<'_> {
    pub(super) async fn revert(&self, name: &str) -> AdminResult {
        let (gateway, name) = (Arc::clone(self.gateway), name.to_owned());
        self.run_alone(async move {
            Admin { gateway: &gateway, body: &[], query: "" }.run_revert(&name).await
        })
        .await
    }

    async fn run_revert(&self, name: &str) -> AdminResult {
        let checkpoint = self.core()?.checkpoints.get(name).cloned().ok_or_else(no_such)?;
        let (Outcome { left, rejected, .. }, transfers) = self.restore(&checkpoint).await?;
        if let Some(first) = left.first() {
            warn!(
                "the revert to checkpoint {name:?} has left {} steps, the first is {first:?}: \
                 GET /admin/v1/checkpoints lists them",
                left.len()
            );
        }
        let outcome = object(|json| {
            json.text_field("name", name);
            json.number_field("transfers", transfers as u64);
            json.number_field("orders", checkpoint.open_count() as u64);
            json.texts_field("refused", &rejected);
            json.flag_field("complete", left.is_empty());
            json.texts_field("left", &left);
        });
        if let Some(kept) = self.gateway.views().checkpoints.get_mut(name) {
            kept.last_revert = Some(outcome.clone());
        }
        Ok(outcome)
    }

    /// Also returns the number of transfers. Errors: nothing was changed.
    async fn restore(&self, checkpoint: &Checkpoint) -> Result<(Outcome, usize), ApiError> {
        let owners = Checkpoint::owners_to_cancel(&self.core()?.views).into_iter();
        let cancels = Vec::from_iter(
            owners.map(|owner| Command::from(mass_cancel(owner, InstrumentId::NONE))),
        );
        let mut outcome = Outcome::default();
        if let [first, others @ ..] = &cancels[..] {
            match self.submit(first.clone()).await {
                Err(error) if error.code == OUTCOME_UNKNOWN => outcome.fail(first, &error),
                canceled => drop(canceled?),
            }
            self.run_steps(others, &mut outcome).await;
        }
        // This may change wallets, so the other steps are planned afterwards.
        let removals = Checkpoint::remove_positions(&self.core()?.views);
        self.run_steps(&removals, &mut outcome).await;
        let steps = checkpoint.revert_commands(&self.core()?.views);
        let transfers = steps.iter().filter(|it| matches!(it, Command::Transfer(_))).count();
        self.run_steps(&steps, &mut outcome).await;
        Ok((outcome, transfers))
    }
}
