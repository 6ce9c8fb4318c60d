//! `[[rate_limit]]`, and the limits that apply without it.

use gateway_core::exchange_info::shape::Word;
use node::venue::RateLimitId;
use protocol::{RateLimitInterval, RateLimitKind};

use super::reader::{Item, Result, Section};
use super::source::Source;

/// Binance's own limits (rest-api.md, exchangeInfo). A new log gets them unless the file sets others.
const RATE_LIMITS: &[(RateLimitKind, RateLimitInterval, u32, u32)] = &[
    (RateLimitKind::RequestWeight, RateLimitInterval::Minute, 1, 6_000),
    (RateLimitKind::Orders, RateLimitInterval::Second, 10, 100),
    (RateLimitKind::Orders, RateLimitInterval::Day, 1, 200_000),
    (RateLimitKind::RawRequests, RateLimitInterval::Minute, 5, 300_000),
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RateLimit {
    pub id: RateLimitId,
    /// 0 switches it off.
    pub limit: u32,
    /// `Default` is proposed to a new log only.
    pub source: Source,
}

pub(crate) fn defaults() -> Vec<RateLimit> {
    let limits = RATE_LIMITS.iter().map(|(kind, interval, count, limit)| RateLimit {
        id: (*kind, *interval, *count),
        limit: *limit,
        source: Source::Default,
    });
    limits.collect()
}

/// 0 if there is no such limit by default.
pub(crate) fn default_of(id: RateLimitId) -> u32 {
    defaults().iter().find(|default| default.id == id).map_or(0, |default| default.limit)
}

pub(crate) fn read_id(section: &mut Section<'_, '_>) -> Result<RateLimitId> {
    let kind: RateLimitKind =
        section.need("kind", &RateLimitKind::listed())?.word::<RateLimitKind>()?;
    let interval: RateLimitInterval =
        section.need("interval", &RateLimitInterval::listed())?.word::<RateLimitInterval>()?;
    let count = match section.take("count") {
        Some(item) => item.integer(1, u32::MAX)?,
        None => 1,
    };
    Ok((kind, interval, count))
}

/// Adds the table's limit, in place of a default with the same window.
pub(crate) fn read(mut section: Section<'_, '_>, limits: &mut Vec<RateLimit>) -> Result<()> {
    let id = read_id(&mut section)?;
    let (kind, interval, count) = id;
    section.path = format!("rate_limit.{kind}.{count}_{interval}");
    let source = section.source();
    let is_enabled = section.optional("enabled", Item::flag)?.unwrap_or(true);
    let limit = match section.optional("limit", |item| item.integer(0, u32::MAX))? {
        _ if !is_enabled => 0,
        Some(limit) => limit,
        None => {
            let what = format!("`limit` is missing in [{}]", section.path);
            return Err(section.error(what, "limit = 100, or enabled = false"));
        }
    };
    match limits.iter_mut().find(|limit| limit.id == id) {
        Some(first) if first.source != Source::Default => {
            let what = format!("{kind} per {count} {interval} appears twice");
            let what = format!("{what}, first at {}", first.source.short());
            return Err(section.error(what, "each once"));
        }
        Some(default) => *default = RateLimit { id, limit, source },
        None => limits.push(RateLimit { id, limit, source }),
    }
    section.finish()
}
