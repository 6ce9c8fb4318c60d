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
    wait_for(&standby, "/readyz", "configuration: it differs from the primary's");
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
