//! Tests that remove, truncate or overwrite a file that the processes share.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use bus::{DataDir, EXIT_MEMORY_LOST, runtime_folder};

use super::SYMBOL;
use crate::serve::api::rows;
use crate::serve::child::Setting;

fn shared(setting: &Setting, name: &str) -> PathBuf {
    let (_, file) = DataDir::existing(&setting.data()).unwrap();
    runtime_folder(&setting.data(), &file).unwrap().join(name)
}

fn open(file: &Path) -> File {
    File::options().write(true).open(file).unwrap()
}

#[test]
fn both_end_with_a_line_and_the_next_start_has_every_order() {
    type Damage = fn(&Path);
    let remove: Damage = |file| fs::remove_file(file).unwrap();
    let empty: Damage = |file| open(file).set_len(0).unwrap();
    let cut: Damage = |file| open(file).set_len(100).unwrap();
    let mut cases: Vec<(&str, Damage)> = vec![
        ("", |folder| fs::remove_dir_all(folder).unwrap()),
        ("bell-2", remove),
        // Overwrite the ring's head.
        ("ring-2", |file| open(file).write_all_at(&[0xF0; 8], 128).unwrap()),
    ];
    for name in ["cursors", "readers", "board", "times", "ring-2"] {
        cases.extend([remove, empty, cut].map(|harm| (name, harm)));
    }
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    for (case, (name, harm)) in cases.into_iter().enumerate() {
        let (node, gateway) = (setting.node().start(), setting.gateway("one").start());
        let mut trader = gateway.trader("demo-a");
        assert_eq!(rows(&trader.get("/api/v3/openOrders", &[])).len(), case);
        trader.limit(SYMBOL, "BUY", "1", "90").ok();
        harm(&shared(&setting, name));
        for mut process in [node.process, gateway.process] {
            assert_eq!(process.wait().code(), Some(EXIT_MEMORY_LOST), "{case}: {name}");
            let output = process.output();
            let last = output.lines().last().unwrap();
            assert!(last.contains("shared") && last.contains("start"), "{case}: {last}");
        }
    }
}

#[test]
fn a_file_of_another_version_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let _node = setting.node().start();
    let control_block = shared(&setting, "board");
    open(&control_block).write_all_at(&[0], 8).unwrap();
    let mut gateway = setting.gateway("one").spawn();
    assert_eq!(gateway.wait().code(), Some(EXIT_MEMORY_LOST));
    assert!(
        gateway
            .output()
            .contains(&format!("{} was made by another version", control_block.display()))
    );
}
