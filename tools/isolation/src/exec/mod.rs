//! `outcry exec`: runs a command in namespaces in which Binance's host names lead to the exchange, and nothing else
//! is reachable (docs/reference/exec.md).
//!
//! This process enters the namespaces, opens their ports and then becomes the command, so signals, the terminal and
//! the exit status need no forwarding. A detached copy stays outside and relays the connections. In a container
//! without a network, it does the same without namespaces.

mod container;
mod daemons;
mod database_folders;
mod files;
mod hosts;
mod publish;
mod record;
mod refusals;
pub(crate) mod relay;
mod sockets;
mod target;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use bot_runner::folder_view::{EnteredView, ViewFlags, plain_command};
use bot_runner::isolation::{BotAccess, IN_CONTAINER, LocalServer, reject_launcher};
use bot_runner::key::KeyKind;
use bot_runner::{blocked, notice, problems};
use platform::neighbors::{self, Neighbor};
use platform::{detach, linux};
use rustix::process::{Pid, Signal, kill_process};
use tls::trust_files;
use tokio::net::unix::pipe;

pub(crate) use self::container::share_files_of_run;
use self::hosts::{DNS_ADDRESS, Hosts};
use self::record::Record;
use self::refusals::Refusals;
use self::relay::Relay;
use self::sockets::Sockets;
pub(crate) use self::target::exported_addresses;
pub use self::target::{Target, Variables};

/// The exit codes of a command that was not started, as `env` has them.
pub const NOT_ISOLATED: u8 = 125;
const NOT_EXECUTABLE: u8 = 126;
const NOT_FOUND: u8 = 127;

const FOLDER_PREFIX: &str = "outcry-exec-";
/// In that folder, this one has the sockets that take the place of the hidden ones.
const SOCKETS_FOLDER: &str = "sockets";
/// This one has what the bot sees in place of the folders of databases.
const COVERS_FOLDER: &str = "covers";
/// A process that outlives the command by this long gets a notice.
const BACKGROUND_GRACE: Duration = Duration::from_secs(1);
/// No proxy is reachable.
const PROXY_VARIABLES: [&str; 5] =
    ["http_proxy", "https_proxy", "all_proxy", "ws_proxy", "wss_proxy"];

/// What the relay tells the process in the namespaces: its temporary folder, the bot's variables, and the addresses
/// to listen on.
type Setup = (PathBuf, Variables, Vec<SocketAddr>);

/// How the relay recognizes the bot's processes.
enum Members {
    Namespace(String),
    /// In a container, they have this `NAME=VALUE`.
    Variable(String),
}

/// A command to isolate.
pub struct Bot<'a> {
    pub command: &'a [OsString],
    pub access: &'a BotAccess,
    pub key: KeyKind,
    /// The variables of this process that the bot does not inherit.
    pub hidden_variables: &'a [String],
    /// The file for what the bot cannot reach, if another process reports the bot's problems.
    pub blocked_hosts: Option<&'a Path>,
    /// Only a tested bot has a view of the files.
    pub view: &'a ViewFlags,
    /// The servers that a tested bot may lack.
    pub without: &'a [LocalServer],
}

/// Replaces this process with the bot. If that fails, it returns the exit status and the reason.
///
/// `open_target` runs in the relay's process, and gets a temporary folder.
pub fn run(
    bot: &Bot<'_>,
    open_target: impl FnOnce(&Path) -> Result<Target>,
) -> (u8, anyhow::Error) {
    let mut command = match isolate(bot, open_target) {
        Ok(command) => command,
        Err(error) => return (NOT_ISOLATED, error),
    };
    let error = command.exec();
    let code = if error.kind() == io::ErrorKind::NotFound { NOT_FOUND } else { NOT_EXECUTABLE };
    let program = command.get_program().display();
    let advice = bot_runner::start_advice::of(bot.command);
    (code, anyhow!("cannot start {program}: {error}; {advice}"))
}

/// Fails if this command, which may be empty, cannot be isolated here.
pub fn check(command: &[OsString], out: &mut dyn Write) -> Result<()> {
    if !container::is_the_isolation() {
        reject_launcher(command)?;
        return enter_namespaces();
    }
    bind_dns(container::check()?)?;
    writeln!(out, "{IN_CONTAINER}")?;
    Ok(out.flush()?)
}

fn bind_dns(address: SocketAddrV4) -> Result<UdpSocket> {
    relay::when_port_is_free(|| UdpSocket::bind(address)).map_err(|error| {
        let advice = match error.kind() {
            io::ErrorKind::AddrInUse => "a container runs one bot at a time, so end the other one",
            _ => "start the container with `--sysctl net.ipv4.ip_unprivileged_port_start=0`",
        };
        anyhow!(
            "the bot was not started, because DNS cannot be served on {address} ({error}): {advice}"
        )
    })
}

fn enter_namespaces() -> Result<()> {
    linux::enter_namespaces().map_err(not_isolated)
}

