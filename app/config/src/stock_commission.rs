//! Applies `asset` of `[fees]` to the stocks that the configuration does not name, such as one that the admin API has
//! listed again.

use node::venue::VenueState;
use protocol::instrument::flag::COMMISSION_IN_SHARES;
use protocol::{InstrumentDefinition, InstrumentStatus};

use super::Config;
use super::venue::Venue;

/// Leaves out the instruments of `venues`, which get the rule with their own definitions.
pub(crate) fn redefinitions(
    config: &Config,
    venues: &[&Venue],
    state: &VenueState,
) -> Vec<InstrumentDefinition> {
    if config.exchange_file.is_none() {
        return Vec::new();
    }
    let pays_cash = !config.venue.stocks_pay_in_shares;
    let mut changed = Vec::new();
    for (symbol, current) in &state.instruments {
        let mut named = venues.iter().flat_map(|venue| &venue.instruments);
        // No definition may state a volatility auction, so that stock waits for the next start.
        if current.is_stock()
            && current.pays_commission_in_cash() != pays_cash
            && current.status != InstrumentStatus::VolatilityAuction
            && !named.any(|instrument| instrument.definition.symbol == *symbol)
        {
            let flags = current.flags ^ COMMISSION_IN_SHARES;
            changed.push(InstrumentDefinition { flags, ..*current });
        }
    }
    changed
}
