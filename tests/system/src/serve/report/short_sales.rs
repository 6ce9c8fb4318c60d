//! The tables and the daily reports of random exchanges with short sales, in SQLite.

use harness::report::short_sales::{check, check_a_log_with_every_kind_of_row};

#[test]
fn the_days_of_a_short_seller_add_up_to_its_balances_debts_and_fees() {
    (0..6).for_each(|seed| drop(check(seed)));
    check_a_log_with_every_kind_of_row();
}
