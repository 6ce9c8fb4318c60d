//! The signals that stop a command.

use std::io::Read;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use cli_support::Signals;
use tracing::warn;

/// The exit code that a shell reports for a process ended by SIGINT.
const INTERRUPTED: i32 = 130;
/// How long the first Ctrl-C has to take effect before a second one forces an exit.
const GRACE_PERIOD: Duration = Duration::from_secs(2);

/// For a command that is no server. A closed terminal stops it too, so that it removes its temporary files.
pub fn signals() -> Result<Signals> {
    use signal_hook::consts::SIGHUP;
    let signals = stop_and_snapshot()?;
    // `nohup` has chosen to go on.
    if !platform::process::is_signal_ignored(SIGHUP) {
        signal_hook::flag::register(SIGHUP, Arc::clone(&signals.stop))
            .context("cannot catch a signal")?;
    }
    Ok(signals)
}

/// SIGTERM and SIGINT stop, SIGUSR1 takes a snapshot.
fn stop_and_snapshot() -> Result<Signals> {
    use signal_hook::consts::{SIGINT, SIGTERM, SIGUSR1};
    let signals = Signals::default();
    let stop = &signals.stop;
    let snapshot = &signals.snapshot;
    exit_on_second_interrupt().context("cannot catch a signal")?;
    for (signal, flag) in [(SIGTERM, stop), (SIGINT, stop), (SIGUSR1, snapshot)] {
        signal_hook::flag::register(signal, Arc::clone(flag)).context("cannot catch a signal")?;
    }
    Ok(signals)
}

/// A second Ctrl-C after [`GRACE_PERIOD`] ends the process at once, as in a crash. Before that, a second
/// signal may just be the first one, forwarded by a parent process.
fn exit_on_second_interrupt() -> std::io::Result<()> {
    use signal_hook::consts::SIGINT;
    let ends_at_once = Arc::new(AtomicBool::new(false));
    let condition = Arc::clone(&ends_at_once);
    signal_hook::flag::register_conditional_shutdown(SIGINT, INTERRUPTED, condition)?;
    let (mut interrupted, signal) = UnixStream::pair()?;
    signal_hook::low_level::pipe::register(SIGINT, signal)?;
    std::thread::spawn(move || {
        if interrupted.read_exact(&mut [0]).is_ok() {
            std::thread::sleep(GRACE_PERIOD);
            ends_at_once.store(true, Ordering::SeqCst);
            warn!("still ending; Ctrl-C again ends it at once, as after a crash");
        }
    });
    Ok(())
}

/// For a server, at which SIGHUP reloads the certificate.
pub fn of_server(with_parent: bool) -> Result<Signals> {
    let signals = stop_and_snapshot()?;
    if with_parent {
        stop_with_parent(&signals);
    }
    Ok(signals)
}

/// Stops when standard input closes, which happens when the process at the other end of the pipe exits.
fn stop_with_parent(signals: &Signals) {
    let stop = Arc::clone(&signals.stop);
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        // Only the parent moves a virtual clock. Once it stands, no thread wakes to see a stop, not even SIGTERM.
        if platform::virtual_clock::is_in_use() {
            std::process::exit(1);
        }
        stop.store(true, Ordering::Release);
    });
}
