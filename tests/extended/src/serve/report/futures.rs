//! The tables of futures in PostgreSQL, after an upgrade from its first schema.

use harness::child::Setting;
use harness::report::futures::{lose_position, open_position};
use harness::tables::{check_equal, write_report};

use super::postgres::Postgres;

#[test]
fn a_futures_position_has_the_same_rows_in_postgresql() {
    let Some(postgres) = Postgres::start() else { return };
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    open_position(&server);
    lose_position(&server);
    server.stop();
    let data = setting.data();
    let whole =
        write_report(&data, &format!("sqlite:{}", folder.path().join("whole.db").display()));

    let url = postgres.url();
    let released = test_support::root().join("reporting/history/schema/postgres-1.sql");
    let version = "COMMENT ON TABLE progress IS 'outcry report, version 1'";
    postgres.psql(&url, &(std::fs::read_to_string(released).unwrap() + version));
    check_equal(&write_report(&data, &url), &whole);
}
