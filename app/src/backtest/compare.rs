//! `--vary` and `--seeds`. Each run is a process of its own, which gets the same command line and some hidden flags.

use std::borrow::Cow;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use backtest::comparison::{Comparison, RunResult, Runs};
use backtest::progress::ProgressBar;
use backtest::{Outcome, Problem};
use bot_runner::isolation::Isolation;
use bot_runner::notice;
use bot_runner::process::Environment;
use bot_runner::run_container::RunContainer;
use bot_runner::run_files::RunFiles;
use cli_support::text::command_line;
use exchange::arguments::Settings;
use exchange::market_flags::ReadOptions;
use exchange::settings::load_with_names;
use history::read::export::escape_formula;
use protocol::Amount;
use recordings::Recording;
use rustix::process::{Pid, Signal, kill_process};

use super::options::Backtest;
use super::reports;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
const RECORDING: &str = "recording.market";
/// The end of a failed run's output that is searched for its last line.
const OUTPUT_END_BYTES: u64 = 4_096;

/// The files of one run in the shared folder.
fn result_file(folder: &Path, run: usize) -> PathBuf {
    folder.join(format!("{run}.json"))
}

fn output_file(folder: &Path, run: usize) -> PathBuf {
    folder.join(format!("{run}.log"))
}

fn runs(options: &Backtest) -> Result<Runs> {
    Runs::new(
        &options.comparison.vary,
        options.seed,
        options.comparison.seeds.map_or(1, usize::from),
    )
}

/// Returns the options with which the process of one run works.
pub(super) fn options_of_run(options: &Backtest, folder: &Path, run: usize) -> Result<Backtest> {
    let mut own = Backtest {
        seed: runs(options)?.seed(run),
        report: Vec::new(),
        json: None,
        ..options.clone()
    };
    if folder.join(RECORDING).exists() {
        own.markets.market = vec![folder.join(RECORDING)];
        own.markets.read = ReadOptions::default();
    }
    Ok(own)
}

pub(super) fn write_result(outcome: &Outcome, folder: &Path, run: usize) -> Result<()> {
    let result = RunResult::of(outcome);
    Ok(fs::write(result_file(folder, run), result.0.to_string())?)
}

/// Runs all combinations, and returns the exit code.
pub(super) fn compare(options: &Backtest, stop: &AtomicBool, out: &mut dyn Write) -> Result<u8> {
    ensure!(options.data.is_none(), "--data keeps one run: leave it out, or --vary and --seeds");
    let runs = runs(options)?;
    let folder = platform::temporary::folder("outcry-backtests-");
    let folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
    convert_recording(options, &folder.path().join(RECORDING))?;
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let reason_for_one_job = options.isolation.reason_for_one_job();
    reason_for_one_job.into_iter().for_each(notice);
    let jobs = if options.listen.is_some() || reason_for_one_job.is_some() {
        1
    } else {
        options.comparison.jobs.map_or(cores, usize::from)
    };
    let files = RunFiles::prepare(&options.isolation)?;
    let results = Processes {
        isolation: &options.isolation,
        files: &files,
        runs: &runs,
        folder: folder.path(),
        running: Vec::new(),
    }
    .run_all(jobs, stop)?;
    let recordings = options.markets.market.iter().map(|path| path.display().to_string()).collect();
    let comparison = Comparison {
        command: command_line(&options.command),
        recordings,
        runs,
        results,
        changed_files: files.keep().map(|folder| folder.display().to_string()),
    };
    write_reports(options, &comparison, out)?;
    if stop.load(Ordering::Acquire) {
        return Ok(Problem::Interrupted.exit_code());
    }
    Ok(u8::from(!comparison.is_complete()))
}

/// Reads the files once, and leaves them in the compact format for all runs. That is left out where the file would not
/// give the same results.
fn convert_recording(options: &Backtest, to: &Path) -> Result<()> {
    let settings =
        Settings { config: options.config.clone(), data: None, set: options.set.clone() };
    let config = load_with_names(&settings, config::Names::AlsoOthers)?;
    let markets = &options.markets;
    if markets.is_generated() {
        return Ok(());
    }
    let mut reading = markets.recording_options(
        options.seed,
        markets.shape.over(config.local.book_shape),
        options.stocks,
    );
    reading.is_for_conversion = true;
    let recording = Recording::open(&markets.market, &reading)?;
    recording.warnings().iter().for_each(|warning| notice(warning));
    recording.notes().iter().for_each(|note| notice(note));
    if !recording.converts_without_loss() {
        return Ok(());
    }
    let file = File::create(to).context("cannot write a temporary file: set TMPDIR")?;
    if let Err(error) = recordings::write_compact(&recording, &file) {
        notice(&format!("each run reads the files itself: {error:#}"));
        fs::remove_file(to)?;
    }
    Ok(())
}

struct Running {
    run: usize,
    child: Child,
    _container: Option<RunContainer>,
}

struct Processes<'a> {
    isolation: &'a Isolation,
    files: &'a RunFiles,
    runs: &'a Runs,
    folder: &'a Path,
    running: Vec<Running>,
}

