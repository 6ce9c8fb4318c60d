//! Subscription filters for user data (web-socket-api.md, "User Data Stream Subscription Filters").
//!
//! A filter is an object of lists, one per attribute. An event passes if each list contains the event's value
//! of that attribute. A list for an attribute that the event does not have never blocks it (*ours*).

use std::collections::BTreeMap;

use gateway_core::error::ApiError;
use gateway_core::latency::report;
use marketdata::Market;
use protocol::{AssetId, InstrumentId};

use binance_api::params::Params;

/// The event types that a filter may name.
const EVENTS: &[&str] = &[
    "executionReport",
    "listStatus",
    "outboundAccountPosition",
    "balanceUpdate",
    "externalLockUpdate",
    "marginCall",
    report::EVENT,
];
/// The execution types that a filter may name: `x` of an executionReport.
const EXECUTIONS: &[&str] =
    &["NEW", "CANCELED", "REPLACED", "REJECTED", "TRADE", "EXPIRED", "TRADE_PREVENTION"];

/// The attributes of an event that filters test.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct EventAttributes<'a> {
    /// `e`
    pub(super) event: &'static str,
    /// `s`
    pub(super) instrument: Option<InstrumentId>,
    /// `a`; empty for order events.
    pub(super) assets: &'a [AssetId],
    /// `x`
    pub(super) execution: Option<&'a str>,
}

/// The lists of a filter; an empty one was not sent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Filter {
    events: Vec<&'static str>,
    instruments: Vec<InstrumentId>,
    assets: Vec<AssetId>,
    executions: Vec<&'static str>,
}

impl Filter {
    /// The parameter `filter`; without it everything passes.
    ///
    /// Errors: it is not an object of lists, or names something that does not exist.
    pub(crate) fn read(params: &Params<'_>, market: &Market) -> Result<Filter, ApiError> {
        let Some(text) = params.get("filter") else { return Ok(Filter::default()) };
        let lists: BTreeMap<String, Vec<String>> = serde_json::from_str(text)
            .map_err(|_| ApiError::new(-1135, "JSON sent for parameter 'filter' is not valid"))?;
        let mut filter = Filter::default();
        for (key, names) in &lists {
            match key.as_str() {
                "e" => filter.events = each(names, |name| word(EVENTS, name))?,
                "x" => filter.executions = each(names, |name| word(EXECUTIONS, name))?,
                "s" => {
                    filter.instruments = each(names, |name| {
                        market.by_symbol(name).map(|it| it.id).ok_or_else(ApiError::symbol)
                    })?;
                }
                "a" => {
                    filter.assets = each(names, |name| {
                        let found = market.assets().find(|(_, it)| it.as_str() == name);
                        found.map(|(id, _)| id).ok_or_else(ApiError::asset)
                    })?;
                }
                _ => return Err(ApiError::invalid("filter")),
            }
        }
        match lists.is_empty() {
            true => Err(ApiError::invalid("filter")),
            false => Ok(filter),
        }
    }

    #[inline(always)]
    pub(super) fn accepts(&self, attributes: &EventAttributes<'_>) -> bool {
        // Our own event type is sent only on request, because other clients might not know it.
        let is_known = attributes.event != report::EVENT || self.events.contains(&report::EVENT);
        is_known
            && passes(&self.events, &[attributes.event])
            && passes(&self.instruments, attributes.instrument.as_slice())
            && passes(&self.assets, attributes.assets)
            && passes(&self.executions, attributes.execution.as_slice())
    }
}

/// Parses the names of a list, which must not be empty or have duplicates.
fn each<T: PartialEq>(
    names: &[String],
    find: impl Fn(&str) -> Result<T, ApiError>,
) -> Result<Vec<T>, ApiError> {
    let mut found = Vec::with_capacity(names.len());
    for name in names {
        let it = find(name)?;
        if found.contains(&it) {
            return Err(ApiError::invalid("filter"));
        }
        found.push(it);
    }
    if found.is_empty() { Err(ApiError::invalid("filter")) } else { Ok(found) }
}

fn word(words: &'static [&'static str], name: &str) -> Result<&'static str, ApiError> {
    words.iter().copied().find(|word| *word == name).ok_or_else(|| ApiError::invalid("filter"))
}

#[inline(always)]
fn passes<T: PartialEq<U>, U>(wanted: &[T], has: &[U]) -> bool {
    wanted.is_empty() || has.is_empty() || has.iter().any(|it| wanted.iter().any(|want| want == it))
}
