//! The choice of a connection's dialect, by the TargetCompID of its first message.

use std::sync::Arc;

use fix::time::Precision;
use fix::{Header, Message, msg_type, tag};
use gateway_core::error::ApiError;
use gateway_core::state::GatewayCore;
use gateway_core::wire::outbox::Close;

use crate::binance::BinanceSession;
use crate::metrics::{Counts, Metrics};
use crate::session::{Client, Session};

/// Creates the session for a connection's first message; `None` if that was garbled. With `rejection`, the
/// connection cannot be served. Returns `None` if the connection has been rejected.
pub(crate) fn open(
    core: &mut GatewayCore,
    client: &Client,
    first: Option<&Message<'_>>,
    rejection: Option<ApiError>,
) -> Option<(Box<dyn Session>, Arc<Counts>)> {
    let Metrics { binance, standard } = core.apis.get::<Metrics>().clone();
    let comp_id = core.options.fix.comp_id.as_bytes();
    let Some(first) = first.filter(|it| it.get(tag::TARGET_COMP_ID) == Some(comp_id)) else {
        let session = BinanceSession::new(client.clone(), Arc::clone(&binance), rejection);
        return Some((Box::new(session), binance));
    };
    let error =
        rejection.unwrap_or_else(|| ApiError::new(-1020, "This operation is not supported."));
    log_out(core, client, first, &error);
    standard.rejects.increment();
    None
}

/// Rejects the Logon of a standard FIX client, outside of any session.
fn log_out(core: &GatewayCore, client: &Client, logon: &Message<'_>, error: &ApiError) {
    let header = Header {
        msg_type: msg_type::LOGOUT,
        sender_comp_id: &core.options.fix.comp_id,
        target_comp_id: logon.required(tag::SENDER_COMP_ID).unwrap_or("UNKNOWN"),
        msg_seq_num: 1,
        sending_time: core.link.now(),
        precision: Precision::Milliseconds,
        orig_sending_time: None,
    };
    let text = format!("{} {}", error.code, error.message);
    client
        .outbox
        .push_framed(true, None, |out| header.write(out, |it| _ = it.text(tag::TEXT, text)));
    client.outbox.close(Close::LoggedOut);
}
