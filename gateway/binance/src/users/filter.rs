//! What a listener wants to hear (web-socket-api.md, "User Data Stream Subscription Filters").
//!
//! A filter is an object of lists. An event passes when each list that speaks of something the event has
//! names what it has; what an event does not have holds it back never (*ours*).

use std::collections::BTreeMap;

use gateway_core::error::ApiError;
use gateway_core::latency::report;
use marketdata::Market;
use protocol::{AssetId, InstrumentId};

use crate::params::Params;

/// Events that can be asked for.
const EVENTS: &[&str] = &[
    "executionReport",
    "listStatus",
    "outboundAccountPosition",
    "balanceUpdate",
    "externalLockUpdate",
    report::EVENT,
];
/// Execution types that can be asked for: `x` of an executionReport.
const EXECUTIONS: &[&str] =
    &["NEW", "CANCELED", "REPLACED", "REJECTED", "TRADE", "EXPIRED", "TRADE_PREVENTION"];

/// What an event is about, as far as filters ask.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct About<'a> {
    /// `e`
    pub(super) event: &'static str,
    /// `s`
    pub(super) instrument: Option<InstrumentId>,
    /// `a`; none: it is about orders.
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
    /// Errors: it is no object of lists, or names what does not exist.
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

    pub(super) fn lets_pass(&self, about: &About<'_>) -> bool {
        // What is ours comes only to those who name it: others might not know it.
        let is_known = about.event != report::EVENT || self.events.contains(&report::EVENT);
        is_known
            && passes(&self.events, &[about.event])
            && passes(&self.instruments, about.instrument.as_slice())
            && passes(&self.assets, about.assets)
            && passes(&self.executions, about.execution.as_slice())
    }
}

/// Names of a list: there are some, and each stands there once.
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

fn passes<T: PartialEq<U>, U>(wanted: &[T], has: &[U]) -> bool {
    wanted.is_empty() || has.is_empty() || has.iter().any(|it| wanted.iter().any(|want| want == it))
}
