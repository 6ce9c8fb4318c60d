//! Tests of `outcry backtest` with an isolated bot.

use harness::backtest::{
    Backtest, MINUTE, Network, START, check_partial_runs, check_same_result_after_any_start,
};

#[test]
fn with_libfaketime_the_bot_has_the_recorded_time_and_a_stall_is_reported() {
    if !matches!(platform::faketime::find_library(), Ok(Some(_))) {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    }
    let backtest = Backtest::start(Network::Isolated, &["--speed", "300"]);
    let date: u64 = backtest.server.env["DATE"].parse().unwrap();
    assert!((START..START + 2 * MINUTE).contains(&(date * 1_000)), "{date}");
    assert!(backtest.time() < START + 10 * MINUTE);
    let (_, json, _) = backtest.finish();
    assert_eq!(
        (&json["mode"], &json["to"]),
        (&"accelerated".into(), &(START + 10 * MINUTE - 1).into())
    );
    assert!(json["warnings"][0].as_str().unwrap().contains("threading.Event.wait"), "{json}");
}

#[test]
fn an_isolated_bot_gets_the_same_result_however_it_was_started() {
    check_same_result_after_any_start(Network::Isolated);
}

#[test]
fn a_partial_run_of_an_isolated_bot_is_never_shown_as_a_whole_one() {
    check_partial_runs(Network::Isolated);
}