fn not_isolated(error: io::Error) -> anyhow::Error {
    anyhow!("the bot was not started, because it cannot be isolated: {error}")
}

fn isolate(bot: &Bot<'_>, open_target: impl FnOnce(&Path) -> Result<Target>) -> Result<Command> {
    let exit = linux::exit_descriptor(std::process::id()).map_err(not_isolated)?;
    let is_in_container = container::is_the_isolation();
    // A daemon in such a container has no network either.
    if !is_in_container {
        reject_launcher(bot.command)?;
    }
    let daemon_sockets = daemons::find_sockets();
    let sockets = &if bot.view.is_given() && !is_in_container {
        Sockets::find(&bot.view.shared(), &daemon_sockets)?
    } else {
        Sockets::default()
    };
    let (relay_exit, while_relay_runs) = io::pipe()?;
    let mut channel = detach::run_detached(move |channel| {
        if let Err(error) = stay_outside(bot, open_target, sockets, is_in_container, &channel, exit)
        {
            let _ = send(&channel, Err(format!("{error:#}")));
        }
        drop(while_relay_runs);
    })?;
    let published = bot.access.publish.iter().copied();
    let published = published.filter(|port| !is_in_container || port.outer != port.inner);
    let published = publish::Listeners::open(published)?;
    let view = bot.view.enter(bot.command)?;
    let dns_address = if is_in_container {
        container::check()?
    } else {
        enter_namespaces().map(|()| DNS_ADDRESS)?
    };
    let dns_socket = bind_dns(dns_address)?;
    writeln!(channel, "{}", neighbors::own_network_namespace()?)?;
    let line = BufReader::new(&channel).lines().next().context("the relay has failed")??;
    let (folder, variables, addresses) =
        serde_json::from_str::<Result<Setup, String>>(&line)?.map_err(|it| anyhow!(it))?;
    let mut replacements = folder.join(SOCKETS_FOLDER);
    if let Some(view) = &view {
        let mut shared = sockets.of_system.clone();
        shared.push(std::fs::canonicalize(&folder)?);
        replacements = view.mount(&shared, &replacements)?;
        sockets.hide(&replacements)?;
    }
    let program = bot.command.first().context("no command")?;
    let mut bundles =
        if is_in_container { BTreeSet::new() } else { files::certifi_bundles(program) };
    // The command may start in a copy of the current folder.
    bundles.extend(bot.access.ca_bundle.iter().flat_map(std::path::absolute));
    let mut command = match &view {
        Some(view) => view.command(bot.command)?,
        None => plain_command(bot.command)?,
    };
    for name in bot.hidden_variables {
        command.env_remove(name);
    }
    command.envs(variables);
    if let Some(bot_folder) = &bot.access.bot_folder {
        command.current_dir(bot_folder).env("PWD", bot_folder);
    }
    if is_in_container {
        container::trust(&folder, &bundles, &mut command)?;
        // Only `certify` and `backtest` name this file.
        if bot.blocked_hosts.is_some() {
            share_files_of_run()?;
        }
    } else {
        files::mount(&folder, &bundles, &mut command)?;
        daemons::hide(&daemon_sockets, &folder, &mut command)?;
        if view.as_ref().is_some_and(EnteredView::has_layers) {
            sockets.cover_databases(&replacements, &folder.join(COVERS_FOLDER))?;
        }
    }
    detach::send_descriptor(&channel, dns_socket)?;
    if !is_in_container {
        for socket in refusals::open_sockets() {
            detach::send_descriptor(&channel, socket)?;
        }
    }
    for address in addresses {
        match relay::listen(address) {
            // A sandbox may allow only 127.0.0.0/8. Binance's names work without the others.
            Err(_) if address.is_ipv6() || !address.ip().is_loopback() => {}
            listener => detach::send_descriptor(
                &channel,
                listener.with_context(|| format!("cannot listen on {address}"))?,
            )?,
        }
    }
    // The relay takes descriptors until the last copy of the channel is closed.
    drop(channel);
    published.serve(relay_exit)?;
    for name in PROXY_VARIABLES {
        command.env_remove(name).env_remove(name.to_uppercase());
    }
    Ok(command)
}

