//! `--image`: runs the same command of this program in a container of the bot's image (docs/guides/containers.md).
//!
//! The container has no network, so it is the isolation. It keeps the image's user, who may not be able to write to the
//! host's folders. So the results are written inside, and handed over at the end.

mod arguments;
mod elf;
mod engine;
mod program;
pub mod results;
pub mod run_container;

use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use bot_runner::image::{ImageFlags, MOUNTED_PROGRAM};
use bot_runner::notice;
use cli_support::text::{command_line, shell_word};
use tls::trust_files::write_readable;

use self::arguments::Arguments;
use self::engine::{Engine, Image};
use self::program::Mount;
use self::results::Results;
use self::run_container::host::Containers;

const CURRENT_FOLDER: &str = "/outcry/current";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Runs {
    One,
    OfComparison,
    OfCertify,
}

/// Returns the exit code of the command in the container. `cli` defines this program's command line.
pub fn run(
    cli: &clap::Command,
    flags: &ImageFlags,
    name: &str,
    runs: Runs,
    stop: &AtomicBool,
) -> Result<u8> {
    let mut results = Results::new()?;
    let mut arguments = Arguments::of_this_process(cli, &mut results)?;
    let engine = Engine::find(flags.engine.as_deref())?;
    let image = engine.inspect(name)?;
    let program = program::mounts(
        flags.linux_program.as_deref(),
        &image.architecture,
        results.private_folder(),
    )?;
    arguments.words.push(format!("--host-flags={}", host_flags(flags)).into());
    arguments.words.extend((runs != Runs::One).then_some("--run-containers".into()));
    if arguments.command.is_empty() || flags.use_entrypoint {
        use_entry_point(&image, &mut arguments);
    }
    ensure!(
        !arguments.command.is_empty(),
        "{name} has no command of its own: give the bot's after `--`"
    );
    let common = options(flags, &program, &results, &arguments)?;
    let as_user = |user| [common.clone(), user_options(user, &image), vec![name.into()]].concat();
    let bot_user = flags.user.as_deref();
    let mut others =
        (runs != Runs::One).then(|| Containers::new(&engine, &results, as_user(bot_user)));
    let container = results.name();
    let has_terminal =
        io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal();
    let mut words = Vec::from(["run", "--rm", "--name", &container].map(OsString::from));
    words.extend(has_terminal.then_some("--tty".into()));
    words.extend((has_terminal || !io::stdin().is_terminal()).then_some("--interactive".into()));
    words
        .extend(["--volume".into(), volume(&results.shared_folder(), results::SHARED_FOLDER, "")?]);
    words.extend(others.as_ref().map(Containers::volume));
    // Ubuntu shows the waits of a process only to its ancestors and to root, and the bot is no child of `certify`.
    words.extend(as_user(if runs == Runs::OfCertify { Some("0") } else { bot_user }));
    words.extend(arguments.words.into_iter().chain(["--".into()]).chain(arguments.command));
    notice(&format!("{} {}", engine.name(), without_values(&words)));
    let start_others = || others.as_mut().map_or(Ok(()), Containers::start_requested);
    let code = engine.run(&words, &container, has_terminal, stop, start_others);
    drop(others);
    results.collect()?;
    code
}

fn use_entry_point(image: &Image, arguments: &mut Arguments) {
    let given = &arguments.command;
    arguments.words.push(format!("--host-command={}", command_line(given)).into());
    arguments.words.push(format!("--bot-folder={}", image.folder).into());
    let rest = if given.is_empty() { &image.default_arguments } else { given };
    arguments.command = [image.entry_point.as_slice(), rest].concat();
}

fn user_options(user: Option<&str>, image: &Image) -> Vec<OsString> {
    let mut words = Vec::from_iter(user.map(|user| format!("--user={user}").into()));
    if matches!(user.unwrap_or(&image.user).split(':').next(), Some("" | "0" | "root")) {
        // Without this, not even root can see what a process of another user waits for.
        words.push("--cap-add=SYS_PTRACE".into());
    }
    words
}

