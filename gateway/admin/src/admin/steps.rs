//! Runs the many commands of a revert or a reset, and collects those that were not done.

use gateway_core::error::ApiError;
use protocol::{Command, RejectReason};

use super::request::{Admin, rejection, send};

/// The maximum number of commands in flight.
const IN_FLIGHT_MAX: usize = 256;
/// The code of a command that was sent and got no response.
pub(super) const OUTCOME_UNKNOWN: i32 = -1007;

/// The steps that were not done.
#[derive(Default)]
pub(super) struct Outcome {
    /// Each such step, with the reason.
    pub(super) left: Vec<String>,
    /// The steps that the engine rejected, and a line if the revert was interrupted.
    pub(super) rejected: Vec<String>,
    is_interrupted: bool,
}

impl Outcome {
    /// Fails with this text and the first step that was not done, if there is one.
    pub(super) fn check(&self, text: &str) -> Result<(), ApiError> {
        let Some(first) = self.left.first() else { return Ok(()) };
        Err(rejection(if self.is_interrupted { 503 } else { 409 }, format!("{text} ({first})")))
    }

    pub(super) fn fail(&mut self, command: &Command, error: &ApiError) {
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
    pub(super) async fn run_steps(&self, steps: &[Command], outcome: &mut Outcome) {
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
        Command::SetKillSwitch(set) => format!("kill switch of {}", set.account),
        Command::BeginRound(_) => "the start of a new round".to_owned(),
        Command::SetCountdown(_) => "the countdown of an account".to_owned(),
        Command::SetContractPrices(_) => "the prices of a contract".to_owned(),
        _ => "command".to_owned(),
    }
}
