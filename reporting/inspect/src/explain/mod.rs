//! `outcry explain`: the audit trail of an order, rebuilt from the command log. It shows the checks that the
//! order passed or failed, its queue position and what was ahead, each fill, and why it was not filled.
//!
//! The log is replayed, and only a limited amount of output is kept in memory. It works while a node runs on
//! the folder, and reads the log as far as it is complete at that time.

mod auction;
mod book;
mod checks;
mod facts;
mod faults;
mod futures;
mod json;
mod query;
mod queue;
mod search;
mod short_sales;
mod steps;
mod text;
mod timeline;
mod tracking;
mod trail;
mod values;
mod why;

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use anyhow::Result;
use engine::{Engine, RULES_VERSION};
use protocol::{OrderId, Sequence};
use serde_json::Value;

use crate::fault_hits;
use cli_support::progress::Progress;
use node::offline::{Folder, ReplayStart, load};
pub use query::NoSuchOrder;
use query::{Explanation, OrderQuery};
use search::Search;

/// The output options.
#[derive(Debug, Clone, Copy, Default)]
pub struct ExplainOptions {
    /// Print a line for every change of the queue.
    pub all: bool,
    pub json: bool,
}

/// Prints the audit trail of an order. Fails if the log cannot be read, or has no such order.
pub fn explain(
    data: &Path,
    order: &str,
    options: ExplainOptions,
    out: &mut dyn Write,
) -> Result<()> {
    let explanation = find(data, order, None, true)?;
    match options.json {
        true => writeln!(out, "{}", serde_json::to_string_pretty(&json::document(&explanation))?)?,
        false => text::write(&explanation, options.all, out)?,
    }
    Ok(())
}

/// Like [`explain`], but returns a JSON document (docs/reference/diagnostics.md). Commands after `until` are left out.
pub fn explain_json(data: &Path, order: &str, until: Option<Sequence>) -> Result<String> {
    Ok(json::document(&find(data, order, until, false)?).to_string())
}

/// Like [`explain`], but returns the text. Commands after `until` are left out.
pub fn explain_text(data: &Path, order: &str, until: Sequence) -> Result<String> {
    let mut out = Vec::new();
    text::write(&find(data, order, Some(until), false)?, false, &mut out)?;
    Ok(String::from_utf8(out)?)
}

fn find(
    data: &Path,
    order: &str,
    until: Option<Sequence>,
    shows_progress: bool,
) -> Result<Explanation> {
    let until = until.unwrap_or(Sequence(u64::MAX));
    let query = OrderQuery::parse(order)?;
    let folder = Folder::open(data)?;
    let mut progress = Progress::new("explain", shows_progress);
    let search = match query {
        OrderQuery::Order(id) => find_order(&folder, id, until, &mut progress)?,
        OrderQuery::Named(_) | OrderQuery::Algo(_) => {
            find_named(&folder, query, until, &mut progress)?
        }
    };
    progress.end();
    let mut hits = fault_hits::of_orders(data)?;
    let is_named = |hit: &Value| matches!(query, OrderQuery::Named(name) if hit["clientOrderId"] == name.as_str());
    let mut explanation = search.into_explanation(order, hits.iter().any(is_named))?;
    hits.retain(|hit| {
        is_named(hit) || explanation.trails.iter().any(|it| faults::concerns(hit, it))
    });
    explanation.fault_hits = hits;
    Ok(explanation)
}

/// Searches from the newest intact snapshot that is older than the order, or else from the start of the log.
fn find_order(
    folder: &Folder,
    id: OrderId,
    until: Sequence,
    progress: &mut Progress,
) -> Result<Search> {
    let query = OrderQuery::Order(id);
    let first = folder.beginning()?;
    let mut sequences = folder.snapshots.list()?;
    while let Some(sequence) = sequences.pop() {
        // Skip a damaged snapshot. `outcry verify` reports it.
        let Ok((facts, state)) = folder.snapshots.read(sequence) else { continue };
        let is_of_use = Engine::reads_state(facts.schema)
            && facts.rules_version <= RULES_VERSION
            && facts.sequence <= until.0
            && facts.commands_position > first.facts.commands_position;
        if !is_of_use {
            continue;
        }
        let Ok(engine) = load(&facts, &state) else { continue };
        if engine.open_orders().last().is_some_and(|last| last.order >= id) {
            continue;
        }
        let begin = ReplayStart { engine, facts };
        let search = Search::run(folder, begin, query, BTreeSet::new(), until, progress)?;
        if !search.is_too_late() {
            return Ok(search);
        }
    }
    Search::run(folder, first, query, BTreeSet::new(), until, progress)
}

/// Searches from the start of the log, and a second time if an order got the id by a change.
fn find_named(
    folder: &Folder,
    query: OrderQuery,
    until: Sequence,
    progress: &mut Progress,
) -> Result<Search> {
    let run = |also, progress: &mut Progress| {
        Search::run(folder, folder.beginning()?, query, also, until, progress)
    };
    let mut search = run(BTreeSet::new(), progress)?;
    match search.take_renamed() {
        renamed if renamed.is_empty() => Ok(search),
        renamed => run(renamed, progress),
    }
}
