//! A PostgreSQL server in a temporary folder, reached through a socket in that folder.

use std::fs::{self, File};
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use sdk::ReservedPort;
use test_support::until;

const CERTIFICATE: &str = include_str!("../../../../system/src/serve/feed_live/certificate.pem");
const KEY: &str = include_str!("../../../../system/src/serve/feed_live/key.pem");

/// Stops the server as a crash would when the script's input closes, which also happens if the test dies.
const GUARD: &str = "\"$@\" & server=$!; cat; kill -QUIT $server; wait $server";
const POOLER_GUARD: &str = "\"$@\" & pooler=$!; cat; kill -KILL $pooler";
/// The user `nobody`, for machines without a database user.
const NOBODY: u32 = 65_534;

pub(super) struct Postgres {
    folder: tempfile::TempDir,
    programs: PathBuf,
    /// The user and group that it runs as, because it will not run as root.
    user: Option<(u32, u32)>,
    server: Option<Child>,
    options: Vec<String>,
    /// Its TCP port, which stays reserved across restarts.
    port: Option<ReservedPort>,
}

impl Postgres {
    /// Starts a server. Reports a skip and returns `None` if PostgreSQL is not installed.
    pub(super) fn start() -> Option<Postgres> {
        let mut postgres = Postgres::make()?;
        postgres.resume();
        Some(postgres)
    }

    /// Starts a server that also accepts TLS, with the certificate of the feed's tests. Also returns its port.
    pub(super) fn start_encrypted() -> Option<(Postgres, u16)> {
        let mut postgres = Postgres::make()?;
        for (name, text) in [("certificate", CERTIFICATE), ("key", KEY)] {
            let path = postgres.folder.path().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
            if let Some((user, group)) = postgres.user {
                chown(&path, Some(user), Some(group)).unwrap();
            }
        }
        let folder = postgres.folder.path().display().to_string();
        let port = postgres.port.insert(ReservedPort::take().unwrap()).address.port();
        postgres.options = vec![
            "ssl=on".to_owned(),
            format!("ssl_cert_file={folder}/certificate"),
            format!("ssl_key_file={folder}/key"),
            "listen_addresses=127.0.0.1".to_owned(),
            format!("port={port}"),
        ];
        postgres.resume();
        Some((postgres, port))
    }

    /// Runs statements with psql, and returns their output.
    pub(super) fn psql(&self, url: &str, statements: &str) -> String {
        // The folder on the path may have links to only some of the programs.
        let initdb = self.programs.join("initdb").canonicalize().unwrap();
        let mut psql = Command::new(initdb.with_file_name("psql"));
        let done = psql.args([url, "-XAtqc", statements]).output().unwrap();
        assert!(done.status.success(), "{statements}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8(done.stdout).unwrap().trim().to_owned()
    }

    /// Replaces `pg_hba.conf`, and restarts the server.
    pub(super) fn admit(&mut self, rules: &str) {
        self.kill();
        fs::write(self.data().join("pg_hba.conf"), rules).unwrap();
        self.resume();
    }

    /// Starts PgBouncer in transaction mode, with one connection to this server, and returns its URL. It exits
    /// when its standard input closes.
    pub(super) fn pooler(&self) -> Option<(Child, String)> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let folders = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
        let Some(program) = folders.map(|it| it.join("pgbouncer")).find(|it| it.is_file()) else {
            test_support::skip("PgBouncer", "it is not installed");
            return None;
        };
        let folder = self.folder.path();
        let settings = format!(
            "[databases]\npostgres = host={0} user=outcry\n[pgbouncer]\nunix_socket_dir = {0}\n\
             listen_port = 6432\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n",
            folder.display()
        );
        let mut command = self.command(Path::new("/bin/sh"));
        fs::write(folder.join("pool.ini"), settings).unwrap();
        command.args(["-c", POOLER_GUARD, "keeper"]).arg(program).arg("pool.ini");
        let pooler = command.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        until("PgBouncer listens", || folder.join(".s.PGSQL.6432").exists());
        Some((pooler, format!("{}?port=6432", self.url())))
    }

    fn make() -> Option<Postgres> {
        let Some(programs) = programs() else {
            test_support::skip("PostgreSQL", "initdb is not installed");
            return None;
        };
        let folder = tempfile::tempdir().unwrap();
        let user = rustix::process::geteuid().is_root().then(user);
        if let Some((user, group)) = user {
            chown(folder.path(), Some(user), Some(group)).unwrap();
        }
        let options = vec!["listen_addresses=".to_owned()];
        let postgres = Postgres { folder, programs, user, server: None, options, port: None };
        let data = postgres.data();
        let made = postgres
            .command(&postgres.programs.join("initdb"))
            .args(["--username=outcry", "--auth=trust", "--no-sync", "--no-locale"])
            .args(["--encoding=UTF8", "-D"])
            .arg(&data)
            .output()
            .unwrap();
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        Some(postgres)
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.folder.path()).stdin(Stdio::null());
        if let Some((user, group)) = self.user {
            command.uid(user).gid(group);
        }
        command
    }

    pub(super) fn url(&self) -> String {
        let folder = self.folder.path().to_str().unwrap().replace('/', "%2F");
        format!("postgres://outcry@{folder}/postgres")
    }

    /// Starts it on its existing data and waits until it responds.
    pub(super) fn resume(&mut self) {
        let log = self.folder.path().join("log");
        let log = File::options().create(true).append(true).open(log).unwrap();
        let folder = self.folder.path().to_str().unwrap().to_owned();
        let server = self
            .command(Path::new("/bin/sh"))
            .args(["-c", GUARD, "keeper"])
            .arg(self.programs.join("postgres"))
            .args(["-D", self.data().to_str().unwrap(), "-k", &folder])
            .args(["-c", "fsync=off"])
            .args(self.options.iter().flat_map(|option| ["-c", option]))
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn();
        self.server = Some(server.unwrap());
        let is_ready = || {
            let pid = fs::read_to_string(self.data().join("postmaster.pid")).unwrap_or_default();
            pid.lines().nth(7).is_some_and(|state| state.trim() == "ready")
        };
        until("PostgreSQL is ready", || is_ready().then_some(()).ok_or_else(|| self.output()));
    }

    fn output(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// Stops it as a crash would.
    pub(super) fn kill(&mut self) {
        if let Some(mut server) = self.server.take() {
            drop(server.stdin.take());
            server.wait().unwrap();
        }
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        if let Some(mut server) = self.server.take() {
            drop(server.stdin.take());
            let _ = server.wait();
        }
    }
}

/// The folder with PostgreSQL's programs: the one on the PATH, or else Debian's newest version.
fn programs() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).find(|folder| folder.join("initdb").is_file());
    let installed = || {
        let versions = fs::read_dir("/usr/lib/postgresql").ok()?;
        let folders = versions.filter_map(|version| Some(version.ok()?.path().join("bin")));
        folders.filter(|folder| folder.join("initdb").is_file()).max()
    };
    on_path.or_else(installed)
}

fn user() -> (u32, u32) {
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    let line = users.lines().find(|line| line.starts_with("postgres:"));
    let ids = line.and_then(|line| {
        let mut fields = line.split(':').skip(2);
        Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
    });
    ids.unwrap_or((NOBODY, NOBODY))
}
