//! The revert to a checkpoint.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::state::checkpoints::Checkpoint;
use protocol::{AccountId, Command, InstrumentId, RejectReason};
use tracing::warn;

use super::checkpoints::no_such;
use super::orders::mass_cancel;
use super::request::{Admin, AdminResult, object, send};

/// The maximum number of commands in flight.
const IN_FLIGHT_MAX: usize = 256;
/// The code of a command that was sent and got no response.
const OUTCOME_UNKNOWN: i32 = -1007;

/// The steps that were not done.
#[derive(Default)]
struct Outcome {
    transfers: usize,
    /// Each such step, with the reason.
    left: Vec<String>,
    /// The steps that the engine rejected, and a line if the revert was interrupted.
    rejected: Vec<String>,
    is_interrupted: bool,
}

impl Outcome {
    fn fail(&mut self, command: &Command, error: &ApiError) {
        // A buy-in has repaid that debt meanwhile.
        let is_done = *error == ApiError::plain(RejectReason::NoChange);
        if is_done && matches!(command, Command::SetLoan(_)) {
            return;
        }
        let step = describe(command);
        // Otherwise the exchange could not execute it, and the later steps would fail or come too early.
        if error.status < 500 {
            self.left.push(format!("{step}: {}", error.message));
            return self.rejected.extend(self.left.last().cloned());
        }
        self.left.push(match error.code {
            OUTCOME_UNKNOWN => format!("{step}: no response; it is executed within 5 s or never"),
            _ => format!("{step}: not executed"),
        });
        if !std::mem::replace(&mut self.is_interrupted, true) {
            self.rejected
                .push(format!("the revert was interrupted, see `left`: {}", error.message));
        }
    }
}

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
        let Outcome { transfers, left, rejected, .. } = self.restore(&checkpoint).await?;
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

    /// Errors: nothing was changed.
    async fn restore(&self, checkpoint: &Checkpoint) -> Result<Outcome, ApiError> {
        let everything = Command::from(mass_cancel(AccountId::NONE, InstrumentId::NONE));
        let mut outcome = Outcome::default();
        match self.submit(everything.clone()).await {
            Err(error) if error.code == OUTCOME_UNKNOWN => outcome.fail(&everything, &error),
            canceled => drop(canceled?),
        }
        // This may change wallets, so the other steps are planned afterwards.
        let removals = Checkpoint::remove_positions(&self.core()?.views);
        self.run_steps(&removals, &mut outcome).await;
        let steps = checkpoint.revert_commands(&self.core()?.views);
        outcome.transfers = steps.iter().filter(|it| matches!(it, Command::Transfer(_))).count();
        self.run_steps(&steps, &mut outcome).await;
        Ok(outcome)
    }

    async fn run_steps(&self, steps: &[Command], outcome: &mut Outcome) {
        for steps in steps.chunks(IN_FLIGHT_MAX) {
            let mut sent = Vec::new();
            if !outcome.is_interrupted {
                let mut core = self.gateway.orders(0);
                for step in steps {
                    sent.push(send(&mut core, step.clone()));
                    if sent.last().is_some_and(Result::is_err) {
                        break;
                    }
                }
            }
            let mut sent = sent.into_iter();
            for step in steps {
                let response = match sent.next().unwrap_or_else(|| Err(ApiError::busy())) {
                    Ok(response) => response.await.unwrap_or_else(|_| Err(ApiError::timeout())),
                    Err(error) => Err(error),
                };
                if let Err(error) = response {
                    outcome.fail(step, &error);
                }
            }
        }
    }
}

fn describe(command: &Command) -> String {
    match command.plain().as_ref().unwrap_or(command) {
        Command::MassCancel(_) => "the cancel of all open orders".to_owned(),
        Command::NewOrderWithTerms(it) => format!("order {}", it.request.client_order_id),
        Command::NewOrderList(it) => format!("order list {}", it.list_client_order_id),
        Command::Transfer(it) => format!("{} of {}", it.asset, it.account),
        Command::DefineAccount(it) => format!("permissions of {}", it.name),
        Command::SetInstrumentStatus(it) => format!("status of {}", it.symbol),
        Command::SetIdempotencyWindow(_) => "the window of client order ids".to_owned(),
        Command::NewContractOrder(it) => format!("order {}", it.request.client_order_id),
        Command::NewAlgoOrder(it) => format!("algo order {}", it.request.client_algo_id),
        Command::RestorePosition(it) => {
            format!("a position of the account with uid {}", it.account.0)
        }
        Command::SetLeverage(_) | Command::SetMarginType(_) | Command::SetPositionMode(_) => {
            "a futures setting of an account".to_owned()
        }
        Command::SetLoan(loan) => format!("borrowed {} of {}", loan.asset, loan.account),
        Command::RecallShares(recall) => {
            format!("buy-in of {} for {}", recall.symbol, recall.account)
        }
        Command::CheckMargin(check) => format!("margin call of {}", check.account),
        Command::SetMarginRates(_) => "the margin rates".to_owned(),
        Command::SetLendingTerms(set) => format!("lending terms of {}", set.symbol),
        Command::SetCountdown(_) => "the countdown of an account".to_owned(),
        Command::SetContractPrices(_) => "the prices of a contract".to_owned(),
        _ => "command".to_owned(),
    }
}
