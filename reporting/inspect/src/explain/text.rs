//! Order audit trails as text.

use std::io::Write;

use anyhow::Result;
use cli_support::text::count;
use protocol::futures::{AlgoStatus, OrderSource};
use protocol::{AlgoId, CommandPart, Side};
use serde_json::Value;

use super::facts::short;
use super::faults;
use super::query::Explanation;
use super::timeline::Step;
use super::trail::{AuditTrail, OrderPhase};
use crate::point_in_time::utc;

/// The most queue changes that get their own line, unless all are requested.
const QUEUE_LINES_MAX: usize = 20;
const WIDTH: usize = 110;
const INDENT: &str = "            ";

pub(super) fn write(explanation: &Explanation, all: bool, out: &mut dyn Write) -> Result<()> {
    if explanation.older > 0 {
        writeln!(out, "{} older ones are not shown\n", explanation.older)?;
    }
    for trail in &explanation.trails {
        write_trail(trail, &explanation.hits_of(Some(trail)), all, out)?;
        writeln!(out)?;
    }
    let without_order = explanation.hits_of(None);
    if !without_order.is_empty() {
        writeln!(out, "requests that became no order")?;
        without_order.iter().try_for_each(|hit| writeln!(out, "{}", faults::line(hit)))?;
        writeln!(out)?;
    }
    let (sequence, time) = (explanation.up_to.sequence, utc(explanation.up_to.stamp));
    writeln!(out, "looked at commands {} to {sequence}, {time}", explanation.after + 1)?;
    Ok(())
}

fn write_trail(trail: &AuditTrail, hits: &[&Value], all: bool, out: &mut dyn Write) -> Result<()> {
    let title = match (trail.phase, &trail.algo) {
        (OrderPhase::Rejected, _) => "refused".to_owned(),
        (OrderPhase::Tested, _) => "tested only".to_owned(),
        (_, Some(algo)) => format!("algo order #{}", algo.algo),
        _ => format!("order #{}", trail.order),
    };
    writeln!(out, "{title}, {}: {}", trail.symbol, trail.headline)?;
    write_entry(trail, out)?;
    write_steps(&trail.steps, hits, all, out)?;
    if trail.steps_left_out > 0 {
        writeln!(out, "  … {} more steps are not kept", trail.steps_left_out)?;
    }
    write_end(trail, out)
}

fn write_entry(trail: &AuditTrail, out: &mut dyn Write) -> Result<()> {
    let entry = &trail.entry;
    let (sequence, time) = (entry.at.sequence, utc(entry.at.stamp));
    let source = trail.contract.filter(|it| it.source != OrderSource::Client);
    match source.map(|it| it.algo) {
        None if trail.is_forced && trail.request.side == Side::Sell => {
            writeln!(out, "  placed    by the exchange, to sell out a long position")?
        }
        None if trail.is_forced => {
            writeln!(out, "  placed    by the exchange, to buy in a short position")?
        }
        None => {}
        Some(AlgoId::NONE) => {
            writeln!(out, "  placed    by the exchange, to liquidate a position")?
        }
        Some(algo) => writeln!(out, "  placed    by algo order #{algo}")?,
    }
    let asked = if source.is_some() || trail.is_forced { "during" } else { "asked" };
    writeln!(out, "  {asked:<10}command {sequence}, {time}, {}", entry.command)?;
    if !entry.words.is_empty() && entry.words != trail.headline {
        writeln!(out, "{INDENT}{}", entry.words)?;
    }
    if let Some(list) = &trail.list {
        let others: Vec<_> = list.others.iter().map(|order| format!("#{order}")).collect();
        writeln!(out, "  list      {} {} with {}", list.kind, list.id, others.join(" and "))?;
    }
    if !trail.checks.passed.is_empty() {
        write_wrapped("  passed    ", &trail.checks.passed, out)?;
    }
    if let Some(failed) = &trail.checks.failed {
        let check = failed.check.filter(|check| !failed.text.ends_with(&format!("({check})")));
        let check = check.map_or(String::new(), |check| format!("{check}: "));
        let part = match failed.part {
            CommandPart::Whole => String::new(),
            part => format!(" (the {part} of the command)"),
        };
        writeln!(out, "  failed    {check}{}{part}", failed.text)?;
        for (name, value) in &failed.values {
            writeln!(out, "{INDENT}{name} {value}")?;
        }
    }
    if let Some((amount, asset)) = &trail.hold {
        writeln!(out, "  holds     {} {asset}", short(amount))?;
    }
    if !trail.traded_at_once.is_zero() {
        writeln!(out, "  at once   traded {}", short(trail.traded_at_once))?;
    }
    Ok(())
}

