//! A file system that a test can fill.

use std::path::Path;
use std::process::Command;

/// Returns a launcher whose program sees an empty file system of this size in the folder. Without one, the test is
/// reported as skipped.
pub(crate) fn with_small_disk(folder: &Path, size_mib: u32) -> Option<Command> {
    let script = format!(r#"mount -t tmpfs -o size={size_mib}m,mode=700 tmpfs "$0" && exec "$@""#);
    let launcher = |folder: &Path| {
        let mut launcher = Command::new("unshare");
        launcher.args(["--map-root-user", "--mount", "sh", "-c", &script]).arg(folder);
        launcher
    };
    let probe = launcher(&std::env::temp_dir()).arg("true").output();
    if !probe.is_ok_and(|output| output.status.success()) {
        test_support::skip("a full disk", "it needs `unshare --map-root-user --mount`");
        return None;
    }
    Some(launcher(folder))
}
