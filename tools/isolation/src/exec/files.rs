//! The files that an isolated command sees in place of the system's: host names, and trusted certificates.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, Result};
use platform::linux::mount_over;
use tls::trust_files::{self, CA, JAVA_CA};

use super::hosts::{self, DNS_ADDRESS, Hosts};
use super::target::Target;

/// The distributions' files of trusted CAs. libcurl and GnuTLS read only those.
const SYSTEM_BUNDLES: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];
const NAME_SERVICES: &str = "/etc/nsswitch.conf";
/// The name service cache runs outside, and would return Binance's real addresses.
const NAME_CACHE: &str = "/var/run/nscd/socket";

/// Writes the files into a folder, and returns the certificate for the hosts.
pub(super) fn write(folder: &Path, target: &Target, hosts: &Hosts) -> Result<tls::Identity> {
    fs::write(folder.join("hosts"), hosts.file())?;
    let services = fs::read_to_string(NAME_SERVICES).unwrap_or_default();
    let others =
        Vec::from_iter(services.lines().filter(|line| !line.trim_start().starts_with("hosts")));
    fs::write(folder.join("nsswitch.conf"), others.join("\n") + "\nhosts: files dns\n")?;
    // A name that fails is tried again in the search domain. This one keeps that from counting as a second lookup.
    fs::write(
        folder.join("resolv.conf"),
        format!("nameserver {}\nsearch invalid\n", DNS_ADDRESS.ip()),
    )?;
    let (identity, ca) = tls::temporary_identity(&hosts.names())?;
    // With the exchange's own CA, BASE_HTTPS works too.
    let own_ca = target.variable("CA_FILE").and_then(|file| fs::read_to_string(file).ok());
    trust_files::write(&trust_folder(folder), &(ca + &own_ca.unwrap_or_default()))?;
    Ok(identity)
}

pub(super) fn trust_folder(folder: &Path) -> PathBuf {
    folder.join("trust")
}

/// Replaces the system's files and these further files of CAs, and names the CA in the command's variables.
pub(super) fn mount(
    folder: &Path,
    bundles: &BTreeSet<PathBuf>,
    command: &mut Command,
) -> Result<()> {
    let replace = |target: &Path, source: PathBuf| {
        mount_over(&source, target)
            .with_context(|| format!("cannot replace the file {} for the bot", target.display()))
    };
    replace(Path::new(hosts::FILE), folder.join("hosts"))?;
    let trust_folder = trust_folder(folder);
    let of_names = [
        (NAME_SERVICES, folder.join("nsswitch.conf")),
        (NAME_CACHE, folder.join("hosts")),
        ("/etc/resolv.conf", folder.join("resolv.conf")),
    ];
    let of_system = SYSTEM_BUNDLES.map(|bundle| (bundle, trust_folder.join(CA)));
    for (target, source) in of_names.into_iter().chain(of_system) {
        if Path::new(target).exists() {
            replace(Path::new(target), source)?;
        }
    }
    for bundle in bundles {
        let is_of_java = fs::read(bundle).is_ok_and(|bytes| tls::java::is_trust_store(&bytes));
        replace(bundle, trust_folder.join(if is_of_java { JAVA_CA } else { CA }))?;
    }
    command.envs(trust_files::variables(&trust_folder));
    Ok(())
}

/// Finds the file of the Python package certifi, the only one that ccxt trusts. It looks in the Python of the
/// program, in that of the path, and in the virtual environments that a script or `uv run` would activate.
pub(super) fn certifi_bundles(program: &OsStr) -> BTreeSet<PathBuf> {
    let file = platform::process::find_program(program.into());
    let is_python =
        |it: &PathBuf| it.file_name().is_some_and(|it| it.to_string_lossy().starts_with("python"));
    let python =
        file.clone().filter(is_python).or_else(|| interpreter(file.as_ref()?).filter(is_python));
    let asked = Command::new(python.unwrap_or("python3".into()))
        .args(["-c", "import certifi; print(certifi.where())"])
        .output();
    let asked = asked.map(|it| PathBuf::from(String::from_utf8_lossy(&it.stdout).trim_end()));
    let beside = file.as_deref().and_then(Path::parent).unwrap_or(Path::new("."));
    let environments = [".venv", "venv"].into_iter().flat_map(|it| [it.into(), beside.join(it)]);
    let environments = environments
        .chain([beside.join("..")])
        .chain(env::var_os("VIRTUAL_ENV").map(PathBuf::from));
    let versions = environments.flat_map(|it| fs::read_dir(it.join("lib"))).flatten().flatten();
    let installed = versions.map(|it| it.path().join("site-packages/certifi/cacert.pem"));
    installed.chain(asked).filter_map(|it| it.canonicalize().ok()).collect()
}

/// The program that a script's first line names.
fn interpreter(script: &Path) -> Option<PathBuf> {
    let line = BufReader::new(fs::File::open(script).ok()?.take(256)).lines().next()?.ok()?;
    line.strip_prefix("#!")?.split_whitespace().find(|it| !it.ends_with("/env")).map(PathBuf::from)
}
