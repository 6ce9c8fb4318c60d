//! An admin request, and the helpers that all its handlers share.

use std::sync::Arc;
use std::time::Duration;

use gateway_core::error::ApiError;
use gateway_core::gateway::{Gateway, ViewGuard};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::lists::write_in_slices;
use gateway_core::state::long_queries::{LongWork, QueryGroup};
use gateway_core::state::{
    CommandSender, ExecutedCommand, Failure, OrderCore, OrderState, PendingRequest, Views,
};
use gateway_core::wire::http::decode;
use marketdata::Instrument;
use protocol::{AccountId, Amount, Command, CommandPart, Event, Price, RejectReason};
use serde::Deserialize;
use tokio::sync::oneshot;

use ::accounts::Account;

/// A task of several commands waits this long for another one to end.
const TASK_WAIT_MAX: Duration = Duration::from_secs(5);

pub(super) type AdminResult = Result<String, ApiError>;

pub(super) struct Admin<'a> {
    pub(super) gateway: &'a Arc<Gateway>,
    pub(super) body: &'a [u8],
    pub(super) query: &'a str,
}

impl Admin<'_> {
    pub(super) fn read<T: for<'de> Deserialize<'de>>(&self) -> Result<T, ApiError> {
        read_body(self.body)
    }

    /// Waits until this node has applied everything that any node had responded to before this call.
    pub(super) async fn wait_for_other_nodes(&self) -> Result<(), ApiError> {
        let Some(cluster) = &self.gateway.host.cluster else { return Ok(()) };
        if self.gateway.host.node.is_leaderless() {
            return Err(ApiError::cut_off());
        }
        let (sender, receiver) = oneshot::channel();
        let reader = move |core: Result<&mut OrderCore, Failure>| _ = sender.send(core.is_ok());
        {
            // The id is taken under the lock, because reads must be queued in the order of their ids.
            let mut core = self.gateway.orders(0);
            core.read_later(cluster.request_read_index(), Box::new(reader));
        }
        match receiver.await {
            Ok(true) => Ok(()),
            _ => Err(ApiError::cut_off()),
        }
    }

    /// Locks the views, with all published events.
    pub(super) fn core(&self) -> Result<ViewGuard<'_>, ApiError> {
        self.gateway.current_views().map_err(|_| ApiError::shutting_down())
    }

    /// Responds with a list of about this length. `copy` copies its items from the views at one moment, and the view thread
    /// does its other work while they are written.
    pub(super) async fn list_in_slices<T: Send + 'static>(
        &self,
        length: usize,
        copy: impl FnOnce(&Views) -> Vec<T>,
        write: fn(&mut Json, &Views, T),
    ) -> AdminResult {
        let queries = &self.gateway.shared.long_queries;
        let _unfinished = queries.begin()?;
        let sizes = self.gateway.options.sizes();
        let _permit = if length > sizes.short_list_max {
            Some(queries.permit(QueryGroup::Admin, LongWork::List).await?)
        } else {
            None
        };
        let items = copy(&self.core()?.views);
        let json = Json::resume("[".to_owned(), TimeUnit::Millisecond);
        let mut work = write_in_slices(json, items, "]".to_owned(), write);
        while !queries.is_timed_out() {
            if let Some(text) = work(&self.gateway.views().views, sizes.query_slice) {
                return Ok(text);
            }
            tokio::task::yield_now().await;
        }
        Err(ApiError::timeout())
    }

    /// Sends a command and waits until it was executed. Returns the number of orders that it closed.
    pub(super) async fn submit(&self, command: impl Into<Command>) -> Result<u64, ApiError> {
        let response = {
            let mut core = self.gateway.orders(0);
            core.catch_up().map_err(|_| ApiError::shutting_down())?;
            send(&mut core, command.into())?
        };
        response.await.map_err(|_| ApiError::shutting_down())?
    }

    pub(super) async fn execute(&self, command: impl Into<Command>) -> AdminResult {
        self.submit(command).await.map(|_| "{}".to_owned())
    }

    /// Executes a command. It also succeeds if the state is already as the command wants it.
    pub(super) async fn ensure(&self, command: impl Into<Command>) -> Result<(), ApiError> {
        match self.submit(command).await {
            Err(error) if error == ApiError::plain(RejectReason::NoChange) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Runs a task of several commands, one such task at a time. It does not end with its caller's connection.
    pub(super) async fn run_alone(
        &self,
        task: impl Future<Output = AdminResult> + Send + 'static,
    ) -> AdminResult {
        let gateway = Arc::clone(self.gateway);
        let task = tokio::spawn(async move {
            let guard = tokio::time::timeout(TASK_WAIT_MAX, gateway.admin_task.lock()).await;
            let _guard = guard.map_err(|_| {
                rejection(409, "another revert, reset, price move or fill is running: try again")
            })?;
            task.await
        });
        task.await.map_err(|_| ApiError::shutting_down())?
    }

    pub(super) fn query_param(&self, name: &str) -> Result<Option<String>, ApiError> {
        let mut pairs = self.query.split('&').filter_map(|pair| pair.split_once('='));
        let found = pairs.find(|(key, _)| *key == name);
        found.map(|(_, value)| decode(value).map(|it| it.into_owned())).transpose()
    }

    /// Rejects unknown parameters, so that a misspelled filter does not select everything.
    pub(super) fn allow_only(&self, names: &[&str]) -> Result<(), ApiError> {
        for part in self.query.split('&').filter(|part| !part.is_empty()) {
            let name = part.split('=').next().unwrap_or(part);
            if !names.contains(&name) {
                let text = format!(
                    "there is no parameter {name}; this route takes {}",
                    names.join(" and ")
                );
                return Err(rejection(400, text));
            }
            if !part.contains('=') {
                return Err(rejection(400, format!("the parameter {name} needs a value")));
            }
        }
        Ok(())
    }
}

pub(super) fn read_body<T: for<'de> Deserialize<'de>>(body: &[u8]) -> Result<T, ApiError> {
    // `serde_json` would also accept an array of the fields.
    if !body.trim_ascii_start().starts_with(b"{") {
        return Err(rejection(400, "body: not a JSON object"));
    }
    serde_json::from_slice(body).map_err(|error| rejection(400, format!("body: {error}")))
}

pub(super) fn rejection(status: u16, text: impl Into<std::borrow::Cow<'static, str>>) -> ApiError {
    ApiError::new(-1000, text).with_status(status)
}

pub(super) fn object(fields: impl FnOnce(&mut Json)) -> String {
    Json::of(TimeUnit::Millisecond, fields)
}

pub(super) fn list(items: impl FnOnce(&mut Json)) -> String {
    Json::list(TimeUnit::Millisecond, items)
}

/// Returns a JSON array with one object for each item.
pub(super) fn objects<T>(
    items: impl IntoIterator<Item = T>,
    fields: impl FnMut(&mut Json, T),
) -> String {
    Json::objects(TimeUnit::Millisecond, items, fields)
}

/// A request that waits for its command.
struct PendingAdminRequest(oneshot::Sender<Result<u64, ApiError>>);

impl PendingRequest for PendingAdminRequest {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, _: &OrderState) {
        let rejected = executed.events.iter().find_map(|event| match event {
            Event::CommandRefused(it) if it.part == CommandPart::Whole => Some(it.reason),
            _ => None,
        });
        let closed = executed.events.iter().filter(|it| matches!(it, Event::OrderClosed(_)));
        let response = rejected.map_or(Ok(closed.count() as u64), |it| Err(ApiError::plain(it)));
        // The client may have disconnected.
        let _ = self.0.send(response);
    }

    fn fail(self: Box<Self>, why: Failure) {
        let _ = self.0.send(Err(why.into()));
    }
}

