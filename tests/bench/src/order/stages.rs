//! Divides a profile into the stages of an order.
//!
//! A function belongs to the first stage that names a part of its path. Any other function, such as `memcpy`, is
//! divided among its callers, in proportion to what their calls cost. Inlined code counts for the function that holds
//! it, so the borders between stages are approximate. The totals are exact.

use std::collections::BTreeMap;

use super::profile::ThreadProfile;

pub(super) struct Stage {
    pub(super) name: &'static str,
    paths: &'static [&'static str],
}

/// All work of the thread that runs this function counts as [`VIEWS`].
const VIEW_THREAD_FUNCTION: &str = "ViewCore::pump";
const VIEWS: &str = "view thread";
const OTHER: &str = "other";

pub(super) const STAGES: &[Stage] = &[
    Stage {
        name: "sockets and scheduling",
        paths: &[
            "tokio::runtime::scheduler",
            "gateway_core::wire::socket",
            "gateway_core::wire::listener",
            "gateway::tasks",
            "gateway_fix::connection",
        ],
    },
    Stage { name: "HTTP", paths: &["hyper::", "axum::"] },
    Stage {
        name: "read and check the request",
        paths: &[
            "socket_api::read",
            "socket_api::Session",
            "binance_api::rest",
            "binance_api::request",
            "usual_order",
            "websocket::codec",
            "gateway_fix::binance::session::",
            "gateway_fix::standard::trading",
            "session_request",
        ],
    },
    Stage {
        name: "sequencer and logs",
        paths: &["node::pipeline", "sequencer::", "replication::", "bus::slot"],
    },
    Stage { name: "matching engine", paths: &["engine::"] },
    Stage { name: "read the events", paths: &["bus::events"] },
    Stage {
        name: "update the order state",
        paths: &["order_core::EventPass", "OrderCore::apply_events"],
    },
    Stage {
        name: "response and user data",
        paths: &[
            "PendingRequest::respond",
            "binance_spot::users",
            "binance_spot::feeds",
            "binance_spot::reports",
            "gateway_fix::binance::sessions",
            "gateway_fix::binance::reports",
        ],
    },
    Stage { name: "latency statistics", paths: &["gateway_core::latency"] },
    Stage { name: VIEWS, paths: &[] },
    Stage { name: OTHER, paths: &[] },
];

/// A chain of callers without a stage is followed this far, which also ends a recursion.
const CALLERS_MAX: usize = 16;

/// Returns the instructions of each stage, or nothing if the program has no symbols.
pub(super) fn by_stage(threads: &[ThreadProfile<'_>]) -> BTreeMap<&'static str, u64> {
    let is_view_thread = |thread: &ThreadProfile<'_>| {
        thread.functions.iter().any(|(name, function)| {
            path_of(name).ends_with(VIEW_THREAD_FUNCTION) && function.own > 0
        })
    };
    let mut stages = BTreeMap::new();
    if !threads.iter().any(is_view_thread) {
        return stages;
    }
    for thread in threads {
        if is_view_thread(thread) {
            *stages.entry(VIEWS).or_default() += thread.total();
        } else {
            divide(thread, &mut stages);
        }
    }
    stages
}

fn divide(thread: &ThreadProfile<'_>, stages: &mut BTreeMap<&'static str, u64>) {
    let own = thread.functions.iter().map(|(name, function)| (*name, function.own));
    let mut unassigned = BTreeMap::from_iter(own);
    for _ in 0..CALLERS_MAX {
        for (name, count) in std::mem::take(&mut unassigned) {
            let callers = thread.functions.get(name).map(|function| &function.callers);
            let all_calls: u64 = callers.into_iter().flatten().map(|(_, cost)| cost).sum();
            match stage_of(name) {
                Some(stage) => *stages.entry(stage).or_default() += count,
                None if all_calls == 0 => *stages.entry(OTHER).or_default() += count,
                None => {
                    for (caller, cost) in callers.into_iter().flatten() {
                        let share = u128::from(count) * u128::from(*cost) / u128::from(all_calls);
                        *unassigned.entry(caller).or_default() += share as u64;
                    }
                }
            }
        }
    }
    *stages.entry(OTHER).or_default() += unassigned.values().sum::<u64>();
}

/// The name of a method has its type in angle brackets.
fn path_of(function: &str) -> String {
    function.replace(['<', '>'], "")
}

fn stage_of(function: &str) -> Option<&'static str> {
    let function = path_of(function);
    let is_named = |stage: &&Stage| stage.paths.iter().any(|path| function.contains(path));
    STAGES.iter().find(is_named).map(|stage| stage.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_function_is_divided_among_the_stages_that_call_it() {
        let orders = "fn=engine::apply\n0 100\ncfn=memcpy\ncalls=1 0\n0 30\n\
                      fn=bus::events::poll\n+1 7\ncfn=memcpy\ncalls=2 0\n* 10\n\
                      fn=memcpy\n0 40\nfn=start\n0 1\ntotals: 148\n";
        let views =
            "fn=<gateway_core::ViewCore>::pump\n0 5\nfn=bus::events::poll\n0 6\ntotals: 11\n";
        let threads = [orders, views].map(|text| ThreadProfile::parse(text).unwrap());
        let expected = [("matching engine", 130), (OTHER, 1), ("read the events", 17), (VIEWS, 11)];
        assert_eq!(by_stage(&threads), BTreeMap::from(expected));
        assert!(ThreadProfile::parse("fn=start\n0 1\ntotals: 2\n").is_err());
    }
}
