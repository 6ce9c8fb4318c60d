//! A site trades only if it may: with the primary's configuration, and as the only primary.

use std::process::Command;

use super::*;

fn account_with_secret(secret: &str) -> String {
    format!(
        "[[account]]\nname = \"own\"\n[[account.key]]\nkey = \"own-key\"\nkind = \"hmac\"\nsecret = \"{secret}\"\n"
    )
}

#[test]
fn another_configuration_prevents_the_fence_and_a_forced_promotion_does_not_apply_it() {
    let sites = Sites::new(2);
    let setting = sites.setting_with(1, &account_with_secret("replaced"));
    let primary = setting.start();
    let of = sites.addresses(2, &[1]).join(",");
    let outdated = sites.setting_with(2, &account_with_secret("leaked")).set("standby.of", &of);
    copy_key(&setting, &outdated);
    let standby = outdated.start();
    wait_for(&standby, "/readyz", "configuration: it differs from what the primary has applied");
    let settings = outdated.settings_at(&standby.http);
    let promote = |force| output(|out| outcry::standby::promote(&settings, force, out));
    assert!(promote(false).unwrap_err().contains("configuration"));
    assert_eq!(role(&primary), "primary");

    let text = promote(true).unwrap();
    assert!(text.contains("without loss") && text.contains("it is not applied"), "{text}");
    assert!(open_orders(&standby, &Credentials::new("own-key", "replaced")).is_ok());
    assert!(open_orders(&standby, &Credentials::new("own-key", "leaked")).is_err());
}

#[test]
fn a_configuration_that_the_primary_has_not_applied_names_the_restart_that_helps() {
    let sites = Sites::new(2);
    let primary = sites.setting_with(1, &account_with_secret("old")).start();
    let edited = sites.setting_with(1, &account_with_secret("new"));
    let of = sites.addresses(2, &[1]).join(",");
    let same = sites.setting_with(2, &account_with_secret("new")).set("standby.of", &of);
    copy_key(&edited, &same);
    let standby = same.start();
    wait_for(&standby, "/readyz", "If it has that already, restart the primary");

    primary.stop();
    let _primary = edited.start();
    let settings = same.settings_at(&standby.http);
    until("the promotion", || {
        output(|out| outcry::standby::promote(&settings, false, out)).is_ok()
    });
    assert!(open_orders(&standby, &Credentials::new("own-key", "new")).is_ok());
}

#[test]
fn each_other_flag_or_setting_is_reported_and_prevents_the_fence() {
    let sites = Sites::new(2);
    let mirror = ["--mirror", "generated-a:DOTUSDT"];
    let primary = sites.setting(1).with(&mirror).set("server.listen_keys", "true").start();
    let depth = |server: &Server| Http::new(&server.http).get("/api/v3/depth?symbol=DOTUSDT").ok();
    until("a book", || !rows(&depth(&primary)["asks"]).is_empty());
    let setting = sites.new_standby(2, &[1]).with(&["--latency", "5ms"]);
    let standby = setting.start_with(Command::new("env").arg("OUTCRY_SERVER_RATE_LIMITS=false"));
    let error = sites.promote(2, &standby, false).unwrap_err();
    for difference in [
        "--mirror is generated-a:DOTUSDT at the primary, and not set here",
        "--latency is not set at the primary, and 5ms here",
        "server.listen_keys is true at the primary",
        "server.rate_limits is not set at the primary, and false here",
    ] {
        assert!(error.contains(difference), "{error}");
        wait_for(&standby, "/readyz", difference);
    }
    assert_eq!(role(&primary), "primary");

    // Without the primary, the log still shows the mirror. Its last book must not stay open to orders.
    standby.stop();
    drop(primary);
    let standby = setting.start();
    assert!(!rows(&depth(&standby)["asks"]).is_empty());
    let text = sites.promote(2, &standby, true).unwrap();
    assert!(text.contains("no --mirror for DOTUSDT"), "{text}");
    assert!(rows(&depth(&standby)["asks"]).is_empty());
}

#[test]
fn a_copy_of_a_standby_stays_a_standby_when_the_original_is_promoted() {
    let sites = Sites::new(3);
    let primary = sites.setting(1).start();
    let key = primary.key("demo-a", &UNLIMITED);
    let original = sites.new_standby(2, &[1]);
    original.start().stop();
    let copy = sites.standby_of(3, &[1, 2]);
    let copied = Command::new("cp").arg("-a").arg(original.data()).arg(copy.data()).status();
    assert!(copied.unwrap().success());
    let promoted = original.start();
    let other = copy.start();
    until("the promotion", || sites.promote(2, &promoted, false));
    let order = bid(&promoted, &key);
    wait_for_orders(&other, &key, &[order]);
    assert_eq!(role(&other), "standby");
    assert_rejects_orders(&other, &key);
}

#[test]
fn the_fence_of_a_log_in_memory_survives_a_reboot() {
    let sites = Sites::new(2);
    let setting = sites.setting(1).set("log.durability", "memory");
    let primary = setting.start();
    let key = primary.key("demo-a", &UNLIMITED);
    let standby = sites.new_standby(2, &[1]).start();
    wait_for_orders(&standby, &key, &[]);
    sites.promote(2, &standby, false).unwrap();
    assert_eq!(Http::new(&primary.http).get("/api/v3/ticker/price?symbol=LTCUSDT").status, 503);
    // Without the other site, only its own data can tell it.
    drop(standby);
    drop(primary);
    fs::remove_dir_all(setting.shared_memory()).unwrap();
    let rebooted = setting.start();
    assert_eq!(role(&rebooted), "fenced");
    assert_rejects_orders(&rebooted, &key);
}
