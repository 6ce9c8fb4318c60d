//! Operator sessions of the WebSocket API. A token instead of a key opens a session of any account, and the
//! session is notified of every rejected request. *Ours* (docs/reference/extensions.md).

use std::net::IpAddr;
use std::sync::Arc;

use accounts::{Accounts, Key};
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::secret_filter::SECRETS;
use gateway_core::state::rejections::{Rejection, RequestSummary};
use gateway_core::state::{ExecutedCommand, OrderState};
use gateway_core::wire::outbox::Outbox;
use protocol::Stamp;
use protocol::command::key_permission;
use protocol::{AccountId, ApiKey, Bytes, Event, KeyKind};

use crate::endpoint::Caller;
use crate::params::Params;

/// Parameters that identify the order of a rejected request.
const REPORTED_PARAMS: [&str; 13] = [
    "symbol",
    "side",
    "type",
    "timeInForce",
    "quantity",
    "quoteOrderQty",
    "price",
    "stopPrice",
    "triggerPrice",
    "trailingDelta",
    "icebergQty",
    "newQty",
    "orderId",
];
/// More such parameters; a rejection reports each of them as `clientOrderId`.
const CLIENT_ORDER_ID_PARAMS: [&str; 4] =
    ["newClientOrderId", "origClientOrderId", "listClientOrderId", "clientAlgoId"];
/// The maximum number of characters of a value that is echoed.
const VALUE_LENGTH_MAX: usize = 64;

/// `console.logon`: opens a session of the account for a caller with the admin token or the web UI's token.
///
/// Errors: the caller's address is not allowed, the token is wrong, or there is no such account.
pub(crate) fn log_on(
    state: &mut OrderState,
    connection: u64,
    operator_address: Option<IpAddr>,
    outbox: &Arc<Outbox>,
    params: &Params<'_>,
) -> Result<Caller, ApiError> {
    let Some(from) = operator_address else {
        let text = "operators log on from this machine only, unless admin.remote is on";
        return Err(ApiError::new(-1000, text).with_status(403));
    };
    let token = params.required("token")?;
    if state.shared.host.tokens.access_level(&state.shared.options, from, token)?.is_none() {
        let text = "the token is wrong or of an earlier start: take the link that was printed last";
        return Err(ApiError::new(-1000, text).with_status(401));
    }
    let name = params.required("account")?;
    let account = state.accounts.by_name(name).map(|it| it.id);
    let account =
        account.ok_or_else(|| ApiError::new(-1000, "no such account").with_status(404))?;
    let added = state.now();
    let name = ApiKey::new(&format!("console {connection}")).map_err(|_| ApiError::key())?;
    let permissions = key_permission::TRADE | key_permission::USER_DATA | key_permission::UNLIMITED;
    let key = Key { account, kind: KeyKind::Hmac, permissions, material: Bytes::EMPTY, added };
    state.operator_keys.insert(connection, (name, key));
    let outbox = Arc::clone(outbox);
    state.shared.console.add(
        connection,
        Box::new(move |rejection, accounts| {
            let event = Json::of(TimeUnit::Millisecond, |json| {
                gateway_core::error::rejection(json, rejection, accounts)
            });
            outbox.push(&[b"{\"event\":", event.as_bytes(), b"}"]);
        }),
    );
    Ok(Caller { account, key: name, since: added })
}

/// Ends the operator session of a connection, if it has one.
pub(crate) fn log_off(state: &mut OrderState, connection: u64) {
    if state.operator_keys.remove(&connection).is_some() {
        state.shared.console.remove(connection);
    }
}

/// Records that a request was rejected before it became a command, and notifies the operators.
pub fn record_rejection(
    state: &OrderState,
    method: &'static str,
    params: &Params<'_>,
    account: AccountId,
    error: &ApiError,
) {
    let rejection = rejection(state.now(), account, method, params, error);
    state.shared.console.rejections.lock().record(rejection);
    state.shared.console.publish(&state.accounts);
}

/// Adds a request whose command was executed to the list of rejected requests.
pub fn record_failed_command(
    summary: &RequestSummary,
    account: AccountId,
    executed: &ExecutedCommand<'_>,
    error: &ApiError,
    state: &OrderState,
) {
    let instrument = state.market.any_instrument(summary.instrument());
    let symbol = instrument.map(|instrument| instrument.symbol());
    let status = instrument.map(|instrument| instrument.definition.status);
    let check = executed.events.iter().find_map(|event| match event {
        Event::CommandRefused(it) => Some(it.reason),
        _ => None,
    });
    state.shared.console.rejections.lock().record(Rejection {
        number: 0,
        stamp: executed.command.stamp,
        account,
        method: summary.method,
        is_futures: state.market.contract(summary.instrument()).is_some(),
        params: summary.parameters(symbol),
        code: error.code,
        text: error.message.to_string(),
        check,
        check_text: check.map(|reason| reason.text_during(status)),
    });
}

pub(crate) fn rejection(
    stamp: Stamp,
    account: AccountId,
    method: &'static str,
    params: &Params<'_>,
    error: &ApiError,
) -> Rejection {
    let cut = |value: &str| SECRETS.cut(value, VALUE_LENGTH_MAX);
    let names = REPORTED_PARAMS
        .map(|it| (it, it))
        .into_iter()
        .chain(CLIENT_ORDER_ID_PARAMS.map(|it| (it, "clientOrderId")));
    let reported = names.filter_map(|(sent, name)| Some((name, cut(params.get(sent)?))));
    Rejection {
        number: 0,
        stamp,
        account,
        method,
        is_futures: params.is_of_futures(),
        params: reported.collect(),
        code: error.code,
        text: error.message.to_string(),
        check: None,
        check_text: None,
    }
}

/// The name of a session's account.
pub fn name_of(accounts: &Accounts, account: AccountId) -> &str {
    accounts.account(account).map_or("", |it| it.name.as_str())
}
