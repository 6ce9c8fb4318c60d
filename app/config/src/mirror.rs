//! `[[mirror]]`: the policies of mirrored and recorded markets.

use gateway_core::exchange_info::shape::Word;
use protocol::instrument::Symbol;
use protocol::mirror::{IMPACT_MS_MAX, MirrorPolicy};

use super::reader::{Item, Result, Section};
use super::source::Source;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mirror {
    /// Empty: every symbol without a table of its own.
    pub symbol: Symbol,
    pub policy: MirrorPolicy,
    pub source: Source,
}

pub(super) fn read(sections: Vec<Section<'_, '_>>) -> Result<Vec<Mirror>> {
    let mut mirrors: Vec<Mirror> = Vec::new();
    for mut section in sections {
        let named = section.take("symbol").map(|item| item.name()).transpose()?;
        let symbol: Symbol = named.unwrap_or_default();
        section.path = named.map_or("mirror".to_owned(), |symbol| format!("mirror.{symbol}"));
        if let Some(first) = mirrors.iter().find(|it| it.symbol == symbol) {
            let what = format!("[[{}]] is there twice, first at {}", section.path, first.source);
            return Err(section.error(what, "one table for each symbol, and one without a symbol"));
        }
        mirrors.push(Mirror { symbol, policy: policy(&mut section)?, source: section.source() });
        section.finish()?;
    }
    Ok(mirrors)
}

fn policy(section: &mut Section<'_, '_>) -> Result<MirrorPolicy> {
    let usual = MirrorPolicy::CONSERVATIVE;
    let mut number = |key, usual: u32, (min, max)| {
        section.value(key, usual, &usual.to_string(), |item| item.integer(min, max))
    };
    let policy = MirrorPolicy {
        impact_ms: number("impact_ms", usual.impact_ms, (1, IMPACT_MS_MAX))?,
        depth: number("depth", usual.depth, (0, u32::MAX))?,
        impact: word(section, "impact", usual.impact)?,
        queue: word(section, "queue", usual.queue)?,
        crossing: word(section, "crossing", usual.crossing)?,
        withdrawn_status: word(section, "withdrawn_status", usual.withdrawn_status)?,
    };
    if !policy.is_valid() {
        let what = format!("[[{}]] is withdrawn into {}", section.path, policy.withdrawn_status);
        let allowed: Vec<_> = MirrorPolicy::WITHDRAWN_STATUSES.iter().map(|it| it.text()).collect();
        return Err(section.error(what, allowed.join(", ")));
    }
    Ok(policy)
}

fn word<W: Word>(section: &mut Section<'_, '_>, key: &str, usual: W) -> Result<W> {
    section.value(key, usual, &format!("\"{}\"", usual.text()), Item::word)
}
