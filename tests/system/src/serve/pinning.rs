//! The engine runs where the settings say, and the exchange reports what the kernel shows.

use std::fs;

use serde_json::{Value, json};

use super::child::{Server, Setting};

/// The engine's placement in the admin API, after a comparison with the kernel's.
fn checked_placement(server: &Server) -> Value {
    let engine = server.admin("GET", "state", &Value::Null).ok()["engine"].take();
    assert_eq!(server.admin("GET", "latency", &Value::Null).ok()["engine"], engine);
    let path = format!("/proc/{}/task/{}/status", server.process.id(), engine["threadId"]);
    let status = fs::read_to_string(path).unwrap();
    assert!(
        status.starts_with(&format!("Name:\t{}\n", engine["thread"].as_str().unwrap())),
        "{status}"
    );
    if engine["isPinned"] == true {
        assert!(
            status.contains(&format!("Cpus_allowed_list:\t{}\n", engine["cores"][0])),
            "{status}"
        );
    }
    engine
}

#[test]
fn one_named_core_pins_the_engine_whether_or_not_the_threads_are_fused() {
    let core = platform::cores::allowed()[0];
    for fused in ["true", "false"] {
        let folder = tempfile::tempdir().unwrap();
        let setting = Setting::quiet(folder.path(), "").set("threads.fused", fused);
        let server = setting.set("threads.cores", &core.to_string()).start();
        let engine = checked_placement(&server);
        assert_eq!((&engine["isPinned"], &engine["cores"]), (&json!(true), &json!([core])));
        assert!(server.process.output().contains(&format!("pinned to core {core} ")));
    }
}

#[test]
fn the_flag_chooses_a_core_and_without_it_nothing_is_pinned() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("threads.fused", "true");
    let server = setting.start();
    assert_eq!(checked_placement(&server)["isPinned"], false);
    server.stop();
    assert_eq!(checked_placement(&setting.with(&["--pin"]).start())["isPinned"], true);
}

#[test]
fn strict_pinning_rejects_each_core_that_is_missing() {
    let core = platform::cores::allowed()[0];
    for cores in ["1000".to_owned(), format!("{core},1000"), format!("1000,{core}")] {
        let folder = tempfile::tempdir().unwrap();
        let setting = Setting::quiet(folder.path(), "").set("threads.fused", "true");
        let mut process =
            setting.set("threads.strict_pinning", "true").set("threads.cores", &cores).spawn();
        assert!(!process.wait().success() && process.output().contains("1000"), "{cores}");
    }
}
