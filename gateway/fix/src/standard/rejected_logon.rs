//! The response to a standard FIX Logon that begins no session.

use fix::{Reject, RejectReason, msg_type};
use fix_sessions::{CompIds, Outgoing, Transmit};
use gateway_core::wire::outbox::Close;
use protocol::Stamp;

use crate::metrics::Counts;
use crate::session::Client;

/// Tells the client why its Logon with this number is rejected, and closes the connection.
pub(super) fn reject_logon(
    client: &Client,
    counts: &Counts,
    comp_ids: CompIds,
    number: Option<u32>,
    text: &str,
    now: Stamp,
) {
    // Engines count a Logout as the next message of their session, whatever its number. A client that continues a
    // session would then skip a report.
    let response = match number {
        Some(number @ 2..) => {
            let reject =
                Reject { tag: None, reason: RejectReason::Other, text: text.to_owned().into() };
            Outgoing::reject(number, msg_type::LOGON, &reject)
        }
        _ => Outgoing::logout(text),
    };
    let response = Transmit::of(1, response);
    client.outbox.push_framed(true, None, |out| response.write(comp_ids.header(now), out));
    client.outbox.close(Close::LoggedOut);
    counts.sent.increment();
    counts.rejects.increment();
}
