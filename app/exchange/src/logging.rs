//! Log output: writes `tracing` events to standard error, one line each, as text or JSON.
//!
//! ```text
//! 2026-01-31T12:00:00.000000Z INFO outcry: node 2 leads, term 3, after 8 ms
//! {"time":"2026-01-31T12:00:00.000000Z","level":"INFO","target":"node::cluster::…","message":"…"}
//! ```
//!
//! `RUST_LOG` takes a level, or a list such as `warn,node::cluster=info`. Whatever it does not name
//! logs at `info`. Events of third-party libraries are never written, because they can contain
//! passwords and URLs with credentials. Their errors are returned to our code, which logs them.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt::{self, Write as _};
use std::fs::File;
use std::io::{self, Write as _, stderr, stdout};
use std::os::fd::AsFd;
use std::panic::PanicHookInfo;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use cli_support::log_queue::{LogQueue, write_blocking};
use cli_support::progress_line::{self, start_queue, write_above};
use config::LogFormat;
use inspect::point_in_time::utc;
use protocol::Stamp;
use protocol::text::OneLine;
use rustix::fs::{FileType, fstat};
use serde_json::Value;
use tracing::field::Field;
use tracing::{Event, Level, Subscriber, warn};
use tracing_subscriber::filter::{ParseError, Targets, filter_fn};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// The crates whose events are written. A test compares this list with the manifests.
const OWN_CRATES: &[&str] = &[
    "backtest",
    "cli_support",
    "config",
    "exchange",
    "feed_tools",
    "gateway_admin",
    "gateway_core",
    "gateway_faults",
    "gateway_fix",
    "inspect",
    "itch",
    "live_feed",
    "markets",
    "mirror",
    "node",
    "outcry",
    "replication",
    "simulation",
    "tls",
];

static IS_JSON: AtomicBool = AtomicBool::new(false);
static HIDES_INFO: AtomicBool = AtomicBool::new(false);
/// The banner's lines on their way to standard output. `None` if they are written directly.
static BANNER_QUEUE: OnceLock<Option<&LogQueue>> = OnceLock::new();

/// Starts logging, and lets a panic end the process. Call it once, at the start of the process.
pub fn init() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        abort_as_a_release_does();
    }));
    // For commands that read no configuration, and for the time before it is read.
    if std::env::var("OUTCRY_LOG_FORMAT").is_ok_and(|it| it.trim() == "json") {
        set_format(LogFormat::Json);
    }
    let levels = parse_levels(&std::env::var("RUST_LOG").unwrap_or_default());
    let error = levels.as_ref().err().map(ToString::to_string);
    let levels = levels.unwrap_or_else(|_| Targets::new().with_default(Level::INFO));
    let subscriber = subscriber(levels, |event| {
        if HIDES_INFO.load(Ordering::Relaxed) && *event.metadata().level() == Level::INFO {
            return;
        }
        // One write, so that the lines of threads and processes do not mix. A closed pipe is no
        // reason to stop trading.
        write_above(format_line(event, format(), node_link::now()).as_bytes());
    });
    if tracing::subscriber::set_global_default(subscriber).is_ok()
        && let Some(error) = error
    {
        warn!("RUST_LOG is ignored: {error}");
    }
}

/// For a server: from now on no thread waits for the reader of standard error. A file has no reader, and is still
/// written directly, so that a kill loses no line.
pub fn stop_waiting_for_reader() -> io::Result<()> {
    if is_file(stderr()) {
        return Ok(());
    }
    start_queue(|count| {
        let message =
            format!("{count} log lines were dropped, because standard error was not read");
        line_of(Level::WARN, module_path!(), message, format(), node_link::now())
    })?;
    // The usual hook writes directly, and a process that blocks there would never abort.
    std::panic::set_hook(Box::new(print_panic));
    Ok(())
}

fn is_file(output: impl AsFd) -> bool {
    fstat(output).is_ok_and(|file| FileType::from_raw_mode(file.st_mode).is_file())
}

/// Gives the readers a moment to take the queued lines. Call it before the process exits.
pub fn flush() {
    if let Some(Some(queue)) = BANNER_QUEUE.get() {
        queue.flush();
    }
    progress_line::flush();
}