impl Processes<'_> {
    fn run_all(mut self, jobs: usize, stop: &AtomicBool) -> Result<Vec<RunResult>> {
        let count = self.runs.count();
        let mut results =
            vec![RunResult::without_figures("interrupted", "The run was not started."); count];
        let mut bar = ProgressBar::start();
        let mut started = 0;
        let mut is_stopping = false;
        let mut shared_files = None;
        loop {
            if !is_stopping && (stop.load(Ordering::Acquire) || shared_files.is_some()) {
                is_stopping = true;
                self.interrupt();
            }
            while !is_stopping && started < count && self.running.len() < jobs {
                self.running.push(self.start(started)?);
                started += 1;
            }
            if self.running.is_empty() {
                break;
            }
            bar.show_runs((started - self.running.len()) as u32, count as u32);
            thread::sleep(POLL_INTERVAL);
            let has_ended = |running: &mut Running| !matches!(running.child.try_wait(), Ok(None));
            for Running { run, .. } in Vec::from_iter(self.running.extract_if(.., has_ended)) {
                results[run] = self.take_result(run);
                shared_files = shared_files.or_else(|| self.files.failure());
            }
        }
        if let Some(failure) = shared_files {
            results.iter_mut().for_each(|result| make_void(result, &failure));
        }
        Ok(results)
    }

    fn start(&self, run: usize) -> Result<Running> {
        let mut arguments = Vec::from_iter(std::env::args_os().skip(1));
        let end = arguments
            .iter()
            .position(|argument| argument == "--")
            .context("no command follows --")?;
        let mut folder = OsString::from("--comparison-folder=");
        folder.push(self.folder);
        let mut flags = vec![folder, format!("--comparison-run={run}").into()];
        if let Some(plan) = self.files.plan_of(&self.name_of(run)) {
            flags.extend(Isolation::flags_of_run(&plan));
        }
        arguments.splice(end..end, flags);
        let output = File::create(output_file(self.folder, run))?;
        arguments.insert(0, sdk::this_program().into());
        let container = self.isolation.open_container(&Environment::default())?;
        let words = RunContainer::command(container.as_ref(), arguments);
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).envs(self.runs.values(run));
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        // Only this process gets Ctrl-C. A run would take it and the forwarded signal as two, and leave its bot behind.
        command.process_group(0);
        Ok(Running {
            run,
            child: command.spawn().context("cannot start a run")?,
            _container: container,
        })
    }

    /// As in `3-FAST=5-SLOW=50-seed=7`. The number is the run's place in the JSON and the CSV file.
    fn name_of(&self, run: usize) -> String {
        let values = self.runs.values(run).into_iter();
        let values = String::from_iter(values.map(|(name, value)| format!("-{name}={value}")));
        format!("{}{values}-seed={}", run + 1, self.runs.seed(run))
    }

    fn take_result(&self, run: usize) -> RunResult {
        let output = output_file(self.folder, run);
        let last_line = last_line(&output).unwrap_or_default();
        // The whole folder is removed later anyway.
        let _ = fs::remove_file(output);
        let written = fs::read(result_file(self.folder, run)).unwrap_or_default();
        let Ok(mut result) = serde_json::from_slice(&written).map(RunResult) else {
            return RunResult::without_figures(
                "error",
                &format!("The run has no result: {last_line}"),
            );
        };
        if result.0["status"] == "bot-failed" && !last_line.is_empty() {
            result.0["problems"][0] =
                format!("The bot failed. The last line of its output: {last_line}").into();
        }
        result
    }

    fn interrupt(&self) {
        for Running { child, .. } in &self.running {
            // It may have ended already.
            let _ = kill_process(Pid::from_child(child), Signal::TERM);
        }
    }
}

impl Drop for Processes<'_> {
    fn drop(&mut self) {
        self.interrupt();
        self.running.iter_mut().for_each(|running| drop(running.child.wait()));
    }
}

/// Takes the figures from a run that has shared the bot's files with others.
fn make_void(result: &mut RunResult, failure: &str) {
    let mut void = RunResult::without_figures("shared-files", &format!("{failure}."));
    void.0["unreachable"] = result.unreachable().collect();
    *result = void;
}

fn last_line(path: &Path) -> Option<String> {
    let mut file = File::open(path).ok()?;
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(OUTPUT_END_BYTES)))
        .ok()?;
    let mut end = Vec::new();
    file.read_to_end(&mut end).ok()?;
    Some(String::from_utf8_lossy(&end).lines().rfind(|line| !line.trim().is_empty())?.to_owned())
}

fn write_reports(options: &Backtest, comparison: &Comparison, out: &mut dyn Write) -> Result<()> {
    // A reader that closes the pipe early must not cost the table.
    let written = reports::write(options, comparison, out);
    if let Some(path) = &options.comparison.csv {
        fs::write(path, csv(comparison)?)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    written
}

fn csv(comparison: &Comparison) -> Result<Vec<u8>> {
    fn as_text_or_number(cell: &str) -> Cow<'_, str> {
        let is_number = Amount::parse(cell.strip_prefix('-').unwrap_or(cell)).is_ok();
        if is_number { cell.into() } else { escape_formula(cell) }
    }
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in comparison.csv_rows() {
        writer.write_record(row.iter().map(|cell| as_text_or_number(cell).into_owned()))?;
    }
    Ok(writer.into_inner()?)
}