/// Sends an operator's command. Its result is the number of orders that it closed.
pub(crate) fn send(
    core: &mut OrderCore,
    mut command: Command,
) -> Result<oneshot::Receiver<Result<u64, ApiError>>, ApiError> {
    let (sender, receiver) = oneshot::channel();
    command.envelope_mut().deadline = command.envelope().deadline.min(core.state.own_deadline());
    let operator = CommandSender::of(AccountId::VENUE);
    core.send(command, operator, Box::new(PendingAdminRequest(sender))).map_err(|(why, _)| why)?;
    Ok(receiver)
}

pub(super) fn find_instrument<'c>(
    views: &'c Views,
    symbol: &str,
) -> Result<&'c Instrument, ApiError> {
    views.market.any_by_symbol(symbol).ok_or_else(|| rejection(404, "no such symbol"))
}

/// Parses a price or a quantity, in units of 10^-8.
pub(super) fn decimal(name: &str, text: &str) -> Result<u64, ApiError> {
    let parsed = Price::parse(text).map(|price| price.0);
    parsed.map_err(|error| rejection(400, format!("{name}: {error}")))
}

pub(super) fn amount(name: &str, text: &str) -> Result<Amount, ApiError> {
    Amount::parse(text).map_err(|error| rejection(400, format!("{name}: {error}")))
}

pub(super) fn find<'c>(views: &'c Views, name: &str) -> Result<&'c Account, ApiError> {
    views.accounts.by_name(name).ok_or_else(|| rejection(404, "no such account"))
}
