//! The tables of short sales in PostgreSQL, after an upgrade from version 4 of its schema.

use harness::report::short_sales::{SELLER, check_a_log_with_every_kind_of_row};
use harness::tables::{check_equal, write_report};
use history::read;

use super::postgres::Postgres;

#[test]
fn a_short_seller_has_the_same_rows_and_profit_in_postgresql() {
    let Some(postgres) = Postgres::start() else { return };
    let (log, sqlite) = check_a_log_with_every_kind_of_row();
    let url = postgres.url();
    let released = test_support::root().join("reporting/history/schema/postgres-4.sql");
    let version = "COMMENT ON TABLE progress IS 'outcry report, version 4'";
    postgres.psql(&url, &(std::fs::read_to_string(released).unwrap() + version));
    let there = write_report(&log.data, &url);
    check_equal(&there, &sqlite);
    let day = read::newest_day(&sqlite).unwrap().unwrap();
    let profit = |report| read::performance(report, day, SELLER, "USDT").unwrap();
    assert_eq!(profit(&there), profit(&sqlite));
}
