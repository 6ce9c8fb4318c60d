//! The Debian package: the program, and a systemd unit that is not started automatically.

use super::archive::{Entry, MODIFIED_TIME, gzip, read, tar};
use super::parts::{Package, Parts, VERSION};
use anyhow::Result;
use std::fmt::Write;

/// The server's files in `packages/deploy/`, and their paths on Debian.
const UNIT: (&str, &str) =
    ("packages/deploy/outcry.service", "usr/lib/systemd/system/outcry.service");

pub(super) fn make(parts: &Parts<'_>) -> Result<Package> {
    let mut files = vec![
        Entry::program("usr/bin/outcry", &parts.program),
        Entry::file("usr/share/doc/outcry/copyright", copyright(parts)?),
    ];
    if parts.root.join(UNIT.0).is_file() {
        files.push(Entry::file(UNIT.1, read(parts.root, UNIT.0)?));
    }
    let architecture = parts.architecture.debian;
    let control = Entry::file("control", control(architecture, &files));
    let files = gzip(&tar(&with_folders(files))?)?;
    let members = [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", gzip(&tar(&[control])?)?),
        ("data.tar.gz", files),
    ];
    Ok(Package { name: format!("outcry_{VERSION}_{architecture}.deb"), bytes: ar(&members) })
}

fn control(architecture: &str, files: &[Entry]) -> String {
    let kilobytes = files.iter().map(|it| it.bytes.len()).sum::<usize>().div_ceil(1024);
    format!(
        "Package: outcry\n\
         Version: {VERSION}\n\
         Architecture: {architecture}\n\
         Maintainer: The authors of outcry\n\
         Installed-Size: {kilobytes}\n\
         Section: misc\n\
         Priority: optional\n\
         Description: exchange simulator with the API of Binance Spot\n \
         One program that trades with unmodified clients of Binance, for tests of bots. It needs no other\n \
         package.\n"
    )
}

fn copyright(parts: &Parts<'_>) -> Result<Vec<u8>> {
    let mit = read(parts.root, "LICENSE-MIT")?;
    let apache =
        b"\nOr, at your option, the Apache License 2.0: /usr/share/common-licenses/Apache-2.0\n";
    Ok([mit.as_slice(), apache].concat())
}

/// Adds each folder before its content, and prefixes all paths with `./`.
fn with_folders(files: Vec<Entry>) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    for file in files {
        let path = format!("./{}", file.path);
        for (end, _) in path.match_indices('/') {
            let folder = &path[..=end];
            if !entries.iter().any(|it| it.path == folder) {
                entries.push(Entry::folder(folder, 0o755, 0));
            }
        }
        entries.push(Entry { path, ..file });
    }
    entries
}

/// The `ar` archive of a Debian package. Each member has a header of 60 bytes and is padded to an even
/// length.
fn ar(members: &[(&str, Vec<u8>)]) -> Vec<u8> {
    let mut archive = b"!<arch>\n".to_vec();
    for (name, bytes) in members {
        let size = bytes.len();
        let mut line = String::new();
        let _ = writeln!(
            line,
            "{name:<16}{MODIFIED_TIME:<12}{:<6}{:<6}{:<8}{size:<10}`",
            0, 0, 100_644
        );
        archive.extend(line.as_bytes());
        archive.extend(bytes);
        archive.extend((size % 2 == 1).then_some(b'\n'));
    }
    archive
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_comes_once_and_before_its_files() {
        let entries = with_folders(vec![Entry::file("usr/bin/a", ""), Entry::file("usr/b", "")]);
        let paths: Vec<&str> = entries.iter().map(|it| it.path.as_str()).collect();
        assert_eq!(paths, ["./", "./usr/", "./usr/bin/", "./usr/bin/a", "./usr/b"]);
    }

    #[test]
    fn a_member_of_odd_length_is_filled_up() {
        let archive = ar(&[("a", b"odd".to_vec()), ("b", b"even".to_vec())]);
        assert_eq!(archive.len(), 8 + 60 + 4 + 60 + 4);
    }
}
