//! The flags with which a command runs its bot under `outcry exec`.

use std::ffi::OsString;
use std::fmt;
use std::fs::{File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::str::FromStr;
use std::sync::OnceLock;

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::{ArgGroup, Args, value_parser};
use cli_support::open::path_parser;
use sdk::this_program;

use crate::blocked::record_file;
use crate::folder_view::{FolderView, ViewPlan, path_flag};
use crate::process::Environment;
use crate::run_container::RunContainer;
use crate::start_advice;

/// Programs that have a daemon start their command, and how to isolate a bot with each.
const LAUNCHERS: [(&[&str], &str); 8] = [
    (&["tmux"], "tmux new 'outcry exec -- python3 bot.py'"),
    (&["screen"], "screen outcry exec -- python3 bot.py"),
    (&["zellij"], "zellij run -- outcry exec -- python3 bot.py"),
    (&["pm2"], "pm2 start outcry -- exec -- node bot.js"),
    (&["docker", "docker-compose", "podman", "nerdctl"], "outcry exec --image IMAGE"),
    (&["systemd-run"], "systemd-run --user outcry exec -- python3 bot.py"),
    (&["systemctl", "supervisorctl"], "`outcry exec -- python3 bot.py` as the service's command"),
    (&["at", "batch"], "echo 'outcry exec -- python3 bot.py' | at now"),
];
/// Programs that run their arguments as a command.
const WRAPPERS: [&str; 6] = ["env", "sudo", "nohup", "setsid", "nice", "npx"];

/// What `exec --check` prints if it makes no namespaces.
pub const IN_CONTAINER: &str = "This container has no network, so a bot needs no namespaces.";

/// A port of the machine's loopback address that leads to a port of the bot.
#[derive(Debug, Clone, Copy)]
pub struct PublishedPort {
    pub outer: u16,
    pub inner: u16,
}

/// A server of this machine without which a bot is tested on purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LocalServer {
    Port(u16),
    /// It may also be a folder of sockets.
    Socket(PathBuf),
}

impl FromStr for LocalServer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<LocalServer, &'static str> {
        match text.parse() {
            Ok(port @ 1..) => Ok(LocalServer::Port(port)),
            _ if text.contains('/') => Ok(LocalServer::Socket(text.into())),
            _ => Err("expected a port or the path of a socket, as in 5432 or ./db.sock"),
        }
    }
}

impl fmt::Display for LocalServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LocalServer::Port(port) => write!(f, "{port}"),
            LocalServer::Socket(path) => write!(f, "{}", path.display()),
        }
    }
}

/// What an isolated bot gets besides the exchange.
#[derive(Debug, Clone, Default, Args)]
pub struct BotAccess {
    /// Also give the bot the API key in this variable, as in BINANCE_API_KEY; may be repeated
    #[arg(long, value_name = "NAME", value_parser = variable_name, help_heading = "Isolation")]
    pub key_env: Vec<String>,
    /// Also give the bot the API secret in this variable; may be repeated
    #[arg(long, value_name = "NAME", value_parser = variable_name, help_heading = "Isolation")]
    pub secret_env: Vec<String>,
    /// Let the bot reach this TCP port of localhost, as for its database; may be repeated
    #[arg(long, value_name = "PORT", value_parser = value_parser!(u16).range(1..), value_delimiter = ',')]
    #[arg(help_heading = "Isolation")]
    pub forward: Vec<u16>,
    /// Lead this TCP port of 127.0.0.1 to the bot, as for its web UI; 18080:8080 leads to its port 8080; may be repeated
    #[arg(long, value_name = "[PORT:]PORT", value_parser = published_port, value_delimiter = ',')]
    #[arg(help_heading = "Isolation")]
    pub publish: Vec<PublishedPort>,
    /// A file of trusted CAs that the bot reads and that is not found automatically; may be repeated
    #[arg(long, value_name = "FILE", value_parser = path_parser(), help_heading = "Isolation")]
    pub ca_bundle: Vec<PathBuf>,
    /// Also lead this host name to the exchange; may be repeated
    #[arg(long, value_name = "HOST", value_parser = host_name, help_heading = "Isolation")]
    pub extra_host: Vec<String>,
    /// Working folder of an image's own command
    #[arg(long, hide = true, value_name = "DIR")]
    pub bot_folder: Option<PathBuf>,
}

