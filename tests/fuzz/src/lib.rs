//! Fuzz targets for every parser of untrusted or damaged input.
//!
//! Each target is a plain function of bytes that panics when something is wrong, so an external fuzzer can
//! call it too. [`campaign`] generates inputs from a seed by mutation, and keeps those with new outcomes
//! ([`feedback`]). No expected value comes from the code under test: each check is an independent
//! implementation, or compares two code paths that must agree.

pub mod campaign;
pub mod choices;
pub mod edit;
pub mod feedback;
pub mod mutate;
pub mod samples;
pub mod scratch;
mod target;
pub mod targets;

pub use target::Target;

/// Lists the targets and gives each a test: a campaign with a fixed seed and this number of executions.
macro_rules! targets {
    ($($test:ident: $module:ident::$target:ident, $executions:literal;)*) => {
        /// All targets, in the order in which they are listed.
        pub const TARGETS: &[Target] = &[$(targets::$module::$target),*];

        #[cfg(test)]
        mod seeded {
            $(#[test]
            fn $test() {
                let target = &crate::targets::$module::$target;
                crate::campaign::check(target, test_support::seed(), $executions);
            })*
        }
    };
}

targets! {
    decimal: decimal::TARGET, 20_000;
    record: record::TARGET, 20_000;
    frame: frame::TARGET, 2_000;
    ring: ring::TARGET, 2_000;
    config: config::TARGET, 2_000;
    exchange_info: exchange_info::TARGET, 2_000;
    apply: apply::TARGET, 2_000;
    capture: capture::TARGET, 2_000;
    capture_cme: capture_cme::TARGET, 2_000;
    rest_request: rest_request::TARGET, 10_000;
    socket_request: socket_request::TARGET, 10_000;
    stream_control: stream_control::TARGET, 10_000;
    websocket: websocket::TARGET, 5_000;
    sbe_message: sbe_message::MESSAGE, 5_000;
    sbe_fix_frame: sbe_message::FIX_FRAME, 5_000;
    fix_codec: fix_codec::TARGET, 10_000;
    fix_binance: fix_binance::TARGET, 2_000;
    fix_binance_sbe: fix_binance::SBE_TARGET, 2_000;
    public_key: public_key::TARGET, 5_000;
    pem: pem::TARGET, 2_000;
    feed_log: feed_log::TARGET, 20_000;
    market: market::TARGET, 1_000;
    accounts: accounts::TARGET, 300;
    history_files: history_files::TARGET, 1_000;
    itch_packets: itch_feed::PACKETS, 3_000;
    itch_snapshot: itch_feed::SNAPSHOT, 3_000;
    itch_saved: itch_feed::SAVED, 500;
    fix_standard: fix_standard::SESSION, 5_000;
    fix_standard_saved: fix_standard::SAVED, 1_000;
    fix_standard_faults: fix_standard::FAULTS, 50;
    peer_handshake: peer_handshake::TARGET, 1_000;
    peer_message: peer_message::TARGET, 300;
    feed_message: feed::MESSAGE, 2_000;
    feed_session: feed::SESSION, 2_000;
    feed_recording: feed::RECORDING, 2_000;
    recording: recording::TARGET, 3_000;
    recording_table: recording::TABLE, 2_000;
    recording_binary: recording::BINARY, 2_000;
}

/// The target of that name.
pub fn target(name: &str) -> Option<&'static Target> {
    TARGETS.iter().find(|target| target.name == name)
}
