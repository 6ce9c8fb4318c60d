//! Finds the build of this program that runs in any Linux image of one processor.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use platform::process::this_program;

/// Docker's name of each processor, Rust's name, and its number in an ELF file.
const PROCESSORS: [(&str, &str, u16); 2] = [("amd64", "x86_64", 62), ("arm64", "aarch64", 183)];
/// The start of a little-endian ELF file of 64 bits.
const ELF_MAGIC: &[u8] = b"\x7fELF\x02\x01";
/// The type of the program header that names a dynamic loader.
const INTERPRETER: u32 = 3;
/// Linkers put the program headers at the start.
const HEADER_BYTES_MAX: u64 = 4_096;

pub(super) fn find(given: Option<&Path>, architecture: &str) -> Result<PathBuf> {
    let processor = PROCESSORS.into_iter().find(|(name, ..)| *name == architecture);
    let Some((_, rust_name, machine)) = processor else {
        bail!("the image is for the processor {architecture}: pull its variant for amd64 or arm64");
    };
    let path = given.map_or_else(this_program, Path::to_owned);
    let mut start = Vec::new();
    File::open(&path)
        .and_then(|file| file.take(HEADER_BYTES_MAX).read_to_end(&mut start))
        .with_context(|| format!("cannot read {}", path.display()))?;
    if machine_of_static_program(&start) != Some(machine) {
        bail!(
            "the image needs a static Linux build of outcry for {architecture}, and {} is none. Build one in a \
             clone with `cargo xtask package --target {rust_name}-unknown-linux-gnu image`, and add \
             `--linux-program dist/outcry`. For macOS, see `outcry docs guides/containers`",
            path.display()
        );
    }
    Ok(fs::canonicalize(path)?)
}

fn machine_of_static_program(start: &[u8]) -> Option<u16> {
    fn bytes_at<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
        bytes.get(offset..)?.first_chunk().copied()
    }
    start.strip_prefix(ELF_MAGIC)?;
    let machine = u16::from_le_bytes(bytes_at(start, 18)?);
    let headers = start.get(u64::from_le_bytes(bytes_at(start, 32)?).try_into().ok()?..)?;
    let header_bytes = usize::from(u16::from_le_bytes(bytes_at(start, 54)?));
    for index in 0..usize::from(u16::from_le_bytes(bytes_at(start, 56)?)) {
        if u32::from_le_bytes(bytes_at(headers, index * header_bytes)?) == INTERPRETER {
            return None;
        }
    }
    Some(machine)
}