#[derive(Debug, Clone, Default, Args)]
#[command(group(ArgGroup::new("isolated").multiple(true)))]
pub struct Isolation {
    /// Leave the bot this machine's network, in which it can reach real venues; it must then connect to BASE_HTTP
    #[arg(long, help_heading = "Isolation", conflicts_with_all = ["isolate", "isolated"])]
    #[arg(conflicts_with_all = ["without", "forward", "publish", "ca_bundle", "extra_host"])]
    no_isolate: bool,
    /// Let the bot change this real file or folder, or reach this Unix socket; may be repeated
    #[arg(long, value_name = "PATH", value_parser = path_parser(), help_heading = "Isolation")]
    share: Vec<PathBuf>,
    /// Accept a run in which the bot cannot reach this local TCP port or Unix socket; may be repeated
    #[arg(long, value_name = "PORT|SOCKET", value_delimiter = ',', help_heading = "Isolation")]
    without: Vec<LocalServer>,
    /// The default
    #[arg(long, hide = true)]
    isolate: bool,
    /// In the first container of --image: the host starts a container for each run
    #[arg(long, hide = true)]
    run_containers: bool,
    /// In the process of one run of a comparison: the folder for what the bot writes
    #[arg(long, hide = true, value_name = "DIR")]
    run_files: Option<PathBuf>,
    /// In the same process: the run gets layers, and no copy
    #[arg(long, hide = true)]
    run_layers: bool,
    #[command(flatten)]
    access: BotAccess,
    /// The result of [`Isolation::check`].
    #[arg(skip)]
    is_in_container: OnceLock<bool>,
}

impl Isolation {
    /// Fails now if the bot could not be isolated, which would later look like a failure of the bot.
    pub fn check(&self, bot: &[OsString]) -> Result<()> {
        for path in &self.share {
            ensure!(
                path.exists(),
                "--share {}: it does not exist: make it first, or share the folder that will have it",
                path.display()
            );
        }
        if self.no_isolate {
            return Ok(());
        }
        self.try_exec(bot).map_err(|error| {
            anyhow!("{error:#}; or add --no-isolate, with which the bot can reach real venues")
        })
    }

    pub(crate) fn try_exec(&self, bot: &[OsString]) -> Result<()> {
        let output = Command::new(this_program()).args(["exec", "--check"]).output()?;
        let message = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{}", message.trim().trim_start_matches("outcry: "));
        self.is_in_container.get_or_init(|| output.stdout.starts_with(IN_CONTAINER.as_bytes()));
        if self.is_in_container() { Ok(()) } else { reject_launcher(bot) }
    }

    /// Fails now if the bot's program is missing. Under `exec`, that would look like a failure of the bot.
    pub fn require_program(&self, bot: &[OsString]) -> Result<()> {
        // An image's own command starts in another folder.
        if self.starts_in_image() { Ok(()) } else { start_advice::require_program(bot) }
    }

