//! The rules and the status that a live source has at its venue.

use protocol::InstrumentStatus;
use protocol::instrument::InstrumentDefinition;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct VenueRules {
    /// The venue's rules, if the local instrument has yet to get them.
    pub definition: Option<InstrumentDefinition>,
    /// The venue's status, while it does not trade the symbol.
    pub halt: Option<InstrumentStatus>,
}

impl VenueRules {
    /// The definition that the local instrument should have. The venue's status replaces only that of a suspended
    /// mirror, so an operator's stays, and the next book ends it.
    pub(crate) fn applied_to(
        &self,
        local: &InstrumentDefinition,
        withdrawn_status: InstrumentStatus,
    ) -> InstrumentDefinition {
        let InstrumentDefinition { symbol, base, quote, status, reference_price, .. } = *local;
        let is_suspended = status == withdrawn_status && status != InstrumentStatus::Trading;
        let status = self.halt.filter(|_| is_suspended).unwrap_or(status);
        InstrumentDefinition {
            symbol,
            base,
            quote,
            status,
            reference_price,
            ..self.definition.unwrap_or(*local)
        }
    }
}
