//! Writes the record of what the bot could not reach (`bot_runner::blocked`), and prints each host once.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bot_runner::blocked::{IN_USE, OWN};
use bot_runner::isolation::LocalServer;
use bot_runner::notice;
use bot_runner::problems::Problem;
use platform::listeners;

const PRINTED_HOSTS_MAX: usize = 20;
const ATTEMPTS_MAX: usize = 100_000;
/// The most addresses for which the machine's listeners are read.
const EXAMINED_MAX: usize = 1_000;
/// The ports of the system's own services: SSH, mail, DNS, RPC, printing and LLMNR.
const SYSTEM_PORTS: [u16; 6] = [22, 25, 53, 111, 631, 5355];

pub(super) struct Record {
    file: File,
    /// The servers that a tested bot may lack. `None` if the bot is not tested.
    without: Option<Vec<LocalServer>>,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    printed: BTreeSet<String>,
    attempts: usize,
    examined: BTreeSet<SocketAddr>,
    in_use: BTreeSet<String>,
    /// Those on which the bot has had a server of its own.
    own_ports: BTreeSet<u16>,
}

impl Record {
    pub(super) fn open(path: &Path, without: Option<Vec<LocalServer>>) -> io::Result<Record> {
        let file = File::options().create(true).read(true).append(true).open(path)?;
        // On a file system without locks, a reader may only miss the last line.
        let _ = file.lock_shared();
        Ok(Record { file, without, seen: Mutex::default() })
    }

    /// Adds a name that did not resolve, or a socket on which no server listens.
    pub(super) fn add(&self, host: &str) {
        self.add_attempt(host, false);
    }

    pub(super) fn add_refused(&self, address: SocketAddr) {
        let port = address.port();
        let mut seen = self.seen();
        let is_new = seen.examined.len() < EXAMINED_MAX && seen.examined.insert(address);
        let may_be_lacked = is_new
            && !seen.own_ports.contains(&port)
            && !SYSTEM_PORTS.contains(&port)
            && self
                .without
                .as_ref()
                .is_some_and(|without| !without.contains(&LocalServer::Port(port)));
        drop(seen);
        self.add_attempt(&name_of(address), may_be_lacked && has_listener(address));
    }

    /// Notes that a server in the bot's own network has accepted a connection.
    pub(super) fn add_accepted(&self, address: SocketAddr) {
        let mut seen = self.seen();
        seen.own_ports.insert(address.port());
        let host = name_of(address);
        if seen.in_use.remove(&host) {
            self.write_line(&format!("{OWN}{host}"));
        }
    }

    /// Adds a socket that is in use outside.
    pub(super) fn add_socket(&self, path: &Path) {
        let names_it = |server: &LocalServer| match server {
            LocalServer::Socket(named) => {
                fs::canonicalize(named).is_ok_and(|named| path.starts_with(named))
            }
            LocalServer::Port(_) => false,
        };
        let is_lacked = self.without.as_ref().is_some_and(|without| !without.iter().any(names_it));
        self.add_attempt(&path.to_string_lossy(), is_lacked);
    }

    fn add_attempt(&self, host: &str, is_lacked: bool) {
        let mut seen = self.seen();
        if is_lacked && seen.in_use.insert(host.to_owned()) {
            self.write_line(&format!("{IN_USE}{host}"));
        }
        if seen.attempts == ATTEMPTS_MAX {
            return;
        }
        seen.attempts += 1;
        self.write_line(host);
        if seen.printed.len() < PRINTED_HOSTS_MAX && seen.printed.insert(host.to_owned()) {
            let Problem { text, advice, .. } = if is_lacked {
                Problem::of_blocked_server(host, 1)
            } else {
                Problem::of_blocked_host(host, 1)
            };
            notice(&format!("{text}: {advice}"));
        }
    }

    fn write_line(&self, line: &str) {
        // Without it the list at the end lacks this attempt, which must not end the bot's DNS.
        let _ = (&self.file).write_all(format!("{line}\n").as_bytes());
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tells readers that it has all attempts of the command.
    pub(super) fn mark_complete(&self) {
        // The lock also ends with this process.
        let _ = self.file.unlock();
    }
}

fn name_of(address: SocketAddr) -> String {
    if address.ip().is_loopback() {
        format!("localhost:{}", address.port())
    } else {
        address.to_string()
    }
}

/// Whether a server of this machine would have accepted the connection.
fn has_listener(address: SocketAddr) -> bool {
    // Only an address of this machine can be bound.
    if UdpSocket::bind((address.ip(), 0)).is_err() {
        return false;
    }
    listeners::tcp().iter().any(|listener| {
        let takes_any = listener.ip().is_unspecified() && (listener.is_ipv6() || address.is_ipv4());
        listener.port() == address.port() && (takes_any || listener.ip() == address.ip())
    })
}