fn print_panic(panic: &PanicHookInfo<'_>) {
    let thread = std::thread::current();
    let mut text = format!("thread '{}' {panic}\n", thread.name().unwrap_or("<unnamed>"));
    let backtrace = Backtrace::capture();
    if backtrace.status() == BacktraceStatus::Captured {
        text += &format!("{backtrace}\n");
    }
    write_above(text.as_bytes());
    abort_as_a_release_does();
}

/// A release build aborts after a panic. A development build unwinds, because its tests need that, and would go on
/// without the thread or the task.
fn abort_as_a_release_does() {
    if cfg!(panic = "unwind") {
        flush();
        std::process::abort();
    }
}

/// Writes only warnings and errors from now on, unless `RUST_LOG` is set.
pub fn hide_info() {
    HIDES_INFO.store(std::env::var_os("RUST_LOG").is_none(), Ordering::Relaxed);
}

/// Sets the format of all later lines.
pub fn set_format(format: LogFormat) {
    IS_JSON.store(format == LogFormat::Json, Ordering::Relaxed);
}

/// The current format.
pub fn format() -> LogFormat {
    if IS_JSON.load(Ordering::Relaxed) { LogFormat::Json } else { LogFormat::Text }
}

/// Prints one line of the start-up banner, with the arguments of `println!`.
///
/// The banner is not logged: it has the demo's keys and token, and no level hides it. It goes to
/// standard output if standard error is reserved for JSON.
#[macro_export]
macro_rules! banner {
    ($($arguments:tt)*) => {
        $crate::logging::print_banner(format_args!($($arguments)*))
    };
}
pub use banner;

pub fn print_banner(line: fmt::Arguments<'_>) {
    let line = format!("{line}\n");
    if format() == LogFormat::Text {
        return write_above(line.as_bytes());
    }
    match BANNER_QUEUE.get_or_init(start_banner_queue) {
        Some(queue) => queue.push(line.as_bytes()),
        None => drop(stdout().write_all(line.as_bytes())),
    }
}

/// A server must not wait for the reader of standard output either.
fn start_banner_queue() -> Option<&'static LogQueue> {
    if is_file(stdout()) {
        return None;
    }
    // A write through `stdout()` would hold a lock that the end of the command needs.
    let out = File::from(stdout().as_fd().try_clone_to_owned().ok()?);
    let write = move |line: &[u8]| drop(write_blocking(&mut &out, line));
    LogQueue::start(write, |count| format!("{count} lines were dropped\n")).ok()
}

/// Parses the value of `RUST_LOG`.
fn parse_levels(text: &str) -> Result<Targets, ParseError> {
    let directives = text.split(',').map(str::trim).filter(|it| !it.is_empty());
    // A later default level replaces the first one.
    std::iter::once("info").chain(directives).collect::<Vec<_>>().join(",").parse()
}

/// Calls `write` with each event of our crates that `levels` enables.
fn subscriber(
    levels: Targets,
    write: impl Fn(&Event<'_>) + Send + Sync + 'static,
) -> impl Subscriber + Send + Sync {
    let is_own = filter_fn(|metadata| {
        metadata.target().split("::").next().is_some_and(|name| OWN_CRATES.contains(&name))
    });
    tracing_subscriber::registry().with(EventWriter(write)).with(is_own).with(levels)
}

struct EventWriter<W>(W);

impl<S: Subscriber, W: Fn(&Event<'_>) + 'static> Layer<S> for EventWriter<W> {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        (self.0)(event);
    }
}

/// The line of an event, with its line feed. Fields follow the message as `name=value`.
///
/// Control and invisible characters are escaped, so text from users cannot forge a line or move the
/// cursor.
fn format_line(event: &Event<'_>, format: LogFormat, time: Stamp) -> String {
    // Writing to a string cannot fail.
    let mut message = String::new();
    event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
        let _ = match field.name() {
            "message" => write!(message, "{value:?}"),
            name => write!(message, " {name}={value:?}"),
        };
    });
    line_of(*event.metadata().level(), event.metadata().target(), message, format, time)
}

