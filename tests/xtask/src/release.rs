//! `cargo xtask release`: the fastest binary that this machine can build.
//!
//! It uses profile-guided optimization. An instrumented build runs a short exchange under load, and the
//! second build is optimized with that profile, as one unit. The workload is `soak train`.

use crate::cargo::{call, cargo};
use crate::soak_cluster;
use anyhow::{Context, Result};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(crate) fn run(root: &Path) -> Result<()> {
    let merger = merger()?;
    let scratch = root.join("target/profile");
    if scratch.exists() {
        fs::remove_dir_all(&scratch).context("cannot empty target/profile")?;
    }
    fs::create_dir_all(&scratch)?;
    let (counts, profile) = (scratch.join("counts"), scratch.join("outcry.profdata"));

    println!("── 1 of 3: an instrumented build");
    let counting = build(root, "release", &flag("-Cprofile-generate=", &counts))?;
    println!("── 2 of 3: a short exchange under load");
    soak_cluster::run(root, "train", &["--program", &counting.to_string_lossy()])?;
    call(Command::new(merger).arg("merge").arg("-o").arg(&profile).arg(&counts))?;
    println!("── 3 of 3: the optimized build");
    let built = build(root, "dist", &flag("-Cprofile-use=", &profile))?;

    let binary = root.join("target/dist/outcry");
    fs::create_dir_all(root.join("target/dist"))?;
    fs::copy(&built, &binary).with_context(|| format!("cannot copy {}", built.display()))?;
    println!("{}", binary.display());
    Ok(())
}

fn flag(name: &str, path: &Path) -> OsString {
    let mut flag = OsString::from(name);
    flag.push(path);
    flag
}

/// Builds `outcry` with one more compiler flag, and returns its path. With a target named, build scripts are
/// built without the flag.
fn build(root: &Path, profile: &str, flag: &OsString) -> Result<PathBuf> {
    let target = host()?;
    let folder = root.join("target/profiled");
    let mut command = cargo(root);
    command.args(["build", "-p", "outcry", "--bin", "outcry", "--profile", profile]);
    command.args(["--target", &target, "--target-dir"]).arg(&folder);
    call(command.env("CARGO_ENCODED_RUSTFLAGS", flag))?;
    Ok(folder.join(target).join(profile).join("outcry"))
}

/// The machine's target triple.
pub(crate) fn host() -> Result<String> {
    let output = Command::new("rustc").arg("-vV").output().context("cannot start rustc")?;
    let text = String::from_utf8(output.stdout)?;
    let host = text.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).context("`rustc -vV` names no host")
}

/// Finds `llvm-profdata`, which merges profiles: the toolchain's own, or the newest that is installed.
fn merger() -> Result<PathBuf> {
    let sysroot = Command::new("rustc").args(["--print", "sysroot"]).output()?;
    let sysroot = PathBuf::from(String::from_utf8(sysroot.stdout)?.trim());
    let own = sysroot.join("lib/rustlib").join(host()?).join("bin/llvm-profdata");
    let versions = (19..40).rev().map(|version| PathBuf::from(format!("llvm-profdata-{version}")));
    let candidates = [own, PathBuf::from("llvm-profdata")].into_iter().chain(versions);
    let works = |tool: &PathBuf| {
        let output = Command::new(tool).arg("--version").output();
        output.is_ok_and(|output| version(&String::from_utf8_lossy(&output.stdout)) >= Some(19))
    };
    candidates.into_iter().find(works).context(
        "llvm-profdata of LLVM 19 or later is missing: `rustup component add llvm-tools`, or Debian's \
         package llvm-19",
    )
}

/// The first number after "version".
fn version(text: &str) -> Option<u32> {
    let (_, behind) = text.split_once("version ")?;
    behind.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_of_the_merger_is_read() {
        assert_eq!(version("Debian LLVM version 19.1.7\n  Optimized"), Some(19));
        assert_eq!(version("LLVM (http://llvm.org/):\n  LLVM version 22.1.2-rust"), Some(22));
        assert_eq!(version("no such thing"), None);
    }
}
