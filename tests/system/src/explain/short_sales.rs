//! Tests of the audit trails of an account that may sell short.

use super::{Log, Writer, check};

/// Dave has 10,000 USD, and is short 300 shares at 50.
const SHORT: &str = "
    instrument ACME ACME/USD reference 50
    account bob
    account dave may trade,deposit,withdraw,short
    deposit dave 10000 USD
    deposit bob 1000000 USD
    deposit bob 10000 ACME
    bob buy 300 @ 50
    dave sell 300 @ 50 id=short";

fn log(lines: &str) -> Log {
    let mut writer = Writer::begun();
    writer.send(SHORT);
    writer.send(lines);
    writer.finish()
}

#[test]
fn a_short_sale_shows_its_checks_and_its_loan() {
    let log = log("");
    let parts =
        ["shares to borrow", "initial margin", "borrows 300 ACME, and now owes 300", "accepted"];
    check(&log.text("short"), &parts);
    assert!(!log.text("short").contains("funds"));
    assert!(!log.text("1").contains("margin"), "bob may not sell short");
}

#[test]
fn a_rejection_has_the_figures_of_the_margin_or_of_the_loans() {
    let log = log("dave sell 101 @ 50 id=margin
         dave buy 600 @ 50 id=cash
         lending terms ACME fee 0 borrowable 310
         dave sell 11 @ 50 id=scarce
         lending recall ACME from dave 100
         dave sell 1 @ 50 id=recalled");
    let margin = [
        "shares to borrow",
        "failed    initial margin",
        "equity 10000 USD",
        "short value 15000",
        "initial rate 0.5",
        "open orders 20050",
        "initial margin 10025",
    ];
    check(&log.text("margin"), &margin);
    check(&log.text("cash"), &["failed    funds", "free 25000 USD", "needed 30000"]);
    let scarce = ["failed    shares to borrow", "needed 11", "all accounts 300", "borrowable 310"];
    check(&log.text("scarce"), &scarce);
    check(&log.text("recalled"), &["failed    shares to borrow", "pending buy-in RECALL"]);
}

#[test]
fn a_buy_in_has_its_cause_and_passes_no_checks() {
    let log = log("dave sell 10 @ 60 id=offer
         bob sell 1000 @ 52
         lending recall ACME from dave 110");
    check(&log.text("offer"), &["expired", "the borrowed shares are recalled"]);
    let parts = [
        "placed    by the exchange",
        "are recalled; the account may stay short 200",
        "filled: 100 @ 52",
    ];
    check(&log.text("buy-in-5"), &parts);
    assert_eq!(log.trail("buy-in-5")["checks"]["passed"], serde_json::json!([]));
}

#[test]
fn a_margin_call_has_its_figures_in_the_expired_order_and_in_the_buy_in() {
    let log = log("dave sell 10 @ 80 id=offer
         bob sell 1000 @ 70
         bob buy 1 @ 70 stp=none
         tick
         time +24h
         tick");
    let figures = "the equity 4000 USD was below the maintenance margin 6300";
    check(&log.text("offer"), &["expired", figures]);
    check(&log.text("buy-in-6"), &["placed    by the exchange", figures, "filled: 110 @ 70"]);
}

#[test]
fn a_sell_out_has_the_figures_of_its_margin_call_and_passes_no_checks() {
    let log = log("bob sell 600 @ 60
         dave buy 600 @ 60 ioc
         bob buy 1000 @ 40
         bob sell 1 @ 40 stp=none
         tick
         time +24h
         tick");
    let figures =
        "sell-out: at the end of a day, the equity 1000 USD was below the maintenance margin 3000";
    check(
        &log.text("sell-out-7"),
        &["placed    by the exchange, to sell out a long position", figures],
    );
    assert_eq!(log.trail("sell-out-7")["checks"]["passed"], serde_json::json!([]));
}

#[test]
fn a_rejected_oco_has_the_figures_of_its_costlier_order() {
    let log = log("dave oco ACME stop_loss sell 100 stop 40 id=stop / limit_maker sell 100 @ 60");
    check(&log.text("stop"), &["open orders 21000", "initial margin 10500"]);
}
