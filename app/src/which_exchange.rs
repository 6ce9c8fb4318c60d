//! Decides which exchange a command means (docs/reference/commands.md).

use std::cmp::Reverse;
use std::path::Path;

use anyhow::{Result, anyhow, bail};
use exchange::addresses::data_flag;
use tracing::info;

use crate::discovery::{self, DEFAULT_CLUSTER_FOLDER, DEFAULT_FOLDER, Exchange};

/// `exec` names its exchange in this variable, because its command can reach no other.
pub(crate) const EXEC_VARIABLE: &str = "EXCHANGE_DATA";

/// What a command does with an exchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// It asks a running exchange, as `top` does.
    Watch(Role),
    /// It changes a running exchange, as `deposit` does.
    Change(Role),
    /// It makes a running standby the primary.
    Promote,
    /// It reads the logs, as `explain` does.
    ReadLogs,
    /// It copies the logs or vouches for them, as `backup` and `verify` do.
    Copy,
    /// It changes the folder of a stopped exchange, as `repair` does.
    Repair,
}

/// The exchanges that fit a command best, if the others run too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Primary,
    Cluster,
    Standby,
}

impl Purpose {
    fn role(self) -> Role {
        match self {
            Purpose::Watch(role) | Purpose::Change(role) => role,
            Purpose::Promote => Role::Standby,
            Purpose::ReadLogs | Purpose::Copy | Purpose::Repair => Role::Primary,
        }
    }

    fn needs_server(self) -> bool {
        matches!(self, Purpose::Watch(_) | Purpose::Change(_) | Purpose::Promote)
    }

    fn may_look_elsewhere(self) -> bool {
        matches!(self, Purpose::Watch(_) | Purpose::Change(_) | Purpose::ReadLogs)
    }

    /// Whether it may take one of several, because it only shows what it finds.
    fn may_pick(self) -> bool {
        matches!(self, Purpose::Watch(_) | Purpose::ReadLogs)
    }

    /// The folder that `--data` takes. Commands that read logs need that of one node.
    fn folder_of(self, exchange: &Exchange) -> &Path {
        if self.needs_server() { &exchange.folder } else { &exchange.data }
    }
}

/// Returns the named exchange, else that of the working folder, else a demo that runs elsewhere. If there is no
/// exchange at all, it is that of the default folder, which does not exist.
pub(crate) fn choose(named: Option<&Path>, purpose: Purpose) -> Result<Exchange> {
    let of_exec = std::env::var_os(EXEC_VARIABLE).filter(|folder| !folder.is_empty());
    if let Some(folder) = named.or(of_exec.as_deref().map(Path::new)) {
        return running_if_needed(Exchange::at(folder), purpose);
    }
    let here = discovery::here();
    if here.is_empty() {
        return choose_elsewhere(purpose);
    }
    running_if_needed(one_of(fitting_here(here, purpose), purpose)?, purpose)
}

/// The exchanges of the working folder that a command could mean, the likeliest first.
fn fitting_here(mut here: Vec<Exchange>, purpose: Purpose) -> Vec<Exchange> {
    here.sort_by_cached_key(|exchange| Reverse(exchange.last_written()));
    let (running, mut stopped): (Vec<_>, Vec<_>) =
        here.iter().cloned().partition(|exchange| exchange.is_running);
    let newest_default = here.iter().find(|exchange| exchange.has_default_folder());
    match purpose {
        Purpose::Copy | Purpose::Repair => {
            // A backup of another exchange could go unnoticed, so one that has run since does not replace the default.
            let Some(default) = newest_default else {
                let prefers_running = purpose == Purpose::Copy && !running.is_empty();
                return if prefers_running || stopped.is_empty() { running } else { stopped };
            };
            let is_rival = |other: &&Exchange| {
                let is_later = other.is_running || other.last_written() > default.last_written();
                let may_be_meant = purpose == Purpose::Copy || !other.is_running;
                !default.is_running && !other.has_default_folder() && is_later && may_be_meant
            };
            let rivals = here.iter().filter(is_rival);
            Vec::from_iter([default].into_iter().chain(rivals).cloned())
        }
        _ if !running.is_empty() => fitting_running(running, purpose),
        _ => {
            stopped.sort_by_key(|exchange| !exchange.has_default_folder());
            // Only the error names it.
            if purpose.needs_server() {
                stopped.truncate(1);
            }
            stopped
        }
    }
}

