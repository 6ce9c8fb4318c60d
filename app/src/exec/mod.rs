//! `outcry exec`: runs a command in namespaces in which Binance's host names lead to the exchange, and nothing else
//! is reachable (docs/reference/exec.md).
//!
//! This process enters the namespaces, opens their ports and then becomes the command, so signals, the terminal and
//! the exit status need no forwarding. A detached copy stays outside and relays the connections.

mod files;
mod relay;
mod target;

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, anyhow};
use platform::{detach, linux};

use self::relay::Relay;
use self::target::{Target, Variables};
use crate::arguments::Exec;

/// The exit codes of a command that was not started, as `env` has them.
const NOT_ISOLATED: u8 = 125;
const NOT_EXECUTABLE: u8 = 126;
const NOT_FOUND: u8 = 127;

const CA_VARIABLES: [&str; 4] =
    ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];
/// No proxy is reachable.
const PROXY_VARIABLES: [&str; 5] =
    ["http_proxy", "https_proxy", "all_proxy", "ws_proxy", "wss_proxy"];

/// What the relay tells the process in the namespaces: its temporary folder, the bot's variables, and the addresses
/// to listen on.
type Setup = (PathBuf, Variables, Vec<SocketAddr>);

/// Returns only for `--check`, or if the command was not started.
pub fn exec(options: &Exec) -> Result<(), (u8, anyhow::Error)> {
    let alternative = "change its URLs (see `outcry docs start/clients`), or use a Linux container";
    platform::require_linux("isolating a bot", alternative)
        .map_err(|it| (NOT_ISOLATED, it.into()))?;
    if options.check {
        return enter_namespaces().map_err(|it| (NOT_ISOLATED, it));
    }
    let mut command = isolate(options).map_err(|it| (NOT_ISOLATED, it))?;
    let error = command.exec();
    let code = if error.kind() == io::ErrorKind::NotFound { NOT_FOUND } else { NOT_EXECUTABLE };
    let program = command.get_program().display();
    Err((code, anyhow!("cannot start {program}: {error}; check the command after `--`")))
}

fn enter_namespaces() -> Result<()> {
    linux::enter_namespaces().map_err(not_isolated)
}

fn not_isolated(error: io::Error) -> anyhow::Error {
    anyhow!(
        "the bot was not started, because it cannot be isolated: {error}; or change its URLs (see `outcry docs start/clients`)"
    )
}

fn isolate(options: &Exec) -> Result<Command> {
    let exit = linux::exit_descriptor().map_err(not_isolated)?;
    let mut channel = detach::run_detached(|channel| {
        if let Err(error) = stay_outside(options, &channel, exit) {
            let _ = send(&channel, Err(format!("{error:#}")));
        }
    })?;
    enter_namespaces()?;
    channel.write_all(b"\n")?;
    let (program, arguments) = options.command.split_first().context("no command")?;
    let mut bundles = files::certifi_bundles(program);
    bundles.extend(options.access.ca_bundle.iter().cloned());
    let line = BufReader::new(&channel).lines().next().context("the relay has failed")??;
    let (folder, variables, addresses) =
        serde_json::from_str::<Result<Setup, String>>(&line)?.map_err(|it| anyhow!(it))?;
    files::mount(&folder, &bundles)?;
    for address in addresses {
        match relay::listen(address) {
            Err(_) if address.is_ipv6() => {}
            listener => detach::send_descriptor(
                &channel,
                listener.with_context(|| format!("cannot listen on {address}"))?,
            )?,
        }
    }
    let mut command = Command::new(program);
    command
        .args(arguments)
        .envs(variables)
        .envs(CA_VARIABLES.map(|it| (it, folder.join(files::CA))));
    for name in PROXY_VARIABLES {
        command.env_remove(name).env_remove(name.to_uppercase());
    }
    Ok(command)
}

/// The work of the detached copy. It ends with the command.
fn stay_outside(options: &Exec, mut channel: &UnixStream, exit: OwnedFd) -> Result<()> {
    // No demo is started unless the namespaces are allowed.
    channel.read_exact(&mut [0])?;
    let folder = tempfile::Builder::new().prefix("outcry-exec-").tempdir();
    let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
    let target = Target::open(&options.settings, options.url.as_deref(), folder.path())?;
    let relay =
        Relay::new(&target, &options.access.forward, files::write(folder.path(), &target)?)?;
    send(
        channel,
        Ok((folder.path().to_owned(), target.variables_for(&options.access)?, relay.addresses())),
    )?;
    relay.run(std::iter::from_fn(|| detach::receive_descriptor(channel)).collect(), exit)
}

fn send(mut channel: &UnixStream, setup: Result<Setup, String>) -> Result<()> {
    Ok(writeln!(channel, "{}", serde_json::to_string(&setup)?)?)
}