    /// The next step for a bot that sends no request.
    pub fn advice_without_requests(&self) -> &'static str {
        if self.no_isolate {
            "with --no-isolate it must connect to BASE_HTTP, BASE_WS or FIX_OE from its environment"
        } else {
            "try it with `outcry exec` first, which shows its whole output"
        }
    }

    /// Says why a run cannot get private layers, if that is known without trying.
    pub(crate) fn reason_for_no_layers(&self) -> Option<&'static str> {
        if self.no_isolate {
            Some("of --no-isolate")
        } else if self.is_in_container() || self.run_containers {
            Some("it runs in a container without namespaces")
        } else {
            None
        }
    }

    pub(crate) fn is_off(&self) -> bool {
        self.no_isolate
    }

    /// Whether the bot is an image's own command, which starts in a folder of the image.
    pub(crate) fn starts_in_image(&self) -> bool {
        self.access.bot_folder.is_some()
    }

    pub(crate) fn shared(&self) -> &[PathBuf] {
        &self.share
    }

    /// The flags that give the process of one run of a comparison this plan.
    pub fn flags_of_run(plan: &ViewPlan) -> Vec<OsString> {
        let mut flags = vec![path_flag("--run-files", &plan.kept)];
        flags.extend(plan.has_layers.then(|| "--run-layers".into()));
        flags
    }

    /// The plan that [`Isolation::flags_of_run`] has passed.
    pub fn plan_of_run(&self) -> Option<ViewPlan> {
        self.run_files.clone().map(|kept| ViewPlan { kept, has_layers: self.run_layers })
    }

    /// Sets the variables of `--key-env` and `--secret-env`, if there is no `exec` to do that.
    pub fn name_keys(&self, environment: &mut Environment) {
        if !self.no_isolate {
            return;
        }
        let BotAccess { key_env, secret_env, .. } = &self.access;
        for (names, source) in [(key_env, "KEY_A"), (secret_env, "SECRET_A")] {
            let value = environment.get(source).unwrap_or_default().to_owned();
            names.iter().for_each(|name| environment.set(name, &value));
        }
    }

    pub(crate) fn is_in_container(&self) -> bool {
        self.is_in_container.get() == Some(&true)
    }

    /// Says why only one copy of the bot can run at a time, if that is so.
    pub fn reason_for_one_job(&self) -> Option<&'static str> {
        if self.is_in_container() && !self.run_containers {
            Some(
                "one copy of the bot runs at a time, because all would share this container's ports",
            )
        } else if !self.access.publish.is_empty() {
            Some("one copy of the bot runs at a time, because of --publish")
        } else {
            None
        }
    }

    /// The flags that were given.
    pub fn flags(&self) -> Vec<String> {
        let mut flags = self.flags_of_any_command();
        let publish = self.access.publish.iter();
        flags.extend(publish.map(|port| format!("--publish={}:{}", port.outer, port.inner)));
        flags.extend(self.no_isolate.then(|| "--no-isolate".to_owned()));
        flags
    }

    fn flags_of_any_command(&self) -> Vec<String> {
        let BotAccess { key_env, secret_env, forward, ca_bundle, extra_host, .. } = &self.access;
        let mut flags = Vec::from_iter(key_env.iter().map(|it| format!("--key-env={it}")));
        flags.extend(secret_env.iter().map(|it| format!("--secret-env={it}")));
        flags.extend(forward.iter().map(|it| format!("--forward={it}")));
        flags.extend(ca_bundle.iter().map(|it| format!("--ca-bundle={}", it.display())));
        flags.extend(extra_host.iter().map(|host| format!("--extra-host={host}")));
        flags.extend(self.share.iter().map(|path| format!("--share={}", path.display())));
        flags.extend(self.without.iter().map(|server| format!("--without={server}")));
        flags
    }

    /// Starts a container for a run with this environment, if each run gets one.
    pub fn open_container(&self, environment: &Environment) -> Result<Option<RunContainer>> {
        if !self.run_containers {
            return Ok(None);
        }
        // The container may have another user.
        if let Some(file) = environment.bot_folder().map(record_file) {
            File::create(file)?.set_permissions(Permissions::from_mode(0o666))?;
        }
        RunContainer::open(environment).map(Some)
    }

    pub fn working_folder(&self) -> &Path {
        self.access.bot_folder.as_deref().unwrap_or(Path::new("."))
    }

    /// Returns the command that starts a bot with this environment.
    pub fn command(
        &self,
        bot: &[OsString],
        environment: &Environment,
        view: Option<&FolderView>,
    ) -> Result<Vec<OsString>> {
        let mut flags = self.flags();
        flags.extend(
            self.access.bot_folder.iter().map(|path| format!("--bot-folder={}", path.display())),
        );
        self.under_exec(flags, bot, environment, view)
    }

    /// The same for a command that prepares or queries the bot. In a container, a running bot has Binance's ports.
    pub fn helper_command(
        &self,
        words: &[OsString],
        environment: &Environment,
        view: Option<&FolderView>,
        is_beside_bot: bool,
    ) -> Result<Vec<OsString>> {
        if is_beside_bot && self.is_in_container() {
            return Ok(self.in_copy(words, view));
        }
        self.under_exec(self.flags_of_any_command(), words, environment, view)
    }

    /// Returns the command that runs these words in a view without layers, and without `exec`.
    fn in_copy(&self, command: &[OsString], view: Option<&FolderView>) -> Vec<OsString> {
        let Some(view) = view else { return command.to_vec() };
        let mut words = vec![this_program().into(), "folder-view".into(), "enter".into()];
        words.extend(view.flags());
        words.extend(self.share.iter().map(|path| path_flag("--share", path)));
        [&words, &["--".into()][..], command].concat()
    }

    fn under_exec(
        &self,
        flags: Vec<String>,
        command: &[OsString],
        environment: &Environment,
        view: Option<&FolderView>,
    ) -> Result<Vec<OsString>> {
        if self.no_isolate {
            return Ok(self.in_copy(command, view));
        }
        let url = environment.get("BASE_HTTP").context("the exchange has no address")?;
        let mut words = vec![this_program().into(), "exec".into(), format!("--url={url}").into()];
        words.extend(flags.into_iter().map(OsString::from));
        words.extend(view.into_iter().flat_map(FolderView::flags));
        if let Some(file) = environment.bot_folder().map(record_file) {
            words.extend(["--blocked-hosts".into(), file.into()]);
        }
        Ok([&words, &["--".into()][..], command].concat())
    }
}

