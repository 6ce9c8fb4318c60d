//! A `nats-server` on loopback, for the tests of the fan-out.

use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io};

use sdk::{Process, ReservedPort};

use crate::wait::{TIMEOUT, until};

/// Kills the server when standard input ends, so that no server outlives a test that was killed.
const GUARD: &str = r#""$@" & server=$!; read -r _; kill -9 $server; wait $server 2>/dev/null"#;

/// A server. It is killed when this is dropped.
pub struct Nats {
    pub port: u16,
    guard: Process,
    reserved: ReservedPort,
}

impl Nats {
    /// Looks on the PATH, and where `.ci/tools` and Debian install it.
    pub fn program() -> Option<PathBuf> {
        let cache = env::var_os("XDG_CACHE_HOME").filter(|it| !it.is_empty()).map(PathBuf::from);
        let cache = cache.or_else(|| Some(env::home_dir()?.join(".cache")));
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).chain(cache.map(|it| it.join("outcry/bin")));
        let folders = folders.chain([PathBuf::from("/usr/sbin")]);
        folders.map(|it| it.join("nats-server")).find(|it| it.is_file())
    }

    /// Starts [`Nats::program`] with its log in `folder`, and waits until it listens. `store` is the folder of
    /// its streams; without one it has no JetStream. `more` are further arguments.
    pub fn start(
        program: &Path,
        folder: &Path,
        store: Option<&Path>,
        more: &[&str],
    ) -> io::Result<Nats> {
        let reserved = ReservedPort::take()?;
        let port = reserved.address.port();
        let mut command = Command::new("sh");
        command.args(["-c", GUARD, "sh"]).arg(program).process_group(0);
        // Its default is to listen on all addresses.
        command.args(["--addr", "127.0.0.1", "--port", &port.to_string()]);
        if let Some(store) = store {
            command.args(["--jetstream", "--store_dir"]).arg(store);
        }
        let guard = Process::spawn(command.args(more), &folder.join("nats.log"))?;
        let nats = Nats { port, guard, reserved };
        until("nats-server listens", || {
            TcpStream::connect(nats.address()).map_err(|_| nats.guard.output())
        });
        Ok(nats)
    }

    pub fn address(&self) -> SocketAddr {
        self.reserved.address
    }

    /// `kill -9`.
    pub fn kill(&mut self) {
        self.guard.stop(TIMEOUT);
    }
}

impl Drop for Nats {
    fn drop(&mut self) {
        self.kill();
    }
}
