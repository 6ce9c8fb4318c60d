//! `outcry drill failover` with a fault that needs libfaketime.

use harness::drills::{outcry, result_of, run_drill};

/// The acceptance suite `drills` has the other faults. Its static program cannot load libfaketime.
#[test]
fn a_leaders_wrong_clock_does_not_move_log_time() {
    if platform::faketime::find_library().unwrap().is_none() {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    }
    let folder = tempfile::tempdir().unwrap();
    let mut drill = outcry(folder.path(), &["drill", "failover", "--runs", "1", "--load", "100"]);
    let report = run_drill(drill.args(["--fault", "clock"]));
    assert_eq!(result_of(&report, "FIX session"), Some("passed"), "{report}");
    assert_eq!(report["faults"][0]["fault"], "wrong clock");
}
