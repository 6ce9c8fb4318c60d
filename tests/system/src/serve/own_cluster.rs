//! `outcry drill failover --cluster` on nodes that the drill has not started.

use std::fs;
use std::process::Command;

use harness::cluster::three;
use harness::drills::run_drill;

use super::child::{TOKEN, command, program};

const EXAMPLE: &str = include_str!("../../../../packages/deploy/drill-cluster.toml");

#[test]
fn the_manuals_copy_loses_nothing_and_a_command_without_effect_fails() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    let logs = EXAMPLE.split_once("logs = \"\"\"").unwrap().1.split_once("\"\"\"").unwrap().0;
    let logs = logs
        .replace("ssh host1", "sh -c")
        .replace("outcry backup", &format!("{} backup", program()));
    let mut text = format!("token = \"{TOKEN}\"\nsymbol = \"LTCUSDT\"\n");
    for (setting, server) in settings.iter().zip(&servers) {
        let logs = logs.replace("/var/lib/outcry", setting.data().to_str().unwrap());
        text += &format!(
            "[[node]]\nhttp = \"{}\"\nlogs = \"\"\"{logs}\"\"\"\nkill = \"true\"\nstart = \"true\"\n",
            server.http
        );
    }
    let file = folder.path().join("cluster.toml");
    fs::write(&file, text).unwrap();
    let drill = |fault: &str| {
        let mut drill =
            command(&["drill", "failover", "--runs", "1", "--load", "100", "--fault", fault]);
        drill.arg("--cluster").arg(&file).env("TMPDIR", folder.path());
        drill
    };
    run_drill(&mut drill("transfer"));
    let ended = drill("kill").output().unwrap();
    let text = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
    assert!(!ended.status.success() && text.contains("it had no effect"), "{text}");
}

#[test]
fn a_frozen_leader_that_no_node_replaces_misses_the_rto() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    // The command freezes the followers too, so they hold no election.
    let all =
        Vec::from_iter(servers.iter().map(|server| server.process.id().to_string())).join(" ");
    let mut text = format!("token = '{TOKEN}'\nsymbol = 'LTCUSDT'\n");
    for (setting, server) in settings.iter().zip(&servers) {
        text += &format!(
            "[[node]]\nhttp = '{}'\nlogs = '{} backup {} copy && mv copy/* .'\n\
             freeze = 'kill -s STOP {all}'\nthaw = 'kill -s CONT {all}'\n",
            server.http,
            program(),
            setting.data().display()
        );
    }
    let file = folder.path().join("cluster.toml");
    fs::write(&file, text).unwrap();
    let mut drill = command(&["drill", "failover", "--runs", "1", "--load", "1"]);
    drill.args(["--fault", "pause", "--rto", "5s", "--cluster"]).arg(&file);
    let report = run_drill(drill.env("TMPDIR", folder.path()));
    assert_eq!(report["faults"][0]["recovery"]["isMet"], false);
}

#[test]
fn the_examples_wipe_stops_the_service_and_empties_a_folder_behind_a_link() {
    let example: toml::Table = EXAMPLE.parse().unwrap();
    for (node, number) in example["node"].as_array().unwrap().iter().zip(1..) {
        let lib = tempfile::tempdir().unwrap();
        // systemd makes this link for a service with `DynamicUser`.
        let data = lib.path().join("private/outcry");
        fs::create_dir_all(data.join("log")).unwrap();
        std::os::unix::fs::symlink(&data, lib.path().join("outcry")).unwrap();
        for name in ["secret.key", "node", "log/commands"] {
            fs::write(data.join(name), "").unwrap();
        }
        let wipe = node["wipe"].as_str().unwrap();
        let wipe = wipe
            .replace(&format!("ssh host{number}"), "sh -c")
            .replace("systemctl stop outcry", "ls /var/lib/outcry/node")
            .replace("/var/lib", lib.path().to_str().unwrap());
        let ended = Command::new("sh").args(["-c", &wipe]).output().unwrap();
        assert!(ended.status.success() && ended.stdout.ends_with(b"/node\n"), "{ended:?}");
        let left = fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().file_name());
        assert_eq!(Vec::from_iter(left), ["secret.key"]);
    }
}

#[test]
fn the_examples_symbol_has_the_filters_that_bots_read() {
    let file = test_support::repository_path("packages/deploy/node.toml");
    let config = config::load(Some(&file), [], &[]).unwrap();
    let filters = config.venue.instruments[0].definition.filters;
    assert!(!filters.price.tick.is_zero() && !filters.lot_size.step.is_zero());
    assert!(!filters.notional.min.is_zero());
}
