//! Sends the commands of a futures request, and responds when all of them are executed.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::latency::RequestTiming;
use gateway_core::state::limits::{LimitScope, RateLimitUsage, TooManyOrders};
use gateway_core::state::rejections::RequestSummary;
use gateway_core::state::{
    CommandSender, ExecutedCommand, Failure, OrderCore, OrderState, PendingRequest,
};
use parking_lot::Mutex;
use protocol::{AccountId, Command, RateLimitInterval};

use binance_api::console::{self, record_failed_command};
use binance_api::endpoint::{Call, CommandHandler, CommandRequest};
use binance_api::reply::{ApiResponse, Reply};

/// Builds the JSON result of a command from its events and the state, which has applied them.
pub(crate) type BuildResult =
    Box<dyn FnOnce(&ExecutedCommand<'_>, &OrderState, TimeUnit) -> Result<String, ApiError> + Send>;

/// A command of a futures request.
pub(crate) struct Action {
    pub command: Command,
    /// Whether it counts towards the account's order limits.
    pub counts_as_order: bool,
    pub build_result: BuildResult,
}

/// The commands of a futures request.
pub(crate) enum Actions {
    One(Box<Action>),
    /// The response is a list with the result or the error of each item. It must not be empty.
    Batch(Vec<Result<Action, ApiError>>),
}

/// The function that builds the commands of an endpoint.
pub(crate) struct ActionHandler(pub fn(&OrderState, &Call<'_>) -> Result<Actions, ApiError>);

impl CommandHandler for ActionHandler {
    fn send(&self, core: &mut OrderCore, request: CommandRequest<'_>) -> Result<(), ApiError> {
        let actions = (self.0)(&core.state, request.call)?;
        let account = request.call.account()?;
        let now = request.call.now;
        let (items, is_batch) = match actions {
            Actions::One(action) => (vec![Ok(*action)], false),
            Actions::Batch(items) => (items, true),
        };
        let orders = items.iter().flatten().filter(|action| action.counts_as_order).count() as u32;
        if orders > 0 && request.client.is_some() {
            let counted = core.state.shared.limits().count_futures_orders(account, orders, now);
            request.used.orders =
                core.state.shared.limits().order_counts(LimitScope::Futures, account, now);
            counted.map_err(too_many_futures_orders)?;
        }
        let results = vec![None; items.len()];
        let response =
            Response { reply: Some((request.reply)()), used: *request.used, results, is_batch };
        send_each(core, &request, account, items, &Arc::new(Mutex::new(response)));
        Ok(())
    }
}

fn send_each(
    core: &mut OrderCore,
    request: &CommandRequest<'_>,
    account: AccountId,
    items: Vec<Result<Action, ApiError>>,
    response: &Arc<Mutex<Response>>,
) {
    let sender =
        CommandSender { received_at: Some(request.received_at), ..CommandSender::of(account) };
    for (index, item) in items.into_iter().enumerate() {
        let slot = ResultSlot { response: Arc::clone(response), index };
        match item {
            Ok(Action { command, build_result, .. }) => {
                let summary = RequestSummary::of(request.name, &command);
                let unit = request.call.unit;
                let pending = PendingAction { slot, build_result, summary, account, unit };
                if let Err((why, pending)) = core.send(command, sender, Box::new(pending)) {
                    pending.slot.fill(Err(why.into()), None);
                }
            }
            Err(error) => {
                let params = request.call.params;
                console::record_rejection(&core.state, request.name, params, account, &error);
                slot.fill(Err(error), None);
            }
        }
    }
}

pub fn too_many_futures_orders(exceeded: TooManyOrders) -> ApiError {
    let TooManyOrders { limit, interval, interval_count, retry_after_seconds, .. } = exceeded;
    let window = match (interval, interval_count) {
        (RateLimitInterval::Second, 10) => "TEN_SECONDS",
        _ => interval.as_str(),
    };
    let text = format!("Too many new orders; current limit is {limit} orders per {window}.");
    ApiError { retry_after: Some(retry_after_seconds), ..ApiError::new(-1015, text) }
        .with_status(429)
}

/// A response that waits for the results of its commands.
struct Response {
    /// `None` once it is sent.
    reply: Option<Reply>,
    used: RateLimitUsage,
    results: Vec<Option<Result<String, ApiError>>>,
    is_batch: bool,
}

/// The position of one command's result in its response.
struct ResultSlot {
    response: Arc<Mutex<Response>>,
    index: usize,
}

impl ResultSlot {
    /// Stores the result, and sends the response if it was the last one.
    fn fill(self, result: Result<String, ApiError>, measured: Option<RequestTiming>) {
        let mut response = self.response.lock();
        response.results[self.index] = Some(result);
        if response.results.iter().any(Option::is_none) {
            return;
        }
        let mut results = std::mem::take(&mut response.results).into_iter().flatten();
        let result = if response.is_batch {
            Some(Ok(Json::list(TimeUnit::Millisecond, |json| {
                results.for_each(|result| json.raw(&result.unwrap_or_else(|error| error.body())));
            })))
        } else {
            results.next()
        };
        if let (Some(reply), Some(result)) = (response.reply.take(), result) {
            reply.send_measured(ApiResponse { result, used: response.used }, measured);
        }
    }
}

/// A command in flight.
struct PendingAction {
    slot: ResultSlot,
    build_result: BuildResult,
    summary: RequestSummary,
    account: AccountId,
    unit: TimeUnit,
}

impl PendingRequest for PendingAction {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let PendingAction { slot, build_result, summary, account, unit } = *self;
        let result = build_result(&executed, state, unit);
        if let Err(error) = &result {
            record_failed_command(&summary, account, &executed, error, state);
        }
        slot.fill(result, executed.measured);
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.slot.fill(Err(why.into()), None);
    }
}