/// Writes a comma-separated list, wrapped into aligned lines.
fn write_wrapped(title: &str, words: &[&str], out: &mut dyn Write) -> Result<()> {
    let mut line = title.to_owned();
    for (at, word) in words.iter().enumerate() {
        let comma = if at + 1 < words.len() { "," } else { "" };
        if line.len() + word.len() + 2 > WIDTH && line.len() > INDENT.len() {
            writeln!(out, "{}", line.trim_end())?;
            line = INDENT.to_owned();
        }
        line += &format!("{word}{comma} ");
    }
    writeln!(out, "{}", line.trim_end())?;
    Ok(())
}

/// Writes the steps. Of many queue changes only the first and the last are shown, with one line for the rest.
/// Each hit of a fault rule follows the steps of its command.
fn write_steps(steps: &[Step], hits: &[&Value], all: bool, out: &mut dyn Write) -> Result<()> {
    let changes = steps.iter().filter(|step| step.ahead.is_some()).count();
    let explanation = match all || changes <= QUEUE_LINES_MAX {
        true => changes,
        false => QUEUE_LINES_MAX / 2,
    };
    let mut change = 0;
    let mut skipped: Vec<&Step> = Vec::new();
    let mut hits = hits.iter().peekable();
    for step in steps {
        if step.ahead.is_some() {
            change += 1;
            if change > explanation && change <= changes - explanation.min(changes) {
                skipped.push(step);
                continue;
            }
        }
        write_skipped(&mut skipped, out)?;
        while let Some(hit) = hits.next_if(|hit| faults::sequence(hit) < step.at.sequence.0) {
            writeln!(out, "{}", faults::line(hit))?;
        }
        writeln!(out, "{:>10}  {}  {}", step.at.sequence.0, utc(step.at.stamp), step.text)?;
    }
    write_skipped(&mut skipped, out)?;
    Ok(hits.try_for_each(|hit| writeln!(out, "{}", faults::line(hit)))?)
}

fn write_skipped(skipped: &mut Vec<&Step>, out: &mut dyn Write) -> Result<()> {
    if let (Some(first), Some(last)) = (skipped.first(), skipped.last())
        && let (Some((before, _)), Some((_, after))) = (first.ahead, last.ahead)
    {
        let changes = count(skipped.len(), "more change");
        writeln!(out, "{INDENT}… {changes}, ahead {} → {}", short(before), short(after))?;
    }
    skipped.clear();
    Ok(())
}

fn write_end(trail: &AuditTrail, out: &mut dyn Write) -> Result<()> {
    let state = match trail.phase {
        OrderPhase::Rejected | OrderPhase::Tested => return Ok(()),
        OrderPhase::Pending => "pending: its list has not released it yet".to_owned(),
        OrderPhase::Waiting if !trail.request.kind.is_contingent() => {
            "open: waits for the closing auction".to_owned()
        }
        OrderPhase::Waiting | OrderPhase::Algo(AlgoStatus::New) => {
            "open: waits for its trigger".to_owned()
        }
        OrderPhase::Algo(status) => status.as_str().to_ascii_lowercase(),
        OrderPhase::Working => "open: does not rest in the book".to_owned(),
        OrderPhase::Resting => match &trail.position {
            Some(position) => format!("open: rests, {}", position.place()),
            None => "open".to_owned(),
        },
        OrderPhase::Filled => "filled".to_owned(),
        OrderPhase::Closed(status, _) => status.as_str().to_ascii_lowercase().replace('_', " "),
    };
    let totals = if trail.algo.is_some() { String::new() } else { totals(trail) };
    writeln!(out, "  {state}{totals}")?;
    if !trail.why.is_empty() {
        writeln!(
            out,
            "  why it was not filled{}",
            if trail.fills > 0 { " completely" } else { "" }
        )?;
    }
    for reason in &trail.why {
        writeln!(out, "    - {reason}")?;
    }
    Ok(())
}

fn totals(trail: &AuditTrail) -> String {
    let mut words = match trail.fills {
        0 => "; nothing executed".to_owned(),
        fills => format!(
            "; executed {} for {} in {}",
            short(trail.executed),
            short(trail.executed_quote),
            count(usize::try_from(fills).unwrap_or(usize::MAX), "fill")
        ),
    };
    for (asset, amount) in &trail.commissions {
        words += &format!(", commission {} {asset}", short(amount));
    }
    if !trail.prevented.is_zero() {
        words += &format!(", {} prevented", short(trail.prevented));
    }
    if trail.is_open() && !trail.remaining().is_zero() {
        words += &format!(", {} open", short(trail.remaining()));
    }
    words
}
