//! The command `serve`, which is the first process in the container of a run.

use std::io::{self, Read};
use std::os::unix::fs::symlink;
use std::os::unix::net::{UnixListener, UnixStream};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Child, Command};
use std::{fs, thread};

use anyhow::{Context, Result};
use bot_runner::{notice, run_files};
use platform::detach::{receive_descriptor, send_descriptor};
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{Pid, Signal, kill_process_group};

use super::messages::{
    Addresses, Invocation, MOUNTED_TEMPORARY_FOLDER, receive, send, socket_path,
};
use crate::exec::relay;
use crate::image::results::TEMPORARY_FOLDER;

/// The prefixes of the folders in which `certify` and a comparison keep the files of their runs.
const FOLDERS_OF_RUNS: [&str; 3] =
    ["outcry-certify-", "outcry-backtests-", run_files::FOLDER_PREFIX];

pub fn serve(number: u32) -> Result<()> {
    link_folders_of_runs().context("the image needs a folder /tmp that its user can write to")?;
    let listener = UnixListener::bind(socket_path(MOUNTED_TEMPORARY_FOLDER, number))?;
    let (mut owner, _) = listener.accept()?;
    let addresses: Addresses = receive(&owner)?;
    send(&owner, &std::process::id())?;
    for address in addresses {
        send_descriptor(&owner, relay::listen(address)?)?;
    }
    thread::spawn(move || {
        for channel in listener.incoming().flatten() {
            match start(&channel) {
                Ok(child) => _ = thread::spawn(move || supervise(child, &channel)),
                Err(error) => notice(&format!("cannot start a run: {error:#}")),
            }
        }
    });
    // The engine kills what is left.
    Ok(io::copy(&mut owner, &mut io::sink()).map(drop)?)
}

/// Makes them appear under the paths that they have in the first container.
fn link_folders_of_runs() -> io::Result<()> {
    for entry in fs::read_dir(MOUNTED_TEMPORARY_FOLDER)?.flatten() {
        let name = entry.file_name();
        let link = Path::new(TEMPORARY_FOLDER).join(&name);
        if FOLDERS_OF_RUNS.iter().any(|prefix| name.to_string_lossy().starts_with(prefix))
            && !link.exists()
        {
            symlink(entry.path(), link)?;
        }
    }
    Ok(())
}

fn start(channel: &UnixStream) -> Result<Child> {
    let descriptor = || {
        let descriptor = receive_descriptor(channel).context("its command was not sent")?;
        fcntl_setfd(&descriptor, FdFlags::CLOEXEC)?;
        anyhow::Ok(descriptor)
    };
    let [input, output, errors] = [descriptor()?, descriptor()?, descriptor()?];
    let invocation: Invocation = receive(channel)?;
    let (program, arguments) = invocation.command.split_first().context("no command")?;
    let mut command = Command::new(program);
    command.args(arguments).envs(invocation.variables).process_group(0);
    Ok(command.stdin(input).stdout(output).stderr(errors).spawn()?)
}

fn supervise(mut child: Child, channel: &UnixStream) -> Result<()> {
    let group = Pid::from_child(&child);
    let mut signals = channel.try_clone()?;
    thread::spawn(move || {
        // The group may be empty already.
        while signals.read_exact(&mut [0]).is_ok() {
            let _ = kill_process_group(group, Signal::TERM);
        }
        let _ = kill_process_group(group, Signal::KILL);
    });
    let status = child.wait()?;
    send(channel, &status.code().or(status.signal().map(|signal| 128 + signal)).unwrap_or(1))
}
