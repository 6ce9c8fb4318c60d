//! The fields of a Logon, and the checks of its time, key and signature.

use std::time::Duration;

use accounts::Key;
use binance_api::endpoint::Caller;
use binance_api::window::{Clocks, Window};
use fix::{Field, Message, RejectReason, msg_type, tag};
use gateway_core::error::ApiError;
use gateway_core::state::OrderCore;
use protocol::command::key_permission;
use protocol::{ApiKey, KeyKind};

use super::layout::Layout;
use super::reject::Reject;
use crate::Role;

const LAYOUT: Layout = Layout {
    required: &[
        tag::ENCRYPT_METHOD,
        tag::HEART_BT_INT,
        tag::RAW_DATA_LENGTH,
        tag::RAW_DATA,
        tag::RESET_SEQ_NUM_FLAG,
        tag::USERNAME,
        tag::MESSAGE_HANDLING,
    ],
    optional: &[
        tag::RESPONSE_MODE,
        tag::EXECUTION_REPORT_TYPE,
        tag::DROP_COPY_FLAG,
        tag::SBE_SCHEMA_ID,
        tag::SBE_SCHEMA_VERSION,
        tag::CANCEL_ON_DISCONNECT,
    ],
};

/// A Logon with a valid signature.
#[derive(Debug, Clone, Copy)]
pub(super) struct Logon {
    pub(super) caller: Caller,
    /// Whether rate limits apply to its key.
    pub(super) is_limited: bool,
    pub(super) heartbeat_interval: Duration,
    /// ResponseMode is ONLY_ACKS.
    pub(super) wants_only_acks: bool,
    pub(super) cancels_on_disconnect: bool,
}

impl Logon {
    /// Checks a Logon whose header is valid. The signature comes last, because it takes the most time.
    pub(super) fn check(
        core: &OrderCore,
        role: Role,
        message: &Message<'_>,
        body: &[Field<'_>],
        is_sbe: bool,
    ) -> Result<Logon, Reject> {
        LAYOUT.check(body)?;
        check_options(role, message)?;
        let seconds = message.number(tag::HEART_BT_INT)?.filter(|it| (5..=60).contains(it));
        let seconds = seconds.ok_or_else(|| Reject::value(tag::HEART_BT_INT, "from 5 to 60"))?;
        let cancels_on_disconnect = message.flag(tag::CANCEL_ON_DISCONNECT)? == Some(true);
        if cancels_on_disconnect && role != Role::OrderEntry {
            return Err(Reject::value(tag::CANCEL_ON_DISCONNECT, "N on this port"));
        }
        window(message)?.deadline(core, core.state.now(), || Clocks::ExchangeOrMachine)?;
        let (caller, key) = authenticate(core, role, message, is_sbe)?;
        Ok(Logon {
            caller,
            is_limited: core.state.shared.options.rate_limits
                && !key.may(key_permission::UNLIMITED),
            heartbeat_interval: Duration::from_secs(seconds),
            wants_only_acks: message.number(tag::RESPONSE_MODE)? == Some(2),
            cancels_on_disconnect,
        })
    }
}

fn check_options(role: Role, message: &Message<'_>) -> Result<(), Reject> {
    if message.number(tag::ENCRYPT_METHOD)? != Some(0) {
        return Err(Reject::value(tag::ENCRYPT_METHOD, "0"));
    }
    // Messages are always handled in order, which both values of MessageHandling allow.
    for tag in [tag::MESSAGE_HANDLING, tag::RESPONSE_MODE, tag::EXECUTION_REPORT_TYPE] {
        if !matches!(message.number(tag)?, None | Some(1 | 2)) {
            return Err(Reject::value(tag, "1 or 2"));
        }
    }
    if message.flag(tag::RESET_SEQ_NUM_FLAG)? != Some(true) {
        let text = "Continuation of sequence numbers to new session is currently unsupported. \
                    Sequence numbers must be reset for each new session.";
        return Err(Reject::new(-1175, text).at_value(tag::RESET_SEQ_NUM_FLAG));
    }
    match (message.flag(tag::DROP_COPY_FLAG)? == Some(true), role == Role::DropCopy) {
        (true, false) => {
            let text = "DropCopy sessions are not supported on this server. \
                        Please reconnect to a drop copy server.";
            Err(Reject::new(-1184, text).at_value(tag::DROP_COPY_FLAG))
        }
        (false, true) => {
            let text = "Only DropCopy sessions are supported on this server. \
                        Either reconnect to order entry server or send DropCopyFlag (9406) field.";
            Err(Reject::new(-1185, text).at(tag::DROP_COPY_FLAG, RejectReason::RequiredTagMissing))
        }
        _ => Ok(()),
    }
}

/// Returns the time window of a message: SendingTime, and RecvWindow or its default.
pub(super) fn window(message: &Message<'_>) -> Result<Window, Reject> {
    let sent =
        message.time(tag::SENDING_TIME)?.ok_or_else(|| Reject::missing(tag::SENDING_TIME))?;
    let window = Window::new(sent, message.text(tag::RECV_WINDOW)?);
    window.map_err(|error| Reject::from(error).at_value(tag::RECV_WINDOW))
}

fn authenticate<'c>(
    core: &'c OrderCore,
    role: Role,
    message: &Message<'_>,
    is_sbe: bool,
) -> Result<(Caller, &'c Key), Reject> {
    let invalid_key = |error: ApiError| Reject::from(error).at_value(tag::USERNAME);
    let name = ApiKey::new(message.required(tag::USERNAME)?);
    let name = name.map_err(|_| invalid_key(ApiError::new(-2014, "API-key format invalid.")))?;
    let key = core.state.accounts.keys.get(&name).ok_or_else(|| invalid_key(ApiError::key()))?;
    if key.kind != KeyKind::Ed25519 {
        let text = format!("{} Binance FIX needs an Ed25519 key.", ApiError::key().message);
        return Err(invalid_key(ApiError::new(-2015, text)));
    }
    let mut payload = msg_type::LOGON.to_owned();
    for tag in [tag::SENDER_COMP_ID, tag::TARGET_COMP_ID, tag::MSG_SEQ_NUM, tag::SENDING_TIME] {
        payload.push(fix::SOH.into());
        payload.push_str(message.required(tag)?);
    }
    let signature = message.required(tag::RAW_DATA)?;
    let signs =
        |payload| core.state.verifiers.get(&name).is_some_and(|it| it.verify(payload, signature));
    // SBE has the time as a number, which a client may sign with six decimals or with three.
    if !(signs(&payload) || is_sbe && signs(&payload[..payload.len() - 3])) {
        return Err(ApiError::new(-1022, "Signature for this request is not valid.").into());
    }
    if !role.admits(key) {
        return Err(invalid_key(ApiError::key()));
    }
    Ok((Caller { account: key.account, key: name, since: key.added }, key))
}
