//! Names the source of each symbol's prices, for results, the web UI and the start.

use std::collections::BTreeMap;

use marketdata::Instrument;
use marketdata::mirror::Fidelity;

use crate::state::Views;

const GENERATED: &str = "generated";

/// The source of each instrument's prices, by its symbol. docs/reference/backtest.md lists the values.
pub fn of_all(views: &Views) -> BTreeMap<String, String> {
    let mirrors = views.host.fidelity();
    let named =
        |instrument: &Instrument| (instrument.symbol().to_owned(), of(instrument, &mirrors, views));
    views.market.all_instruments().map(named).collect()
}

/// `mirrors` are those of this process.
pub fn of(instrument: &Instrument, mirrors: &[Fidelity], views: &Views) -> String {
    let is_recorded =
        || views.host.mirrors.as_ref().is_some_and(|mirrors| mirrors.clock().is_some());
    match mirrors.iter().find(|mirror| mirror.symbol == instrument.definition.symbol) {
        Some(mirror) if mirror.is_sample || mirror.venue().starts_with(GENERATED) => {
            GENERATED.to_owned()
        }
        Some(_) if is_recorded() => "recorded".to_owned(),
        Some(mirror) => format!("live from {}", mirror.venue()),
        None if instrument.has_generated_prices() => GENERATED.to_owned(),
        // Only the process that runs a mirror knows its venue.
        None if views.controls.mirrors.contains_key(&instrument.id) => "mirrored".to_owned(),
        None => "local".to_owned(),
    }
}
