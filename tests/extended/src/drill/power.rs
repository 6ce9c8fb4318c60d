//! Tests what the drill's power failure leaves of files.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;

use drill::testing::{check_possible, discard_unsynced, files_below};
use store::segment::LogKind;

#[test]
fn what_was_synced_survives_and_what_was_only_written_does_not() {
    if let Err(error) = check_possible() {
        return test_support::skip("cachestat", &error.to_string());
    }
    // No page is larger, and no folio.
    const STEP: usize = 2 << 20;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let segment = LogKind::Commands.file_name(1);
    for (name, synced) in [(&*segment, vec![0; 2 * STEP]), ("overwritten", vec![3; 2 * STEP])] {
        let file = File::create(path(name)).unwrap();
        file.write_all_at(&synced, 0).unwrap();
        file.write_all_at(b"synced", 0).unwrap();
        file.sync_all().unwrap();
        file.write_all_at(&vec![1; 2 * STEP - 6], 6).unwrap();
    }
    fs::write(path("new"), "never synced").unwrap();

    discard_unsynced(&files_below(folder.path())).unwrap();

    let log = fs::read(path(&segment)).unwrap();
    assert!(log.starts_with(b"synced") && log[STEP..] == vec![0; STEP]);
    let overwritten = fs::read(path("overwritten")).unwrap();
    assert!(overwritten.len() == 2 * STEP && !overwritten.contains(&0));
    assert_eq!(fs::read(path("new")).unwrap(), b"");
}
