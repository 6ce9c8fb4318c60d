//! Log lines about failed Logons and ended sessions. A client's text is quoted, and has its secrets hidden.

use std::time::{Duration, Instant};

use gateway_core::secret_filter::SECRETS;
use gateway_core::wire::outbox::Close;
use parking_lot::Mutex;
use tracing::{info, warn};

use crate::session::Client;

/// The most lines in a second. Anyone who reaches a port can cause one.
const LINES_MAX: u32 = 100;

/// The start of the current second, and the lines that were due in it.
static WINDOW: Mutex<Option<(Instant, u32)>> = Mutex::new(None);

pub(crate) fn logon_failed(client: &Client, comp_id: &str, reason: &str) {
    if is_within_limit() {
        let (port, address) = (client.role.as_str(), client.peer.address);
        let [comp_id, reason] = [comp_id, reason].map(|text| SECRETS.hide(text));
        warn!("FIX {port}: the Logon of {comp_id:?} from {address} has failed: {reason:?}");
    }
}

pub(crate) fn ended(client: &Client, comp_id: &str, reason: &str) {
    if is_within_limit() {
        let (port, address) = (client.role.as_str(), client.peer.address);
        let [comp_id, reason] = [comp_id, reason].map(|text| SECRETS.hide(text));
        info!("FIX {port}: {comp_id:?} from {address} is disconnected: {reason:?}");
    }
}

/// The reason for an end that the session has not decided.
pub(crate) fn reason_of(close: Option<Close>) -> &'static str {
    close.map_or("the connection was closed or lost", |it| it.frame().1)
}

fn is_within_limit() -> bool {
    let (mut window, now) = (WINDOW.lock(), Instant::now());
    window.take_if(|it| now - it.0 >= Duration::from_secs(1));
    let (_, lines) = window.get_or_insert((now, 0));
    *lines += 1;
    if *lines == LINES_MAX + 1 {
        warn!(
            "FIX: more than {LINES_MAX} connections have ended in a second, and the others are not logged"
        );
    }
    *lines <= LINES_MAX
}