fn line_of(level: Level, target: &str, message: String, format: LogFormat, time: Stamp) -> String {
    let time = utc(time);
    let mut line = String::new();
    let _ = match format {
        LogFormat::Text => write!(OneLine(&mut line), "{time} {level} outcry: {message}"),
        LogFormat::Json => write!(
            OneLine(&mut line),
            r#"{{"time":"{time}","level":"{level}","target":{},"message":{}}}"#,
            Value::from(target),
            Value::from(message),
        ),
    };
    line.push('\n');
    line
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::sync::mpsc;

    use tracing::{debug, error, info, trace};

    use super::*;

    const TIME: &str = "1970-01-01T00:00:01.500000Z";
    const HOSTILE: &str = "a\n1970 ERROR outcry: \"forged\"\r\x1b[2J\u{9b}\u{202e}";

    fn logged(rust_log: &str, format: LogFormat, log: impl FnOnce()) -> Vec<String> {
        let (lines, received) = mpsc::channel();
        let subscriber = subscriber(parse_levels(rust_log).unwrap(), move |event| {
            lines.send(format_line(event, format, Stamp(1_500_000_000))).unwrap();
        });
        tracing::subscriber::with_default(subscriber, log);
        received.try_iter().collect()
    }

    #[test]
    fn a_text_line_has_time_level_and_an_escaped_message() {
        let lines = logged("", LogFormat::Text, || {
            info!(term = 3, "node {} leads", 2);
            warn!("{HOSTILE}");
        });
        let escaped = r#"a\u000a1970 ERROR outcry: "forged"\u000d\u001b[2J\u009b\u202e"#;
        let first = format!("{TIME} INFO outcry: node 2 leads term=3\n");
        assert_eq!(lines, [first, format!("{TIME} WARN outcry: {escaped}\n")]);
    }

    #[test]
    fn a_json_line_is_one_printable_object_with_the_exact_message() {
        let lines = logged("", LogFormat::Json, || error!(target: "node::x", "{HOSTILE}"));
        let line = lines.concat();
        assert!(line.strip_suffix('\n').unwrap().bytes().all(|it| matches!(it, b' '..=b'~')));
        let expected = serde_json::json!({
            "time": TIME, "level": "ERROR", "target": "node::x", "message": HOSTILE,
        });
        assert_eq!(serde_json::from_str::<Value>(&line).unwrap(), expected);
    }

    #[test]
    fn rust_log_selects_levels_and_never_enables_a_library() {
        for (rust_log, expected) in [
            ("", "bcd"),
            ("warn", "c"),
            ("off", ""),
            ("trace", "abcd"),
            ("node=debug,", "abcd"),
            ("error, node::cluster=debug", "ab"),
            ("my_bot=debug", "bcd"),
            ("async_nats=trace,tokio_postgres=trace,nodes=trace", "bcd"),
        ] {
            let lines = logged(rust_log, LogFormat::Text, || {
                debug!(target: "node::cluster", "a");
                info!(target: "node::cluster", "b");
                warn!(target: "gateway_core::state", "c");
                info!("d");
                trace!(target: "async_nats::connector", "password");
                error!(target: "tokio_postgres", "password");
                error!(target: "nodes", "password");
            });
            let messages = lines.iter().map(|it| it.trim_end().rsplit(' ').next().unwrap());
            assert_eq!(messages.collect::<String>(), expected, "RUST_LOG={rust_log}");
        }
        assert!(parse_levels("node=loud").is_err());
    }

    #[test]
    fn every_crate_that_logs_is_listed() {
        let manifest = |folder: &str| -> toml::Table {
            let path = test_support::root().join(folder).join("Cargo.toml");
            fs::read_to_string(path).unwrap().parse().unwrap()
        };
        let workspace = manifest("");
        let members = workspace["workspace"]["members"].as_array().unwrap();
        let mut logging: Vec<String> = members
            .iter()
            .map(|member| manifest(member.as_str().unwrap()))
            .filter(|it| it.get("dependencies").is_some_and(|it| it.get("tracing").is_some()))
            .map(|it| it["package"]["name"].as_str().unwrap().replace('-', "_"))
            .collect();
        logging.sort();
        assert_eq!(logging, OWN_CRATES);
    }
}
