//! `outcry doctor`: finds settings of this machine that cost latency or safety, and suggests fixes. Each
//! check is a function of a [`Machine`], so that tests can supply fake machines.

mod af_xdp;
mod certificate;
mod machine;
mod measure;
mod memory;
mod network;
mod processor;
mod storage;
#[cfg(test)]
mod tests;

use std::io::Write;
use std::process::Command;
use std::time::SystemTime;

use anyhow::{Context, Result, ensure};
use config::Local;
use serde_json::{Value, json};

use machine::{Finding, Fix, Machine, State};

type Check = fn(&Machine) -> Finding;

/// Every check, with its name.
const CHECKS: &[(&str, Check)] = &[
    ("CPU governor", processor::governor),
    ("wake-up", processor::wake_up),
    ("reserved cores", processor::reserved_cores),
    ("hyper-threads", processor::hyper_threads),
    ("interrupts", processor::interrupts),
    ("clock source", processor::clock_source),
    ("huge pages", memory::huge_pages),
    ("swap", memory::swap),
    ("locked memory", memory::locked),
    ("shared memory", memory::shared),
    ("log-out", memory::log_out),
    ("NUMA", network::numa),
    ("open files", storage::open_files),
    ("file system", storage::file_system),
    ("disk sync", storage::sync),
    ("loopback", network::loopback),
    ("container network", network::container),
    ("network buffers", network::listen_backlog),
    ("TCP fast open", network::fast_open),
    ("AF_XDP", |machine| af_xdp::check(machine.xdp_interface.as_deref())),
    ("TLS certificate", |machine| machine.certificate.clone()),
];

/// Runs the checks and prints their findings. With `applies_fixes` it first fixes what it can. Returns `false` if
/// something costs latency or safety here.
pub fn doctor(
    local: &Local,
    applies_fixes: bool,
    is_json: bool,
    out: &mut dyn Write,
) -> Result<bool> {
    let run_checks = || -> Result<Vec<Finding>> {
        let machine = Machine::this(local, certificate::check(local, SystemTime::now()))?;
        Ok(CHECKS.iter().map(|(_, check)| check(&machine)).collect())
    };
    let mut findings = run_checks()?;
    if applies_fixes {
        apply(&findings)?;
        findings = run_checks()?;
    }
    if is_json {
        writeln!(out, "{:#}", document(&findings))?;
    } else {
        table(&findings, out)?;
    }
    Ok(costly(&findings) == 0)
}

fn costly(findings: &[Finding]) -> usize {
    findings.iter().filter(|it| it.state == State::Costs).count()
}

/// Runs the commands that were printed, and nothing else.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
fn apply(findings: &[Finding]) -> Result<()> {
    let commands = findings.iter().filter_map(|it| match &it.fix {
        Fix::Command(command) => Some(command),
        _ => None,
    });
    for command in commands {
        let is_root = rustix::process::geteuid().is_root();
        ensure!(is_root, "only root may change the system: run `sudo outcry doctor --apply`");
        eprintln!("outcry: {command}");
        let status = Command::new("sh").args(["-c", command]).status().context("cannot run sh")?;
        ensure!(status.success(), "this command failed, nothing after it was run: {command}");
    }
    Ok(())
}

fn table(findings: &[Finding], out: &mut dyn Write) -> Result<()> {
    for state in [State::Costs, State::Fine, State::NotSeen] {
        for ((name, _), it) in CHECKS.iter().zip(findings).filter(|(_, it)| it.state == state) {
            writeln!(out, "{:<9} {name:<18} {}", state.as_str(), it.observed)?;
            let fix = match &it.fix {
                Fix::Nothing => None,
                Fix::Command(command) => Some(("as root", command)),
                Fix::Manual(advice) => Some(("to fix", advice)),
            };
            let lines = [(!it.cost.is_empty()).then_some(("effect", &it.cost)), fix];
            for (what, text) in lines.into_iter().flatten() {
                writeln!(out, "{:28} {what}: {text}", "")?;
            }
        }
    }
    match costly(findings) {
        0 => writeln!(out, "nothing found")?,
        found => writeln!(out, "found: {found}")?,
    }
    Ok(())
}

fn document(findings: &[Finding]) -> Value {
    let checks = CHECKS.iter().zip(findings).map(|((name, _), it)| {
        let (command, advice) = match &it.fix {
            Fix::Nothing => (None, None),
            Fix::Command(command) => (Some(command), None),
            Fix::Manual(advice) => (None, Some(advice)),
        };
        let cost = Some(&it.cost).filter(|it| !it.is_empty());
        json!({
            "check": name, "state": it.state.as_str(), "seen": it.observed,
            "cost": cost, "command": command, "advice": advice,
        })
    });
    json!({ "found": costly(findings), "checks": checks.collect::<Vec<_>>() })
}
