//! The files that an isolated command sees in place of the system's: host names, and trusted certificates.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, Result};
use platform::linux::mount_over;

use super::target::Target;

pub(super) const CA: &str = "ca.pem";
/// Binance's domains with their hosts. Clients also ask those of other products for their markets.
const HOSTS: [(&str, &str); 7] = [
    (
        "binance.com",
        "api api1 api2 api3 api4 api-gcp ws-api stream stream-sbe fix-oe fix-dc fix-md",
    ),
    ("binance.com", "fapi ws-fapi fstream dapi eapi papi"),
    (
        "binance.com",
        "demo-api demo-ws-api demo-stream demo-stream-sbe demo-fapi demo-fstream demo-dapi",
    ),
    ("binance.vision", "testnet data-api data-stream"),
    ("testnet.binance.vision", "ws-api stream stream-sbe fix-oe fix-dc fix-md"),
    ("binancefuture.com", "testnet stream fstream"),
    ("binance.us", "api ws-api stream"),
];
const NAME_SERVICES: &str = "/etc/nsswitch.conf";
/// The name service cache runs outside, and would return Binance's real addresses.
const NAME_CACHE: &str = "/var/run/nscd/socket";

/// Writes the files into a folder, and returns the certificate for Binance's names.
pub(super) fn write(folder: &Path, target: &Target) -> Result<tls::Identity> {
    let names = HOSTS
        .iter()
        .flat_map(|(domain, hosts)| hosts.split(' ').map(move |it| format!("{it}.{domain}")));
    let names = Vec::from_iter(names);
    let own_name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let hosts = String::from_iter(names.iter().map(|it| format!("127.0.0.1 {it}\n")));
    fs::write(folder.join("hosts"), format!("127.0.0.1 localhost {own_name}\n{hosts}"))?;
    let services = fs::read_to_string(NAME_SERVICES).unwrap_or_default();
    let others =
        Vec::from_iter(services.lines().filter(|it| !it.trim_start().starts_with("hosts")));
    fs::write(folder.join("nsswitch.conf"), others.join("\n") + "\nhosts: files\n")?;
    let (identity, ca) = tls::temporary_identity(&names)?;
    // With the exchange's own CA, BASE_HTTPS works too.
    let own_ca = target.variable("CA_FILE").and_then(|it| fs::read_to_string(it).ok());
    fs::write(folder.join(CA), ca + &own_ca.unwrap_or_default())?;
    Ok(identity)
}

pub(super) fn mount(folder: &Path, bundles: &BTreeSet<PathBuf>) -> Result<()> {
    let optional = [("nsswitch.conf", NAME_SERVICES), ("hosts", NAME_CACHE)]
        .into_iter()
        .filter(|it| Path::new(it.1).exists());
    let of_system =
        optional.chain([("hosts", "/etc/hosts")]).map(|(name, it)| (name, Path::new(it)));
    of_system.chain(bundles.iter().map(|it| (CA, it.as_path()))).try_for_each(|(name, target)| {
        mount_over(&folder.join(name), target)
            .with_context(|| format!("cannot replace the file {} for the bot", target.display()))
    })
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
