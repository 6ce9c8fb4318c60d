//! Makes SQLite send its writes to the disk in small steps.
//!
//! A large batch or a checkpoint would otherwise send 100 MB at once, and a sync of the log would wait behind them.
#![allow(unsafe_code)]

use std::ptr;
use std::sync::Once;

use rusqlite::ffi;

/// Replaces the call with which this process's SQLite writes. Call it before a database is opened for writing.
pub(super) fn enable() {
    static ENABLED: Once = Once::new();
    let Some(pwrite) = platform::paced_write::replacement() else { return };
    // SAFETY: the default VFS lives as long as the process, and the replacement has the signature of both calls.
    // SQLite reads these pointers only to write a file, which no thread does before `call_once` has returned.
    ENABLED.call_once(|| unsafe {
        let vfs = ffi::sqlite3_vfs_find(ptr::null());
        let Some(replace) = vfs.as_ref().and_then(|vfs| vfs.xSetSystemCall) else { return };
        for name in [c"pwrite", c"pwrite64"] {
            let code = replace(vfs, name.as_ptr(), Some(pwrite));
            assert_eq!(code, ffi::SQLITE_OK, "the bundled SQLite has no call {name:?}");
        }
    });
}

#[cfg(test)]
mod tests {
    use platform::paced_write;
    use platform::writeback::STEP_BYTES;

    use crate::database::Database;
    use crate::sqlite::Sqlite;

    #[test]
    #[cfg(all(target_os = "linux", target_pointer_width = "64"))]
    fn a_large_transaction_reaches_the_disk_in_steps() {
        let folder = tempfile::tempdir().unwrap();
        let sqlite = Sqlite::open(&folder.path().join("report.db")).unwrap();
        let create = format!("CREATE TABLE large AS SELECT randomblob({})", 5 * STEP_BYTES);
        sqlite.connection.execute(&create, []).unwrap();
        assert!(paced_write::steps() >= 5);
        let check = sqlite.connection.query_row("PRAGMA integrity_check", [], |row| row.get(0));
        assert_eq!(check, Ok("ok".to_owned()));
    }

    #[test]
    fn temporary_data_is_not_sent_to_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        let mut sqlite = Sqlite::open(&folder.path().join("report.db")).unwrap();
        sqlite.prepare().unwrap();
        let steps = paced_write::steps();
        let create = format!("CREATE TEMP TABLE large AS SELECT randomblob({})", 5 * STEP_BYTES);
        sqlite.connection.execute(&create, []).unwrap();
        assert_eq!(paced_write::steps(), steps);
    }
}
