//! The report that runs inside `serve`, on its own thread.

use std::cell::LazyCell;
use std::path::Path;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use bus::Readers;
use cli_support::progress::Progress;
use config::LogFormat;
use config::local::ReportSettings;
use history::{Directive, ReportHost, Source, Target, follow};
use node::DataDir;
use store::Reporter;
use tracing::{error, warn};

use super::{Host, target};
use crate::logging;

/// How long the shutdown of `serve` waits for all rows to be written. The next start writes the rest.
const FINISH_MAX: Duration = Duration::from_secs(5);

/// The additional time allowed for a database request that is in flight.
const RESPONSE_MAX: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

const GO_ON: u8 = 0;
const FINISH: u8 = 1;
const STOP: u8 = 2;

/// A running report. It stops when it is dropped, because a node may start again in the same process.
pub(crate) struct RunningReport {
    thread: Option<JoinHandle<()>>,
    request: Arc<AtomicU8>,
}

impl RunningReport {
    /// Follows the exchange, if the configuration says so. `failure` gets the reason if the report ends early.
    ///
    /// Errors: settings that name no database.
    pub(crate) fn start(
        data: &Path,
        readers: &Readers,
        settings: &ReportSettings,
        is_standby: bool,
        failure: Arc<OnceLock<String>>,
    ) -> Result<Option<RunningReport>> {
        super::register_after_move(data)?;
        if !settings.is_enabled {
            return Ok(None);
        }
        let target = target(settings, data).context("report.url")?;
        let (data_dir, file) = DataDir::existing(data)?;
        // Here and not only on its thread, so that retention and the metrics know of it from the start.
        // The thread reports a failure.
        let _ =
            Reporter::register(&readers.storage, &data_dir.reporters, file.identity, target.name());
        let source = Source {
            readers: readers.named(super::NAME),
            identity: file.identity,
            is_over: false,
            may_lag: file.in_cluster || is_standby,
            in_memory: data_dir.in_memory,
            reporters: data_dir.reporters,
        };
        let request = Arc::new(AtomicU8::new(GO_ON));
        let mut host = Host {
            data: data.to_path_buf(),
            directive: directive_of(Arc::clone(&request)),
            progress: match logging::format() {
                LogFormat::Text => Progress::always("outcry: report"),
                LogFormat::Json => Progress::new("outcry: report", false),
            },
        };
        let thread = thread::Builder::new().name("report".to_owned());
        let thread = thread.spawn(move || run_report(source, &target, &mut host, &failure));
        Ok(Some(RunningReport { thread: Some(thread.context("cannot start a thread")?), request }))
    }

    /// Writes the remaining events and stops. Call it once nothing more will be published. Errors were already
    /// logged when they occurred.
    pub(crate) fn finish(mut self) -> Result<()> {
        let Some(thread) = self.end(FINISH) else { return Ok(()) };
        let deadline = Instant::now() + FINISH_MAX + RESPONSE_MAX;
        while !thread.is_finished() {
            if Instant::now() > deadline {
                warn!(
                    "the report's database is behind or does not respond; the next start goes on"
                );
                return Ok(());
            }
            thread::sleep(POLL_INTERVAL);
        }
        thread.join().map_err(|_| anyhow!("the report's thread panicked: this is a bug"))
    }

    fn end(&mut self, request: u8) -> Option<JoinHandle<()>> {
        self.request.store(request, Ordering::Release);
        self.thread.take().inspect(|it| it.thread().unpark())
    }
}

impl Drop for RunningReport {
    fn drop(&mut self) {
        self.end(STOP);
    }
}

fn run_report(
    source: Source,
    target: &Target,
    host: &mut impl ReportHost,
    failure: &OnceLock<String>,
) {
    platform::process::lower_thread_priority();
    if let Err(error) = follow(&source, target, host) {
        let text =
            failure.get_or_init(|| format!("the report has ended, the exchange goes on: {error}"));
        error!("{text}");
    }
}

/// The time for finishing counts from when the report notices that request.
fn directive_of(request: Arc<AtomicU8>) -> impl Fn() -> Directive {
    let finishing_since = LazyCell::new(Instant::now);
    move || match request.load(Ordering::Acquire) {
        GO_ON => Directive::Continue,
        FINISH if finishing_since.elapsed() < FINISH_MAX => Directive::Finish,
        _ => Directive::Stop,
    }
}
