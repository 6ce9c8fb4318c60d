//! The names that a file uses without defining them, because the demo or a recording has them.

use std::collections::BTreeSet;

use node::venue::VenueState;
use protocol::{FeeScope, Text};

use super::source::{ConfigError, Source, did_you_mean};
use super::venue::{Venue, listed};

/// Returns an error for each symbol or account that nothing defines.
pub(crate) fn undefined(venues: &[&Venue], state: &VenueState) -> Vec<ConfigError> {
    let mut symbols = BTreeSet::from_iter(state.instruments.keys().copied());
    let mut accounts = BTreeSet::from_iter(state.accounts.keys().copied());
    for venue in venues {
        symbols.extend(venue.instruments.iter().map(|instrument| instrument.definition.symbol));
        accounts.extend(venue.accounts.iter().map(|account| account.name));
    }
    let mut errors = Vec::new();
    let mut check = |kind: &str, name: Text<32>, known: &BTreeSet<Text<32>>, source: &Source| {
        if !name.is_empty() && !known.contains(&name) {
            let near = did_you_mean(name.as_str(), known.iter().map(Text::as_str));
            errors.push(ConfigError::new(
                source,
                format!("no {kind} {name}{near}"),
                listed(known.iter()),
            ));
        }
    };
    for venue in venues {
        for fees in &venue.fees {
            match fees.scope {
                FeeScope::Account => check("account", fees.name, &accounts, &fees.source),
                _ => check("instrument", fees.name, &symbols, &fees.source),
            }
        }
        for risk in &venue.risk {
            check("account", risk.account, &accounts, &risk.source);
            check("instrument", risk.symbol, &symbols, &risk.source);
        }
    }
    errors
}
