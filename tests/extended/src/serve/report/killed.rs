//! Crash tests of reports in PostgreSQL, which is killed too.

use core_tests::child::simulate_if_child;
use harness::report::killed::check;
use test_support::pause;

use super::postgres::Postgres;

const CHILD_TEST: &str =
    "serve::report::killed::tables_in_postgresql_are_those_of_the_log_whatever_is_killed";

#[test]
fn tables_in_postgresql_are_those_of_the_log_whatever_is_killed() {
    simulate_if_child();
    let Some(mut database) = Postgres::start() else { return };
    let url = database.url();
    let mut crash_database = |downtime| {
        database.kill();
        pause(downtime);
        database.resume();
    };
    check(CHILD_TEST, &url, Some(&mut crash_database));
}
