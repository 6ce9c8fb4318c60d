//! The check of a Logon's MsgSeqNum before it goes into the log, where it would take its session over.

use fix_sessions::{Logon, too_low};
use gateway_core::options::Time;
use gateway_core::state::OrderCore;
use protocol::AccountId;
use protocol::fix_session::CompId;

use super::connections::Connections;

/// Returns whether the Logon begins a new day: an engine then starts at 1 without ResetSeqNumFlag. Its first Logon
/// may never arrive: QuickFIX numbers one while it closes the old connection.
///
/// Errors: the session has a live connection, and has already received this number.
pub(super) fn check(
    core: &OrderCore,
    connections: &Connections,
    (account, name): (AccountId, CompId),
    logon: &Logon<'_>,
) -> Result<bool, String> {
    let (stored, shared, own) =
        (connections.store.session(account, &name), &core.state.shared, core.link.origin());
    let here =
        connections.trading.of(account).iter().filter_map(|it| it.lock().connection.expects(&name));
    let is_down = |node: u8| {
        shared.host.cluster_state().is_some_and(|it| {
            !it.members.iter().any(|it| it.node == u32::from(node) && it.is_linked)
        })
    };
    let elsewhere = stored.filter(|it| {
        it.owner.is_some_and(|it| {
            (it.connection.node, it.connection.slot) != (own.node, own.slot)
                && !is_down(it.connection.node)
        })
    });
    match here.chain(elsewhere.map(|it| it.next_inbound)).max() {
        Some(expected) if logon.number < expected && !logon.resets => {
            Err(too_low(expected, logon.number))
        }
        Some(_) => Ok(false),
        None => {
            Ok(stored.filter(|it| logon.number < it.next_inbound).is_some_and(|it| {
                match shared.options.time {
                    Time::Machine => {
                        it.is_of_earlier_day(shared.options.fix.reset_time_s, shared.system_time())
                    }
                    // The days of a recording are not those of the client.
                    Time::Recorded { .. } => logon.number <= 2,
                }
            }))
        }
    }
}