fn fitting_running(running: Vec<Exchange>, purpose: Purpose) -> Vec<Exchange> {
    let mut fitting = with_role(running, purpose.role());
    let is_in_cluster_folder =
        |exchange: &Exchange| exchange.folder == Path::new(DEFAULT_CLUSTER_FOLDER);
    fitting
        .sort_by_key(|exchange| (!exchange.has_default_folder(), !is_in_cluster_folder(exchange)));
    // Among demos, the default folder is the working folder's exchange.
    let is_default = fitting[0].has_default_folder() || is_in_cluster_folder(&fitting[0]);
    if is_default && fitting.iter().all(Exchange::is_demo) {
        announce(&fitting, purpose);
        fitting.truncate(1);
    }
    fitting
}

/// Keeps those with this role, unless there is none.
fn with_role(mut exchanges: Vec<Exchange>, role: Role) -> Vec<Exchange> {
    let has_role = |exchange: &Exchange| match role {
        Role::Primary => !exchange.start.is_standby && !exchange.start.is_fenced,
        Role::Cluster => exchange.cluster.is_some(),
        Role::Standby => exchange.start.is_standby,
    };
    if exchanges.iter().any(has_role) {
        exchanges.retain(has_role);
    }
    exchanges
}

fn choose_elsewhere(purpose: Purpose) -> Result<Exchange> {
    let mut running = with_role(discovery::running(), purpose.role());
    if running.is_empty() {
        return Ok(Exchange::at(Path::new(DEFAULT_FOLDER)));
    }
    running.sort_by_cached_key(|exchange| (!exchange.is_demo(), Reverse(exchange.start_time())));
    if !purpose.may_look_elsewhere() || !running[0].is_demo() {
        bail!(
            "this folder has no exchange; for one that runs elsewhere, add {}",
            flags(&running, purpose)
        );
    }
    one_of(running, purpose)
}

/// The first of the exchanges that fit. Errors: there are several, and a wrong one would do harm.
fn one_of(mut fitting: Vec<Exchange>, purpose: Purpose) -> Result<Exchange> {
    if fitting.len() > 1 && !purpose.may_pick() {
        bail!("several exchanges fit, so nothing was done: add {}", flags(&fitting, purpose));
    }
    announce(&fitting, purpose);
    Ok(fitting.swap_remove(0))
}

/// Names the choice, unless it is the only one and in a default folder.
fn announce(fitting: &[Exchange], purpose: Purpose) {
    let [first, others @ ..] = fitting else { return };
    let folder = purpose.folder_of(first);
    if !others.is_empty() {
        info!(
            "using the exchange in {}; for another one, add {}",
            folder.display(),
            flags(others, purpose)
        );
    } else if ![DEFAULT_FOLDER, DEFAULT_CLUSTER_FOLDER].map(Path::new).contains(&folder) {
        info!("using the exchange in {}", folder.display());
    }
}

/// Another exchange may have taken the address of a stopped one, so a request must not be sent there.
fn running_if_needed(exchange: Exchange, purpose: Purpose) -> Result<Exchange> {
    if exchange.is_running || !purpose.needs_server() || !exchange.has_log() {
        return Ok(exchange);
    }
    // The lock of another user's exchange cannot be seen.
    exchange.variables()?;
    let start = if exchange.is_demo_cluster() {
        ", as with `outcry cluster --demo`"
    } else if exchange.is_demo() {
        ", as with `outcry serve --demo`"
    } else {
        ""
    };
    let folder = exchange.folder.display();
    Err(anyhow!(
        "the exchange in {folder} is stopped: start it again{start}{}",
        running_advice(purpose)
    ))
}

/// The end of an error message, if other exchanges run.
pub(crate) fn running_advice(purpose: Purpose) -> String {
    let mut running = discovery::here();
    running.retain(|exchange| exchange.is_running);
    if running.is_empty() {
        running = discovery::running();
    }
    if running.is_empty() {
        return String::new();
    }
    format!("; for one that runs, use {}", flags(&running, purpose))
}

fn flags(exchanges: &[Exchange], purpose: Purpose) -> String {
    let flags = exchanges.iter().map(|exchange| data_flag(purpose.folder_of(exchange)));
    Vec::from_iter(flags).join(" or ")
}
