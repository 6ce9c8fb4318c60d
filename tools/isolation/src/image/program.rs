//! Makes a Linux build of this program run in any image of its processor.
//!
//! A static build needs nothing. Any other is copied, and the copy names this host's loader and libraries by paths of
//! their own. So no variable is needed, and the bot keeps the libraries of its image.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use bot_runner::image::MOUNTED_PROGRAM;
use platform::process::this_program;

use super::elf;

/// The paths in the container.
const LOADER: &str = "/outcry/ld.so";
const LIBRARY_FOLDER: &str = "/outcry/lib";
/// Docker's name of each processor, Rust's name, and its number in an ELF file.
const PROCESSORS: [(&str, &str, u16); 2] = [("amd64", "x86_64", 62), ("arm64", "aarch64", 183)];
/// The library of the simulated clock loads some of these. Those of an older image do not fit this host's C library.
const C_LIBRARY_PARTS: [&str; 3] = ["libdl.so.2", "libpthread.so.0", "librt.so.1"];

/// A file of the host, and its path in the container.
pub(super) type Mount = (PathBuf, PathBuf);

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
    ensure!(elf::machine(&content) == Some(machine), advice());
    let program = fs::canonicalize(&path)?;
    if elf::is_static(&content) {
        return Ok(vec![(program, MOUNTED_PROGRAM.into())]);
    }
    with_libraries(&program, content, folder).with_context(advice)
}

fn with_libraries(program: &Path, mut content: Vec<u8>, folder: &Path) -> Result<Vec<Mount>> {
    let loader = elf::redirect(&mut content, LOADER, LIBRARY_FOLDER);
    let loader = loader.context("its loader cannot be replaced")?;
    let copy = folder.join("outcry");
    fs::write(&copy, content).with_context(|| format!("cannot write {}", copy.display()))?;
    fs::set_permissions(&copy, fs::Permissions::from_mode(0o755))?;
    let mut mounts =
        vec![(copy, MOUNTED_PROGRAM.into()), (fs::canonicalize(&loader)?, LOADER.into())];
    for (name, file) in libraries(&loader, program)? {
        mounts.push((fs::canonicalize(file)?, Path::new(LIBRARY_FOLDER).join(name)));
    }
    Ok(mounts)
}

/// By name, the libraries that `ldd` lists, and the other parts of the C library.
fn libraries(loader: &Path, program: &Path) -> Result<BTreeMap<String, PathBuf>> {
    let output = Command::new(loader).arg("--list").arg(program).env_clear().output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    let mut libraries = BTreeMap::new();
    for line in String::from_utf8_lossy(&output.stdout).lines() {
        if let Some((name, rest)) = line.trim().split_once(" => ")
            && let Some((file, _address)) = rest.rsplit_once(" (")
            && !name.contains('/')
        {
            libraries.insert(name.to_owned(), PathBuf::from(file));
        }
    }
    let c_library = libraries.get("libc.so.6").context("it does not use glibc")?;
    let parts = C_LIBRARY_PARTS.map(|name| (name.to_owned(), c_library.with_file_name(name)));
    libraries.extend(parts.into_iter().filter(|(_, file)| file.exists()));
    Ok(libraries)
}
