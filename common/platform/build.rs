//! Compiles `preload` into the shared library that `virtual_clock` embeds. Other systems get an empty file.
#![allow(clippy::print_stdout, reason = "Cargo reads it")]

use std::error::Error;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=preload/src");
    let (target, library) =
        (env::var("TARGET")?, PathBuf::from(env::var("OUT_DIR")?).join("preload.so"));
    if !["x86_64-unknown-linux-gnu", "aarch64-unknown-linux-gnu"].contains(&&*target) {
        return Ok(fs::write(library, [])?);
    }
    let mut rustc = Command::new(env::var("RUSTC")?);
    rustc.args([
        "preload/src/lib.rs",
        "--edition=2024",
        "--crate-type=cdylib",
        "--target",
        &target,
    ]);
    rustc.args(["-O", "-Clto", "-Cpanic=abort", "-Cstrip=symbols"]);
    // Before version 2.34, glibc has some of the functions in these libraries.
    rustc.arg("-Clink-args=-Wl,--no-as-needed -l:libdl.so.2 -l:libpthread.so.0");
    rustc.args(env::var("RUSTC_LINKER").map(|it| format!("-Clinker={it}")));
    match rustc.arg("-o").arg(library).status()?.success() {
        true => Ok(()),
        false => Err("cannot compile the preloaded library".into()),
    }
}
