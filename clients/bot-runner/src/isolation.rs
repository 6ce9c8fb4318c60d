//! The flags with which a command runs its bot under `outcry exec`.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use anyhow::{Context, Result, bail, ensure};
use clap::{ArgGroup, Args, value_parser};
use cli_support::open::path_parser;
use sdk::this_program;

use crate::problems::Problem;
use crate::process::Environment;
use crate::run_container::RunContainer;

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
#[command(mut_group("BotAccess", |it| it.requires("isolated")))]
pub struct Isolation {
    /// Run the bot as `outcry exec` does: Binance's URLs lead to the exchange, and nothing else is reachable
    #[arg(long, group = "isolated", help_heading = "Isolation")]
    pub isolate: bool,
    /// In the first container of --image: the host starts a container for each run
    #[arg(long, hide = true)]
    run_containers: bool,
    #[command(flatten)]
    access: BotAccess,
    /// The result of [`Isolation::check`].
    #[arg(skip)]
    is_in_container: OnceLock<bool>,
}

impl Isolation {
    /// Fails now if the bot could not be isolated, which would later look like a failure of the bot.
    pub fn check(&self, bot: &[OsString]) -> Result<()> {
        if self.isolate {
            let output = Command::new(this_program()).args(["exec", "--check"]).output()?;
            let message = String::from_utf8_lossy(&output.stderr);
            ensure!(output.status.success(), "{}", message.trim().trim_start_matches("outcry: "));
            self.is_in_container.get_or_init(|| output.stdout.starts_with(IN_CONTAINER.as_bytes()));
            if !self.is_in_container() {
                reject_launcher(bot)?;
            }
        }
        Ok(())
    }

    fn is_in_container(&self) -> bool {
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

    /// The flags that were given with `--isolate`.
    pub fn flags(&self) -> Vec<String> {
        let publish = self.access.publish.iter();
        let publish = publish.map(|port| format!("--publish={}:{}", port.outer, port.inner));
        self.flags_of_any_command().into_iter().chain(publish).collect()
    }

    fn flags_of_any_command(&self) -> Vec<String> {
        let BotAccess { key_env, secret_env, forward, ca_bundle, extra_host, .. } = &self.access;
        let mut flags = Vec::from_iter(key_env.iter().map(|it| format!("--key-env={it}")));
        flags.extend(secret_env.iter().map(|it| format!("--secret-env={it}")));
        flags.extend(forward.iter().map(|it| format!("--forward={it}")));
        flags.extend(ca_bundle.iter().map(|it| format!("--ca-bundle={}", it.display())));
        flags.extend(extra_host.iter().map(|host| format!("--extra-host={host}")));
        flags
    }

    /// Starts a container for a run with this environment, if each run gets one.
    pub fn open_container(&self, environment: &Environment) -> Result<Option<RunContainer>> {
        if !self.run_containers {
            return Ok(None);
        }
        // The container may have another user.
        if let Some(file) = blocked_hosts_file(environment) {
            File::create(file)?.set_permissions(Permissions::from_mode(0o666))?;
        }
        RunContainer::open(environment).map(Some)
    }

    pub fn working_folder(&self) -> &Path {
        self.access.bot_folder.as_deref().unwrap_or(Path::new("."))
    }

    /// Returns the command that starts a bot with this environment.
    pub fn command(&self, bot: &[OsString], environment: &Environment) -> Result<Vec<OsString>> {
        let mut flags = self.flags();
        flags.extend(
            self.access.bot_folder.iter().map(|path| format!("--bot-folder={}", path.display())),
        );
        self.under_exec(flags, bot, environment)
    }

    /// The same for a command that prepares or queries the bot. In a container, a running bot has Binance's ports.
    pub fn helper_command(
        &self,
        words: &[OsString],
        environment: &Environment,
        is_beside_bot: bool,
    ) -> Result<Vec<OsString>> {
        if is_beside_bot && self.is_in_container() {
            return Ok(words.to_vec());
        }
        self.under_exec(self.flags_of_any_command(), words, environment)
    }

    fn under_exec(
        &self,
        flags: Vec<String>,
        command: &[OsString],
        environment: &Environment,
    ) -> Result<Vec<OsString>> {
        if !self.isolate {
            return Ok(command.to_vec());
        }
        let url = environment.get("BASE_HTTP").context("the exchange has no address")?;
        let mut words = vec![this_program().into(), "exec".into(), format!("--url={url}").into()];
        words.extend(flags.into_iter().map(OsString::from));
        if let Some(file) = blocked_hosts_file(environment) {
            words.extend(["--blocked-hosts".into(), file.into()]);
        }
        Ok([&words, &["--".into()][..], command].concat())
    }
}

/// The file to which `exec` appends each name that it blocks. It lies beside the bot's folder.
fn blocked_hosts_file(environment: &Environment) -> Option<PathBuf> {
    environment.get("BOT_DIR").map(|folder| PathBuf::from(format!("{folder}.blocked-hosts")))
}

/// The hosts that were blocked for a bot with this environment.
pub fn blocked_hosts(environment: &Environment) -> Vec<Problem> {
    blocked_hosts_file(environment).map_or_else(Vec::new, |file| blocked_hosts_in(&file))
}

pub fn blocked_hosts_in(file: &Path) -> Vec<Problem> {
    let names = std::fs::read_to_string(file).unwrap_or_default();
    let mut counts = BTreeMap::<&str, u64>::new();
    names.lines().for_each(|name| *counts.entry(name).or_default() += 1);
    counts.into_iter().map(|(name, count)| Problem::of_blocked_host(name, count)).collect()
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
