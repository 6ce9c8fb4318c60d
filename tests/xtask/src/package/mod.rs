//! `cargo xtask package`: builds the installable packages in `dist/`. Nothing is downloaded or published, and
//! the same tree produces the same bytes.

mod archive;
mod deb;
mod image;
mod npm;
mod parts;
mod program;
mod wheel;

use anyhow::{Context, Result, bail, ensure};
use parts::{Architecture, MACOS, Package, Parts};
use std::env::consts::ARCH;
use std::fs;
use std::path::{Path, PathBuf};

/// The name of a package kind, and the function that builds it.
type Kind = (&'static str, fn(&Parts<'_>) -> Result<Package>);

const KINDS: [Kind; 4] =
    [("wheel", wheel::make), ("npm", npm::make), ("image", image::make), ("deb", deb::make)];

/// The source of the program in the packages.
#[derive(Clone, Copy)]
pub(crate) enum Source<'a> {
    /// The path of an existing program.
    Program(&'a str),
    /// A build for a Rust target, or for this machine if there is no `target`.
    Build { target: Option<&'a str> },
}

const X86_64: Architecture =
    Architecture { machine: "x86_64", node: "x64", debian: "amd64", system: "linux" };
const AARCH64: Architecture =
    Architecture { machine: "aarch64", node: "arm64", debian: "arm64", system: "linux" };
const MAC_ARM: Architecture = Architecture { system: MACOS, ..AARCH64 };
const MAC_INTEL: Architecture = Architecture { system: MACOS, ..X86_64 };
const LINUX_KINDS: [&str; 2] = ["image", "deb"];

/// Builds the `wanted` packages, or all if the list is empty.
pub(crate) fn run(root: &Path, source: Source<'_>, wanted: &[&str]) -> Result<()> {
    if let Some(unknown) = wanted.iter().find(|it| !KINDS.iter().any(|(kind, _)| kind == *it)) {
        let known = KINDS.map(|(kind, _)| kind).join(", ");
        bail!("there is no package `{unknown}`; there are {known}");
    }
    let path = match source {
        Source::Program(given) => PathBuf::from(given),
        Source::Build { target } => program::build(root, target)?,
    };
    let program = fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
    let architecture = architecture(&program)?;
    // The wheel's tags, the image and the deb all promise that the program needs no library.
    ensure!(
        architecture.system == MACOS
            || is_static(&program).context("the program's ELF headers are damaged")?,
        "{} is linked dynamically: leave --program out, and a static program is built",
        path.display()
    );
    let folder = folder(architecture);
    fs::create_dir_all(root.join(&folder)).with_context(|| format!("cannot make {folder}"))?;
    if let Source::Build { .. } = source {
        program::keep(&path, &root.join(&folder))?;
    }
    let parts = Parts { root, program, architecture };
    for (kind, make) in KINDS {
        if architecture.system == MACOS && LINUX_KINDS.contains(&kind) {
            ensure!(
                !wanted.contains(&kind),
                "the package `{kind}` needs a program for Linux: build it there"
            );
        } else if wanted.is_empty() || wanted.contains(&kind) {
            let Package { name, bytes } = make(&parts)?;
            fs::write(root.join(&folder).join(&name), &bytes)
                .with_context(|| format!("cannot write {name}"))?;
            let sum = archive::hex(&archive::sha256(&bytes));
            println!("{folder}/{name}  {:.1} MB  sha256 {sum}", bytes.len() as f64 / 1e6);
        }
    }
    Ok(())
}

/// Packages for other architectures get their own folder, because some have the same file name.
fn folder(architecture: Architecture) -> String {
    match architecture.machine {
        ARCH => "dist".to_owned(),
        _ => format!("dist/{}", architecture.debian),
    }
}

/// Reads the architecture from the program's ELF or Mach-O header.
fn architecture(program: &[u8]) -> Result<Architecture> {
    match program.get(..20) {
        Some([0x7f, b'E', b'L', b'F', .., 0x3e, 0]) => Ok(X86_64),
        Some([0x7f, b'E', b'L', b'F', .., 0xb7, 0]) => Ok(AARCH64),
        Some([0xcf, 0xfa, 0xed, 0xfe, 0x0c, ..]) => Ok(MAC_ARM),
        Some([0xcf, 0xfa, 0xed, 0xfe, 0x07, ..]) => Ok(MAC_INTEL),
        _ => {
            bail!("packages take a program of Linux or macOS for x86-64 or arm64, and this is none")
        }
    }
}

/// Whether a 64-bit ELF program names no dynamic loader. `None` if its headers are cut short.
fn is_static(program: &[u8]) -> Option<bool> {
    const PT_INTERP: u32 = 3;
    const PROGRAM_HEADER_LENGTH: usize = 56;
    let offset = usize::from_le_bytes(*program.get(32..)?.first_chunk()?);
    let count = u16::from_le_bytes(*program.get(56..)?.first_chunk()?);
    let (headers, _) = program.get(offset..)?.as_chunks::<PROGRAM_HEADER_LENGTH>();
    let headers = headers.get(..usize::from(count))?;
    Some(!headers.iter().any(|header| header.starts_with(&PT_INTERP.to_le_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_processor_is_read_from_the_program() {
        let head = |machine: u8| [b"\x7fELF".as_slice(), &[0; 14], &[machine, 0]].concat();
        assert_eq!(architecture(&head(0x3e)).unwrap(), X86_64);
        assert_eq!(architecture(&head(0xb7)).unwrap(), AARCH64);
        assert_eq!(
            architecture(&[b"\xcf\xfa\xed\xfe\x0c\0\0\x01", &[0; 12][..]].concat()).unwrap(),
            MAC_ARM
        );
        assert!(architecture(&head(0x28)).is_err());
        assert!(architecture(b"#!/bin/sh").is_err());
    }

    #[test]
    fn a_program_with_a_dynamic_loader_is_not_static() {
        let mut program = [0; 64 + 2 * 56];
        program[32] = 64;
        program[56] = 2;
        // A static program that is position independent has PT_DYNAMIC too.
        program[64] = 2;
        assert_eq!(is_static(&program), Some(true));
        program[64 + 56] = 3;
        assert_eq!(is_static(&program), Some(false));
        assert_eq!(is_static(&program[..150]), None);
    }
}
