//! Makes a Linux build of this program run in any image of its processor.
//!
//! A static build needs nothing. Any other is copied, and the copy names this host's loader and libraries by paths of
//! their own. So no variable is needed, and the bot keeps the libraries of its image.

use std::ffi::{CStr, OsStr};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use platform::process::this_program;

/// The paths in the container.
pub(super) const PROGRAM: &str = "/outcry/outcry";
const LOADER: &str = "/outcry/ld.so";
/// Docker's name of each processor, Rust's name, and its number in an ELF file.
const PROCESSORS: [(&str, &str, u16); 2] = [("amd64", "x86_64", 62), ("arm64", "aarch64", 183)];
/// The start of a little-endian ELF file of 64 bits.
const ELF_MAGIC: &[u8] = b"\x7fELF\x02\x01";
/// The type of the program header that names a dynamic loader.
const INTERPRETER: u32 = 3;

/// A file of the host, and its path in the container.
pub(super) type Mount = (PathBuf, PathBuf);

struct Headers {
    machine: u16,
    /// The offset of the loader's path. A static program has none.
    loader: Option<usize>,
}

/// Returns the program and all that it needs. A copy is written to `folder`.
pub(super) fn mounts(
    given: Option<&Path>,
    architecture: &str,
    folder: &Path,
) -> Result<Vec<Mount>> {
    let processor = PROCESSORS.into_iter().find(|(name, ..)| *name == architecture);
    let Some((_, rust_name, machine)) = processor else {
        bail!("the image is for the processor {architecture}: pull its variant for amd64 or arm64");
    };
    let path = given.map_or_else(this_program, Path::to_owned);
    let content = fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
    let advice = || {
        let is_own_processor = rust_name == std::env::consts::ARCH;
        let built =
            if is_own_processor { "dist".to_owned() } else { format!("dist/{architecture}") };
        format!(
            "the image needs a static Linux build of outcry for {architecture}, and {} is none. Build one in a \
             clone with `cargo xtask package --target {rust_name}-unknown-linux-gnu image`, and add \
             `--linux-program {built}/outcry`. For macOS, see `outcry docs guides/containers`",
            path.display()
        )
    };
    let headers = headers(&content).filter(|headers| headers.machine == machine);
    let program = fs::canonicalize(&path)?;
    match headers.with_context(advice)?.loader {
        None => Ok(vec![(program, PROGRAM.into())]),
        Some(offset) => with_libraries(&program, content, offset, folder).with_context(advice),
    }
}

fn with_libraries(
    program: &Path,
    mut content: Vec<u8>,
    loader_offset: usize,
    folder: &Path,
) -> Result<Vec<Mount>> {
    let loader = CStr::from_bytes_until_nul(content.get(loader_offset..).unwrap_or_default())?;
    let loader = PathBuf::from(OsStr::from_bytes(loader.to_bytes()));
    replace_name(&mut content[loader_offset..], LOADER)?;
    let mut mounts = vec![(fs::canonicalize(&loader)?, LOADER.into())];
    for ((name, library), letter) in libraries(&loader, program)?.into_iter().zip('a'..) {
        // The table of the needed names comes before the program's other texts.
        let entry = format!("\0{name}\0");
        let offset = content.windows(entry.len()).position(|bytes| bytes == entry.as_bytes());
        let offset = offset.with_context(|| format!("one of its libraries needs {name}"))?;
        // It has the length of the shortest name, `libc.so.6`.
        let target = format!("/outcry/{letter}");
        replace_name(&mut content[offset + 1..], &target)?;
        mounts.push((library, target.into()));
    }
    let copy = folder.join("outcry");
    fs::write(&copy, content).with_context(|| format!("cannot write {}", copy.display()))?;
    fs::set_permissions(&copy, fs::Permissions::from_mode(0o755))?;
    mounts.push((copy, PROGRAM.into()));
    Ok(mounts)
}

/// The name and the file of each library, as `ldd` lists them.
fn libraries(loader: &Path, program: &Path) -> Result<Vec<(String, PathBuf)>> {
    let output = Command::new(loader).arg("--list").arg(program).env_clear().output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    let mut libraries = Vec::new();
    for line in String::from_utf8_lossy(&output.stdout).lines() {
        if let Some((name, rest)) = line.trim().split_once(" => ")
            && let Some((file, _address)) = rest.rsplit_once(" (")
            && Path::new(name) != loader
        {
            libraries.push((name.to_owned(), fs::canonicalize(file)?));
        }
    }
    Ok(libraries)
}

/// Overwrites the zero-terminated text at the start of `bytes`.
fn replace_name(bytes: &mut [u8], name: &str) -> Result<()> {
    let old = CStr::from_bytes_until_nul(bytes)?;
    ensure!(name.len() <= old.count_bytes(), "the name {old:?} is too short to be replaced");
    bytes[..name.len()].copy_from_slice(name.as_bytes());
    bytes[name.len()] = 0;
    Ok(())
}

fn headers(content: &[u8]) -> Option<Headers> {
    fn bytes_at<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
        bytes.get(offset..)?.first_chunk().copied()
    }
    content.strip_prefix(ELF_MAGIC)?;
    let machine = u16::from_le_bytes(bytes_at(content, 18)?);
    let table = content.get(u64::from_le_bytes(bytes_at(content, 32)?).try_into().ok()?..)?;
    let header_bytes = usize::from(u16::from_le_bytes(bytes_at(content, 54)?));
    for index in 0..usize::from(u16::from_le_bytes(bytes_at(content, 56)?)) {
        let header = table.get(index * header_bytes..)?;
        if u32::from_le_bytes(bytes_at(header, 0)?) == INTERPRETER {
            let offset = u64::from_le_bytes(bytes_at(header, 8)?).try_into().ok()?;
            return Some(Headers { machine, loader: Some(offset) });
        }
    }
    Some(Headers { machine, loader: None })
}
