//! A container without a network is isolated already, so `exec` needs no namespaces there. It cannot mount files, so
//! Binance's names come from its DNS server, and the CA from variables.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use bot_runner::image::MOUNTED_PROGRAM;
use tls::trust_files;

use super::hosts::DNS_ADDRESS;
use super::{daemons, files};

const RESOLVER_FILE: &str = "/etc/resolv.conf";
/// The C library uses only the first ones.
const NAME_SERVERS_MAX: usize = 3;
/// What follows this line in a file of CAs is of an earlier run.
const CA_MARKER: &str = "\n# The CA of outcry exec\n";
/// The variables with which `certify` and `backtest` name the files of one run, and the modes that let any user use them.
const FILES_OF_RUN: [(&str, u32); 3] =
    [("SKIP_IDLE_CLOCK", 0o666), ("BOT_DIR", 0o777), ("PEM_ED", 0o644)];

/// Whether this process has no network but loopback, and cannot make namespaces. Those are better where they are
/// allowed, because each bot then has its own ports. But they have only one user, and root in an image may start its bot as
/// another.
pub(super) fn is_the_isolation() -> bool {
    let is_root_of_image =
        rustix::process::geteuid().is_root() && sdk::this_program() == Path::new(MOUNTED_PROGRAM);
    platform::container::outer_interfaces().is_ok_and(|names| names.is_empty())
        && (is_root_of_image || !platform::linux::may_enter_namespaces())
}

/// Fails if a bot could leave the container, or could not look up names. Returns the address for the DNS server.
pub(super) fn check() -> Result<SocketAddrV4> {
    if let Some(socket) = daemons::find_outer_socket() {
        bail!(
            "the bot was not started, because it could leave its container through {}: do not mount that socket",
            socket.display()
        );
    }
    // Without the file, the name server is on 127.0.0.1.
    let settings = fs::read_to_string(RESOLVER_FILE).unwrap_or_default();
    if let Some(address) = local_name_server(&settings) {
        return Ok(SocketAddrV4::new(address, DNS_ADDRESS.port()));
    }
    let own_first = format!("nameserver {}\n{settings}", DNS_ADDRESS.ip());
    ensure!(
        is_mounted_file(RESOLVER_FILE.as_ref()) && fs::write(RESOLVER_FILE, own_first).is_ok(),
        "the bot was not started, because it could not look up Binance's names: start its container with \
         `--dns 127.0.0.1`, or mount an empty file at {RESOLVER_FILE}"
    );
    Ok(DNS_ADDRESS)
}

/// A query to a server that has no route fails at once, and goes to the next one.
fn local_name_server(settings: &str) -> Option<Ipv4Addr> {
    let servers = settings.lines().filter_map(|line| line.strip_prefix("nameserver"));
    let servers = Vec::from_iter(servers.filter_map(|rest| rest.split_whitespace().next()));
    let addresses = servers.iter().take(NAME_SERVERS_MAX).filter_map(|server| server.parse().ok());
    addresses.chain(servers.is_empty().then_some(*DNS_ADDRESS.ip())).find(Ipv4Addr::is_loopback)
}

/// An engine mounts a file of its own for each container, so changing it changes nothing else.
fn is_mounted_file(path: &Path) -> bool {
    let own = fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file);
    let folder = path.parent().and_then(|folder| fs::metadata(folder).ok());
    own.zip(folder).is_some_and(|(own, folder)| own.dev() != folder.dev())
}

/// Many images start as root, and then run their bot as another user.
pub(crate) fn share_files_of_run() -> Result<()> {
    if !rustix::process::geteuid().is_root() {
        return Ok(());
    }
    for (variable, mode) in FILES_OF_RUN {
        if let Some(path) = std::env::var_os(variable) {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode))
                .with_context(|| format!("cannot give other users access to {}", path.display()))?;
        }
    }
    Ok(())
}

/// Makes the command trust the CA in `folder`, and adds that CA to these files.
pub(super) fn trust(
    folder: &Path,
    bundles: &BTreeSet<PathBuf>,
    command: &mut Command,
) -> Result<()> {
    let trust_folder = files::trust_folder(folder);
    command.envs(trust_files::variables(&trust_folder));
    command.envs([trust_files::python_variable(&trust_folder)]);
    // A name that fails is tried again in the search domain. This one keeps that from counting as a second lookup.
    command.env("LOCALDOMAIN", "invalid");
    let ca = fs::read_to_string(trust_folder.join(trust_files::CA))?;
    for bundle in bundles {
        let add = |text: String| {
            let own = text.split(CA_MARKER).next().unwrap_or_default();
            fs::write(bundle, [own, CA_MARKER, &ca].concat())
        };
        fs::read_to_string(bundle).and_then(add).with_context(|| {
            format!(
                "--ca-bundle {}: in a container it must be a PEM file that this user can change",
                bundle.display()
            )
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_server_that_the_resolver_asks_is_taken() {
        let remote = "nameserver 192.0.2.1\n";
        for (settings, expected) in [
            (String::new(), Some([127, 0, 0, 1])),
            ("# nameserver 192.0.2.1\nsearch a.test\n".to_owned(), Some([127, 0, 0, 1])),
            (format!("{remote}nameserver\t127.0.0.11 # own\r\n"), Some([127, 0, 0, 11])),
            (format!("{}nameserver 127.0.0.1\n", remote.repeat(3)), None),
            ("nameserver 2001:db8::1\n".to_owned(), None),
        ] {
            assert_eq!(local_name_server(&settings), expected.map(Ipv4Addr::from), "{settings}");
        }
    }
}
