//! The history files on a full disk.

use std::fs;
use std::path::PathBuf;

use harness::child::Setting;
use harness::history_model::{Model, has_lost_its_start, with_retention, with_small_limits};
use serde_json::Value;
use test_support::until;

use crate::small_disk::with_small_disk;

/// Only the folder of the views is full, so trading goes on.
#[test]
fn a_full_disk_loses_no_history() {
    let folder = tempfile::tempdir().unwrap();
    let Some(mut launcher) = with_small_disk(&folder.path().join("data/views"), 8) else { return };
    let setting = with_retention(with_small_limits(Setting::quiet(folder.path(), "")));
    let views = setting.data().join("views");
    let mut model = Model::new();
    setting.start().stop();
    let mut server = setting.start_with(&mut launcher);
    let small_disk =
        PathBuf::from(format!("/proc/{}/root{}", server.process.id(), views.display()));
    let filler = small_disk.join("filler");
    fs::write(&filler, vec![1; 9 << 20]).unwrap_err();

    model.trade(&server, 200);
    server.admin("POST", "snapshot", &Value::Null).ok();
    until("a failed write", || server.process.output().contains("cannot write the history files"));
    model.trade(&server, 100);
    model.check(&server);

    fs::remove_file(&filler).unwrap();
    model.trade(&server, 100);
    server.admin("POST", "snapshot", &Value::Null).ok();
    until("retention", || has_lost_its_start(&setting));
    assert!(server.process.output().contains("the history files are written again"));
    model.check(&server);

    // The file system ends with the process, so its files are copied before the kill.
    server.process.pause();
    for entry in fs::read_dir(&small_disk).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), views.join(entry.file_name())).unwrap();
    }
    drop(server);
    model.check(&setting.start());
}
