//! `cargo xtask soak cluster` and `soak upgrade`: builds the binaries that the arguments do not name, and
//! runs the fault tests of `tests/soak` on them.

use crate::cargo::{call, cargo, target_folder};
use anyhow::{Context, Result};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The commit of the released version, from which a rolling upgrade must work.
const RELEASED: &str = "23e7e37b";

pub(crate) fn run(root: &Path, test: &str, arguments: &[&str]) -> Result<()> {
    let has = |flag: &str| arguments.iter().any(|it| it.split('=').next() == Some(flag));
    let built = target_folder(root).join("debug");
    let mut soak = Command::new(built.join("soak"));
    soak.arg(test).args(arguments);
    let mut build = cargo(root);
    // With `--workspace` the dependencies keep the features that they are already built with.
    build.args(["build", "--quiet", "--workspace", "--bin", "soak"]);
    if !has("--program") {
        build.args(["--bin", "outcry"]);
        soak.arg("--program").arg(built.join("outcry"));
    }
    call(&mut build)?;
    if test == "upgrade" && !has("--from") {
        soak.arg("--from").arg(build_released(root)?);
    }
    call(&mut soak)
}

/// Builds the released commit from the git history, in a folder that later runs reuse.
fn build_released(root: &Path) -> Result<PathBuf> {
    let folder = target_folder(root).join(format!("released-{RELEASED}"));
    let (archive, source) = (folder.join("source.tar"), folder.join("source"));
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let mut git = Command::new("git");
    git.current_dir(root).args(["archive", "--output"]).arg(&archive).arg(RELEASED);
    call(&mut git).with_context(|| {
        format!(
            "cannot read commit {RELEASED}: run `git fetch --unshallow`, or name a binary with --from"
        )
    })?;
    // The files keep the commit's time, so cargo builds them only once.
    let unpacked = tar::Archive::new(File::open(&archive)?).unpack(&source);
    unpacked.with_context(|| format!("cannot unpack {}", archive.display()))?;
    println!("building {RELEASED} in {}", folder.display());
    let mut build = cargo(&source);
    build.args(["build", "--locked", "--package", "outcry"]);
    build.arg("--target-dir").arg(&folder);
    call(&mut build)?;
    Ok(folder.join("debug/outcry"))
}
