//! `cargo xtask …`: tasks for developers and CI. It depends on none of our crates; it reads their source and
//! manifests, and runs `cargo`.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a tool talks to its terminal")]

mod cargo;
mod check;
mod coverage;
mod crates;
mod cycles;
mod dense;
mod dependencies;
mod files;
mod imports;
mod package;
mod remaining_tests;
mod sbe;
#[cfg(test)]
mod shared_build;
mod site;
mod soak;
mod soak_cluster;
mod source;
mod structure;
mod test_programs;
mod test_times;
mod testing;
mod tidy;

use anyhow::{Context, Result, bail, ensure};
use cargo::{call, cargo, root, target_folder};
use package::Source;
use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use testing::Selection;

const USAGE: &str = "\
usage: cargo xtask <what>
  check [--since COMMIT]       the quick check: format, tidy, the tests that cover the change, and clippy
  test [FILTER]                installs what the tests need, and runs them all, the random ones at full length
  test --rest                  the same, but only what plain `cargo test` leaves out
  fetch [--server URL]         downloads the recordings and schema files without which some tests are skipped
  package [--target TRIPLE | --program FILE] [wheel|npm|image|deb]
                               builds the named packages, or all, in dist/; from a given static
                               program, or else from one that is built, also for another
                               processor
  cross [macos] [arm64]        type-checks for Apple silicon; builds for arm64 Linux, and replays the released
                               logs under qemu; installs what that needs
  docs [--repository URL]      builds the manual as a website, in target/site; links to source files lead
                               to URL, or else to this checkout
  tidy                         fast checks of text and manifests
  golden                       rewrites the expected results: stories, hashes, tables in the docs
  sbe FOLDER                   rewrites the tables of common/sbe from Binance's schema files in FOLDER
  bench engine [...]           the engine, its book, the full pipeline, a naive book and the books of
                               others, side by side
  bench order [...]            instructions per order of the whole server, by stage and protocol; needs valgrind
  bench latency [...]          a bot's orders on the demo, beside echo servers
  bench futures|cluster|peak|day|close|restart|backtest|reads|wires [...]
                               release benchmarks; further arguments go to the bench
  bench operations a|b|c FILE  writes an operation file, for `outcry bench engine --ops`
  crash [--serve | --processes] [--runs N]
                               kills the simulator N times (1000), the server under load (500), or a node
                               and two gateways (500 each), and checks that nothing is lost; default: the
                               first two
  depth [--seconds N]          keeps books by the documented procedure for N seconds (60)
  feed [--seconds N]           a feed of our own exchange, with all faults for N seconds (60)
  neighbours [BINARY]          a good client beside each kind of bad one: p50 and p99; fails when it is
                               not served; without a binary of `outcry` the release is built
  soak [--percent N | --commands N]
                               all long random runs with a fresh seed, for N % of their usual length, or
                               with N commands of the engine against its model (100000000)
  soak cluster [--seed N] [--minutes M] [--only-sites | --only NAME] [--program BINARY]
                               three real nodes under overlapping faults; checks every response against
                               the logs
  soak certify [--runs N]      `outcry certify`: the careful bot passes every scenario N times (3), and each
                               bot with a defect fails its check
  soak suites                  the other acceptance tests that are too long for CI
  soak release COMMIT          the acceptance suites of that release, against the packages of this version
  soak memory [--minutes M] [--program BINARY]
                               checks that the memory of a demo levels off under accelerated traffic
  soak upgrade [--from BINARY] [--program BINARY]
                               upgrades three nodes of the released version one at a time under load";

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match run(&root(), &arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(root: &Path, arguments: &[&str]) -> Result<()> {
    match arguments {
        ["check"] => check::run(root, None),
        ["check", "--since", commit] => check::run(root, Some(commit)),
        ["test", "--rest"] => remaining_tests::run(root),
        ["test", arguments @ ..] => testing::run(root, arguments),
        ["fetch", flags @ ..] => call(Command::new(root.join("tests/data/fetch")).args(flags)),
        ["package", "--program", program, kinds @ ..] => {
            package::run(root, Source::Program(program), kinds)
        }
        ["package", "--target", target, kinds @ ..] => {
            package::run(root, Source::Build { target: Some(target) }, kinds)
        }
        ["package", kinds @ ..] => package::run(root, Source::Build { target: None }, kinds),
        ["cross", systems @ ..] => call(Command::new(root.join(".ci/cross")).args(systems)),
        ["docs"] => site::run(root, None),
        ["docs", "--repository", url] => site::run(root, Some(url)),
        ["tidy"] => tidy::run(root),
        ["golden"] => golden(root),
        ["sbe", schemas] => sbe::run(root, Path::new(schemas)),
        ["bench", "engine", ..] => bench_engine(root, &arguments[2..]),
        ["bench", _, ..] => run_bench(root, &arguments[1..]),
        ["crash"] => {
            soak::SIMULATOR_KILLS.run(root, None)?;
            soak::SERVER_KILLS.run(root, None)
        }
        ["crash", "--serve", rest @ ..] => soak::SERVER_KILLS.run(root, count("--runs", rest)?),
        ["crash", "--processes", rest @ ..] => {
            soak::PROCESS_KILLS.run(root, count("--runs", rest)?)
        }
        ["crash", rest @ ..] => soak::SIMULATOR_KILLS.run(root, count("--runs", rest)?),
        ["depth", rest @ ..] => soak::DEPTH.run(root, count("--seconds", rest)?),
        ["feed", rest @ ..] => soak::FEED.run(root, count("--seconds", rest)?),
        ["neighbours"] => run(root, &["neighbours", &build_release(root)?.to_string_lossy()]),
        ["neighbours", binary] => soak_cluster::run(root, "neighbours", &["--program", binary]),
        ["soak", test @ ("cluster" | "memory" | "upgrade"), rest @ ..] => {
            soak_cluster::run(root, test, rest)
        }
        ["soak", "certify", rest @ ..] => soak::certify(root, count("--runs", rest)?),
        ["soak", "release", commit] => {
            package::run(root, Source::Build { target: None }, &[])?;
            call(
                Command::new(root.join("tests/releases/soak"))
                    .arg(root.join("dist/outcry"))
                    .arg(commit),
            )
        }
        ["soak", "suites"] => soak::suites(root),
        ["soak", "--commands", _] => soak::run(root, 100, count("--commands", &arguments[1..])?),
        ["soak", rest @ ..] => soak::run(root, count("--percent", rest)?.unwrap_or(100), None),
        _ => bail!("{USAGE}"),
    }
}

/// Builds `outcry` for release, and returns its path.
fn build_release(root: &Path) -> Result<PathBuf> {
    call(cargo(root).args(["build", "--release", "-p", "outcry"]))?;
    Ok(target_folder(root).join("release/outcry"))
}

/// The benchmarks run the `outcry` beside their executable.
fn run_bench(root: &Path, arguments: &[&str]) -> Result<()> {
    call(cargo(root).args(["build", "--release", "-p", "outcry", "-p", "bench"]))?;
    let built = target_folder(root).join("release");
    call(Command::new(built.join("bench")).args(arguments))
}

/// Runs the engine benchmark, which is a separate workspace. It uses this workspace's profiles (a manifest is
/// also a cargo configuration) and target folder, so that shared dependencies are built once.
fn bench_engine(root: &Path, arguments: &[&str]) -> Result<()> {
    let target = target_folder(root);
    let mut command = bench(&root.join("tests/bench/peers/Cargo.toml"));
    command.arg("--config").arg(root.join("Cargo.toml")).arg("--target-dir").arg(target);
    // Cargo would look for a patch of a configuration file one folder too high.
    let patch = root.join("replication/protobuf-build");
    command.arg("--config").arg(format!("patch.crates-io.protobuf-build.path={patch:?}"));
    call(command.arg("--").args(arguments))
}

/// Runs a benchmark in the user's working directory, so that relative paths start there.
fn bench(manifest: &Path) -> Command {
    let mut command = cargo(Path::new("."));
    command.args(["run", "--release", "--manifest-path"]).arg(manifest);
    command
}

/// Rewrites every stored expected result.
fn golden(root: &Path) -> Result<()> {
    for (package, filter) in [
        ("rule-tests", "golden"),
        ("certify", "golden"),
        (crates::CORE_TESTS, "determinism"),
        ("outcry", "records_page"),
        ("outcry", "report_page"),
        ("gateway-admin", "metrics_page"),
    ] {
        Selection { package, filter }.run(root, "test", &[("UPDATE_GOLDEN", "1")])?;
    }
    Ok(())
}

/// The value of an optional flag, which must be the only remaining argument.
fn count(flag: &str, arguments: &[&str]) -> Result<Option<u64>> {
    match arguments {
        [] => Ok(None),
        [name, text] if *name == flag => {
            let count = text.parse().with_context(|| format!("`{text}` is not a count"))?;
            ensure!(count > 0, "nothing to do for a count of 0");
            Ok(Some(count))
        }
        _ => bail!("{USAGE}"),
    }
}
