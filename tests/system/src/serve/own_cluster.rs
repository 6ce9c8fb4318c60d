//! `outcry drill failover --cluster` on nodes that the drill has not started.

use std::fs;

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
