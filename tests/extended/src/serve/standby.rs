//! A standby whose clock is wrong.

use std::process::Command;

use drill::FakeClock;
use harness::http::Http;
use harness::sites::{Sites, bid, role, wait_for};
use test_support::until;

#[test]
fn a_wrong_clock_prevents_the_fence_until_it_is_set_right() {
    let Ok(library) = FakeClock::library() else {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    };
    let sites = Sites::new(2);
    let primary = sites.setting(1).start();
    let key = primary.key("demo-a", &["TRADE"]);
    let clock = FakeClock::new(&library, &sites.folder.path().join("time")).unwrap();
    let setting = sites.new_standby(2, &[1]);
    let standby = setting.start_with(Command::new("env").envs(clock.environment()));
    for (offset_s, difference) in [(-3, "s behind the primary"), (30, "s ahead of the primary")] {
        clock.set(offset_s).unwrap();
        wait_for(&standby, "/readyz", difference);
        assert!(sites.promote(2, &standby, false).unwrap_err().contains(difference));
        assert_eq!(role(&primary), "primary");
    }
    clock.set(0).unwrap();
    until("the promotion", || sites.promote(2, &standby, false));
    bid(&standby, &key);
    let ready = Http::new(&standby.http).get("/readyz").ok();
    assert!(ready["clockApartMs"].as_i64().unwrap_or(0) < 20_000, "{ready}");
}
