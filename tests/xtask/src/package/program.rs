//! The program in all packages. For Linux it is linked statically, so one file runs on every distribution.
//! It contains no paths of the machine that built it.

use crate::cargo::{call, cargo, target_folder};
use anyhow::{Context, Result, ensure};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Builds it for a Rust target, or for this machine. Returns its path.
pub(super) fn build(root: &Path, target: Option<&str>) -> Result<PathBuf> {
    let host = host()?;
    let target = target.unwrap_or(&host);
    let folder = target_folder(root);
    let mut command = cargo(root);
    command.args(["build", "--release", "--locked", "-p", "outcry", "--bin", "outcry"]);
    // With a target named, build scripts are built without the flags.
    command.args(["--target", target, "--target-dir"]).arg(&folder);
    // The package has its own section in the profile, and cargo does not inherit `strip` there.
    command.args(["--config", "profile.release.package.outcry.strip=true"]);
    if target != host {
        let (variable, linker) = linker(target)?;
        command.env(variable, linker);
    }
    call(command.env("CARGO_ENCODED_RUSTFLAGS", flags(&folder, target)?.join("\x1f")))?;
    Ok(folder.join(target).join("release/outcry"))
}

/// The machine's target triple.
fn host() -> Result<String> {
    let output = Command::new("rustc").arg("-vV").output().context("cannot start rustc")?;
    let text = String::from_utf8(output.stdout)?;
    let host = text.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).context("`rustc -vV` names no host")
}

/// The folder of a target's standard library. It may not exist.
fn library_folder(target: &str) -> Result<PathBuf> {
    let arguments = ["--print", "target-libdir", "--target", target];
    let output = Command::new("rustc").args(arguments).output().context("cannot start rustc")?;
    ensure!(output.status.success(), "rustc knows no target `{target}`");
    Ok(String::from_utf8(output.stdout)?.trim().into())
}

/// Copies it into a folder.
pub(super) fn keep(built: &Path, folder: &Path) -> Result<()> {
    let program = folder.join("outcry");
    // The file of a running program cannot be overwritten.
    let _ = fs::remove_file(&program);
    fs::copy(built, &program).with_context(|| format!("cannot copy {}", built.display()))?;
    Ok(())
}

/// The cargo variable and the linker for another architecture. An error names what is missing.
fn linker(target: &str) -> Result<(String, OsString)> {
    ensure!(
        library_folder(target)?.is_dir(),
        "this Rust cannot build for {target}: `rustup target add {target}`"
    );
    let variable = format!("CARGO_TARGET_{}_LINKER", target.to_uppercase().replace('-', "_"));
    if let Some(named) = env::var_os(&variable) {
        return Ok((variable, named));
    }
    let gcc = format!("{}-gcc", target.replace("-unknown", ""));
    ensure!(
        Command::new(&gcc).arg("--version").output().is_ok(),
        "there is no {gcc}: install it (for arm64, Debian's gcc-aarch64-linux-gnu and \
         libc6-dev-arm64-cross), or name a linker in {variable}"
    );
    Ok((variable, gcc.into()))
}

/// The compiler flags. They do not include the clone's path, so that clones can share built dependencies.
/// Cargo names our own files relative to the root anyway.
fn flags(target_folder: &Path, target: &str) -> Result<Vec<String>> {
    let home = env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(env::home_dir()?.join(".cargo")));
    let home = home.context("no folder of cargo: set CARGO_HOME")?;
    let mut flags =
        Vec::from_iter(target.contains("linux").then(|| "-Ctarget-feature=+crt-static".to_owned()));
    flags.extend([
        format!("--remap-path-prefix={}=cargo", home.display()),
        format!("--remap-path-prefix={}=target", target_folder.display()),
    ]);
    Ok(flags)
}