/// Fails if a daemon would start the bot. That would be outside the namespaces, with the real Binance.
pub fn reject_launcher(command: &[OsString]) -> Result<()> {
    let words = command.iter().map(|word| word.to_string_lossy());
    let arguments = words.filter(|word| !word.starts_with('-') && !word.contains('='));
    let mut names =
        arguments.filter_map(|word| Some(Path::new(&*word).file_name()?.to_str()?.to_owned()));
    let Some(program) = names.find(|name| !WRAPPERS.contains(&name.as_str())) else {
        return Ok(());
    };
    match LAUNCHERS.iter().find(|(names, _)| names.contains(&program.as_str())) {
        Some((_, example)) => bail!(
            "the bot was not started: {program} would run it outside the isolation, where it reaches the real \
             Binance. Give the bot's own command after `--`, and start it like this: {example}"
        ),
        None => Ok(()),
    }
}

fn published_port(text: &str) -> Result<PublishedPort, &'static str> {
    let (outer, inner) = text.split_once(':').unwrap_or((text, text));
    match (outer.parse(), inner.parse()) {
        (Ok(outer @ 1..), Ok(inner @ 1..)) => Ok(PublishedPort { outer, inner }),
        _ => {
            Err("expected a port or two, as in 8080 or 18080:8080; the address is always 127.0.0.1")
        }
    }
}

fn host_name(text: &str) -> Result<String, &'static str> {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    if !text.split('.').all(is_label) {
        return Err("expected only a host name, as in api.binance.me");
    }
    Ok(text.to_ascii_lowercase())
}

fn variable_name(text: &str) -> Result<String, &'static str> {
    let is_name = !text.is_empty() && !text.contains(['=', '$', ' ']);
    is_name
        .then(|| text.to_owned())
        .ok_or("expected only the name of a variable, as in BINANCE_API_KEY")
}
