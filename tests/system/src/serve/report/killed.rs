//! Crash tests of reports in SQLite.

use core_tests::child::simulate_if_child;
use harness::report::killed::check;

const CHILD_TEST: &str = "serve::report::killed::tables_are_those_of_the_log_whatever_is_killed";

#[test]
fn tables_are_those_of_the_log_whatever_is_killed() {
    simulate_if_child();
    let folder = tempfile::tempdir().unwrap();
    check(CHILD_TEST, &format!("sqlite:{}", folder.path().join("report.db").display()), None);
}
