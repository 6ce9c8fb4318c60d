//! The lines of the banner that say when a closed market opens.

use gateway_core::calendar::opening_text;
use gateway_core::state::views::Views;
use protocol::{InstrumentStatus, Stamp};

use super::start::Startup;
use crate::logging::banner;
use crate::which_exchange::data_flag;

pub(super) fn announce(start: &Startup<'_>, views: &Views, now: Stamp) {
    let mut closed = Vec::new();
    for instrument in views.market.all_instruments() {
        let calendar = views.controls.calendar(instrument.id);
        let status = instrument.definition.status;
        let opening = calendar.next_change(now, |status| status == InstrumentStatus::Trading);
        let is_before_opening =
            matches!(status, InstrumentStatus::Closed | InstrumentStatus::OpeningAuction);
        if let Some(opening) = opening.filter(|_| is_before_opening) {
            closed.push((opening.at, calendar, status));
        }
    }
    let Some((_, calendar, status)) = closed.iter().min_by_key(|(opening, ..)| *opening) else {
        return;
    };
    let phase =
        if *status == InstrumentStatus::Closed { "closed" } else { "in the opening auction" };
    let symbols = views.market.all_instruments().count();
    let part = if closed.len() < symbols {
        format!(" for {} of {symbols} symbols", closed.len())
    } else {
        String::new()
    };
    let opening = opening_text(calendar, now).unwrap_or_default();
    banner!("  market         {phase}{part}; opens {opening}");
    let first = if start.admin_token.get().is_some() {
        ""
    } else {
        "start with --set admin.generate_token=true, then "
    };
    banner!("  open it now    {first}outcry phase trading {}", data_flag(start.data()));
}