/// The options of every container.
fn options(
    flags: &ImageFlags,
    program: &[Mount],
    results: &Results,
    arguments: &Arguments,
) -> Result<Vec<OsString>> {
    let mut words = Vec::new();
    let mut add = |option: &str, value: OsString| words.extend([option.into(), value]);
    add("--network", "none".into());
    // Podman lacks this default of Docker. Binance's ports and that of DNS are below 1024.
    add("--sysctl", "net.ipv4.ip_unprivileged_port_start=0".into());
    add("--shm-size", "1g".into());
    // With SELinux, a container cannot read a mounted folder unless its labels are changed or ignored.
    if platform::container::has_selinux() {
        add("--security-opt", "label=disable".into());
    }
    // Podman rejects --dns without a network.
    let resolver_file = results.private_folder().join("resolv.conf");
    write_readable(&resolver_file, b"nameserver 127.0.0.1\n")?;
    add("--volume", volume(&resolver_file, "/etc/resolv.conf", ":ro")?);
    add("--volume", volume(&env::current_dir()?, CURRENT_FOLDER, "")?);
    for (source, target) in program.iter().chain(&arguments.outer_inputs) {
        add("--volume", volume(source, target, ":ro")?);
    }
    for given in &flags.volume {
        add("--volume", with_absolute_source(given)?);
    }
    flags.env_file.iter().for_each(|file| add("--env-file", file.into()));
    flags.env.iter().for_each(|variable| add("--env", variable.into()));
    add("--env", format!("TMPDIR={}", results::TEMPORARY_FOLDER).into());
    add("--workdir", CURRENT_FOLDER.into());
    add("--entrypoint", MOUNTED_PROGRAM.into());
    Ok(words)
}

fn volume(source: &Path, target: impl AsRef<Path>, mode: &str) -> Result<OsString> {
    let paths = [source, target.as_ref()];
    for path in paths {
        ensure!(
            !path.to_string_lossy().contains(':'),
            "cannot mount {}, because its path has a colon: rename it",
            path.display()
        );
    }
    let [source, target] = paths.map(Path::as_os_str);
    Ok(OsString::from_iter([source, ":".as_ref(), target, mode.as_ref()]))
}

/// Older engines take no relative path, and Docker would make a missing folder that belongs to root.
fn with_absolute_source(given: &str) -> Result<OsString> {
    let Some((source, rest)) = given.split_once(':').filter(|_| given.starts_with(['.', '/']))
    else {
        return Ok(given.into());
    };
    let source = fs::canonicalize(source).with_context(|| format!("--volume {given}: {source}"))?;
    Ok(OsString::from_iter([source.as_os_str(), ":".as_ref(), rest.as_ref()]))
}

/// The flags for a command line that repeats the run. It goes into reports, so it only names the variables.
fn host_flags(flags: &ImageFlags) -> String {
    let mut words = Vec::new();
    let mut add = |name: &str, value: &str| words.push(format!("--{name} {}", shell_word(value)));
    flags.image.iter().for_each(|image| add("image", image));
    flags.volume.iter().for_each(|volume| add("volume", volume));
    flags.env.iter().for_each(|variable| add("env", variable_name(variable)));
    flags.env_file.iter().for_each(|file| add("env-file", &file.to_string_lossy()));
    flags.user.iter().for_each(|user| add("user", user));
    flags.engine.iter().for_each(|engine| add("engine", &engine.to_string_lossy()));
    flags.linux_program.iter().for_each(|file| add("linux-program", &file.to_string_lossy()));
    words.extend(flags.use_entrypoint.then(|| "--use-entrypoint".to_owned()));
    words.join(" ")
}

fn variable_name(variable: &str) -> &str {
    variable.split_once('=').map_or(variable, |(name, _)| name)
}

/// The command line without the values of variables, which may be secrets.
fn without_values(words: &[OsString]) -> String {
    let mut shown = words.to_vec();
    for (index, pair) in words.windows(2).enumerate().filter(|(_, pair)| pair[0] == "--env") {
        let variable = pair[1].to_string_lossy();
        if variable_name(&variable) != "TMPDIR" {
            shown[index + 1] = variable_name(&variable).into();
        }
    }
    command_line(&shown)
}