/// The work of the detached copy. It ends with the last process in the namespaces.
fn stay_outside(
    bot: &Bot<'_>,
    open_target: impl FnOnce(&Path) -> Result<Target>,
    sockets: &Sockets,
    is_in_container: bool,
    channel: &UnixStream,
    exit: OwnedFd,
) -> Result<()> {
    // No demo is started unless the namespaces are allowed.
    let namespace = BufReader::new(channel).lines().next().context("no namespaces")??;
    // The name marks the bot's processes. On simulated time, its random part can be the same in another container.
    let folder = platform::temporary::folder(&format!("{FOLDER_PREFIX}{}-", std::process::id()));
    let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
    let target = open_target(folder.path())?;
    let real_hosts = std::fs::read(hosts::FILE).unwrap_or_default();
    let hosts = Hosts::with(&bot.access.extra_host, &String::from_utf8_lossy(&real_hosts));
    let identity = files::write(folder.path(), &target, &hosts)?;
    let mut relay = Relay::new(&target, &bot.access.forward, &hosts.alias_addresses(), identity)?;
    let members = if is_in_container {
        relay.keep_only_binance_ports();
        let ca_file = files::trust_folder(folder.path()).join(trust_files::CA);
        Members::Variable(format!("{}={}", trust_files::CA_VARIABLES[0], ca_file.display()))
    } else {
        Members::Namespace(namespace)
    };
    let own_record = folder.path().join("blocked-hosts");
    let without = bot.blocked_hosts.map(|_| bot.without.to_vec());
    let record = Arc::new(Record::open(bot.blocked_hosts.unwrap_or(&own_record), without)?);
    let replacements = sockets.listen(&folder.path().join(SOCKETS_FOLDER))?;
    let lists_problems = bot.blocked_hosts.is_none();
    let earlier_problems = if lists_problems { target.problems() } else { Vec::new() };
    send(
        channel,
        Ok((
            folder.path().to_owned(),
            target.variables_for(bot.access, bot.key)?,
            relay.addresses(),
        )),
    )?;
    let dns_socket = UdpSocket::from(detach::receive_descriptor(channel).context("no sockets")?);
    dns_socket.set_nonblocking(true)?;
    let (raw_sockets, listeners) =
        std::iter::from_fn(|| detach::receive_descriptor(channel)).partition(refusals::is_own);
    let on_localhost =
        relay.addresses().into_iter().filter(|address| address.ip() == Ipv4Addr::LOCALHOST);
    let mut known_ports = BTreeSet::from_iter(on_localhost.map(|address| address.port()));
    known_ports.extend(bot.access.publish.iter().map(|port| port.inner));
    relay::runtime()?.block_on(async {
        let dns_socket = tokio::net::UdpSocket::from_std(dns_socket)?;
        tokio::spawn(hosts.serve_dns(dns_socket, Arc::clone(&record)));
        let refusals = Refusals::spawn(raw_sockets, known_ports, Arc::clone(&record))?;
        let replacements = replacements.spawn(&record)?;
        relay.spawn(listeners)?;
        pipe::Receiver::from_owned_fd_unchecked(exit)?.readable().await?;
        refusals.record_waiting();
        replacements.record_waiting(&record);
        record.mark_complete();
        if lists_problems {
            let mut found = blocked::read(&own_record);
            found.extend(problems::since(target.problems(), &earlier_problems));
            // The reader of the command's output may be gone.
            let _ = io::stderr().write_all(problems::text(&found).as_bytes());
        }
        // What a run of `certify` or `backtest` leaves behind would reach the exchange of the next run.
        if is_in_container && !lists_problems {
            kill_all(&members);
        }
        wait_for_background(&members).await
    })
}

/// Waits for the processes that the command has left behind, such as a bot that a script starts with `&`.
async fn wait_for_background(members: &Members) -> Result<()> {
    // After Ctrl-C, the children are usually ending too.
    if let Ok(result) = tokio::time::timeout(BACKGROUND_GRACE, wait_until_empty(members)).await {
        return result;
    }
    let names = Vec::from_iter(
        processes_of(members).map(|process| format!("{} ({})", process.name, process.id)),
    );
    if names.is_empty() {
        return Ok(());
    }
    notice(&format!(
        "the command has ended; these processes stay isolated and connected until they end: {}",
        names.join(", ")
    ));
    // Whoever reads the command's output waits until every copy of it is closed.
    rustix::stdio::dup2_stderr(File::options().write(true).open("/dev/null")?)?;
    wait_until_empty(members).await
}

/// It needs no timer. Under `certify` this process may have the bot's simulated clock, which stops with the run.
async fn wait_until_empty(members: &Members) -> Result<()> {
    while let Some(process) = processes_of(members).next() {
        match linux::exit_descriptor(process.id) {
            Ok(exit) => pipe::Receiver::from_owned_fd_unchecked(exit)?.readable().await?,
            Err(_) if process.network_namespace().is_none() => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

fn kill_all(members: &Members) {
    for process in
        processes_of(members).filter_map(|process| Pid::from_raw(process.id.cast_signed()))
    {
        // It may have ended just now.
        let _ = kill_process(process, Signal::KILL);
    }
}

fn processes_of(members: &Members) -> impl Iterator<Item = Neighbor> {
    neighbors::all().filter(move |process| match members {
        Members::Namespace(namespace) => {
            process.network_namespace().as_ref() == Some(namespace)
                && process.name.as_bytes() != publish::PROCESS_NAME.to_bytes()
        }
        Members::Variable(variable) => process.has_variable(variable.as_bytes()),
    })
}

fn send(mut channel: &UnixStream, setup: Result<Setup, String>) -> Result<()> {
    Ok(writeln!(channel, "{}", serde_json::to_string(&setup)?)?)
}
