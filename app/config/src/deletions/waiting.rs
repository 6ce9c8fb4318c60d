//! Holds back the deletions and edits that have an obstacle, so that the rest of the file can be applied.

use engine::Engine;
use node::venue::VenueState;
use protocol::instrument::flag;

use super::change::{Change, Waiting, edits};
use super::in_use::{Obstacle, any_loan, loan_of_shares, loan_to, uses_by_item};
use super::{Deletions, owners};
use crate::changes::Changes;
use crate::item::Item;
use crate::plan::PlanError;
use crate::source::ConfigError;
use crate::venue::Venue;

impl Deletions {
    /// Whether something waits, or might if an engine were asked.
    pub fn may_have_obstacles(&self) -> bool {
        self.has_preventable_change || !self.waiting.is_empty()
    }

    /// Whether a new order could prevent one of the changes that go ahead.
    pub fn has_preventable_change(&self) -> bool {
        self.has_preventable_change
    }

    /// One sentence for each obstacle.
    pub fn waiting(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for waiting in &self.waiting {
            let kind = if waiting.is_deletion() { "deletion" } else { "change" };
            let subject = &waiting.subject;
            for Obstacle { need, step } in &waiting.obstacles {
                sentences
                    .push(format!("the {kind} of {subject} waits, because it has {need}: {step}"));
            }
        }
        sentences
    }

    /// For a single node: fails if something has to wait, unless the cluster from which the log comes has agreed on it.
    pub fn refuse_waiting(&self) -> Result<(), PlanError> {
        let mut refusals = Vec::new();
        for waiting in self.waiting.iter().filter(|waiting| !waiting.is_recorded) {
            let verb = if waiting.is_deletion() { "delete" } else { "change" };
            let subject = &waiting.subject;
            for Obstacle { need, step } in &waiting.obstacles {
                let what = format!(
                    "cannot {verb} {subject}, which has {need}: put it back, start the exchange, {step}, and {verb} it then"
                );
                refusals.push(ConfigError::new(&self.file, what, ""));
            }
        }
        if refusals.is_empty() { Ok(()) } else { Err(PlanError(refusals)) }
    }

    /// Takes the edits that wait out of a venue.
    pub fn leave_out_waiting(&self, venue: &mut Venue, state: &VenueState) {
        let waits = |change: Change| self.waiting.iter().any(|waiting| waiting.change == change);
        for account in &mut venue.accounts {
            if waits(Change::EndOfShortSales(account.name)) {
                account.short_sales = None;
            }
        }
        for instrument in &mut venue.instruments {
            let symbol = instrument.definition.symbol;
            if waits(Change::EndOfTradingDays(symbol)) || waits(Change::TimeZone(symbol)) {
                instrument.calendar = None;
            }
            if waits(Change::Kind(symbol)) {
                instrument.definition.flags &= !flag::STOCK;
                instrument.definition.flags |= state.instruments[&symbol].flags & flag::STOCK;
            }
        }
    }

    pub(super) fn hold_back(
        &mut self,
        changed: &mut Venue,
        changes: &mut Changes<'_>,
        engine: Option<&Engine>,
    ) {
        let state = changes.state();
        let mut candidates = self.deletions_in_order(state);
        let edits = edits(changed, state).into_iter();
        candidates.extend(edits.filter(|edit| changes.is_of_file(edit.item())));
        if candidates.is_empty() {
            return;
        }
        let uses = engine.map(|engine| uses_by_item(engine, state));
        for change in candidates {
            let item = change.item();
            let is_recorded = changes.is_recorded_as_waiting(item);
            let mut obstacles = self.obstacles_in_venue(change, state);
            match &uses {
                // Orders do not mind it.
                Some(_) if matches!(change, Change::Kind(_)) => {}
                Some(uses) => {
                    let found = uses.get(&item.id()).into_iter();
                    obstacles.extend(found.flat_map(|uses| uses.obstacles(item)));
                }
                None if is_recorded && obstacles.is_empty() => {
                    let step = "the primary's /readyz says how to end them";
                    obstacles.push(Obstacle::new("open orders or positions", step));
                }
                None => {}
            }
            if obstacles.is_empty() {
                self.has_preventable_change = true;
                continue;
            }
            changes.record_waiting(item);
            match change {
                Change::Deletion(_) => self.postpone_with_parts(item, changes),
                // The instrument's record has only its filters, which do not wait.
                Change::Kind(_) => {}
                _ => changes.postpone(item),
            }
            let subject = change.subject(state);
            self.waiting.push(Waiting { change, subject, obstacles, is_recorded });
        }
        self.leave_out_waiting(changed, state);
    }

    /// The deletions that can have an obstacle. Contracts come first, because one that waits keeps its index.
    fn deletions_in_order(&self, state: &VenueState) -> Vec<Change> {
        let goes_with_its_account =
            |item: &Item| matches!(item, Item::ShortSales(name) if self.ends(Item::Account(*name)));
        let is_contract = |item: &Item| matches!(item, Item::Instrument(symbol) if state.contracts.contains_key(symbol));
        let items =
            self.items().filter(|item| item.may_be_in_use() && !goes_with_its_account(item));
        let (contracts, others): (Vec<Item>, Vec<Item>) = items.partition(is_contract);
        contracts.into_iter().chain(others).map(Change::Deletion).collect()
    }

    /// The obstacles that the state of the venue shows.
    fn obstacles_in_venue(&self, change: Change, state: &VenueState) -> Vec<Obstacle> {
        match change {
            Change::Deletion(Item::Account(name) | Item::ShortSales(name))
            | Change::EndOfShortSales(name) => Vec::from_iter(loan_to(name, state)),
            Change::Deletion(Item::Instrument(symbol)) => {
                let mut obstacles = Vec::from_iter(loan_of_shares(symbol, state));
                for (contract, terms) in &state.contracts {
                    let stays =
                        !self.ends(Item::Instrument(*contract)) && !state.is_delisted(contract);
                    if terms.index_symbol == symbol && stays {
                        let need = format!("the index of contract {contract}");
                        obstacles.push(Obstacle::new(need, "change that `index`"));
                    }
                }
                obstacles
            }
            Change::Kind(_) => Vec::from_iter(any_loan(state)),
            _ => Vec::new(),
        }
    }

    /// An account or an instrument that still trades keeps its fees, limits and prices. Keys end at once, because one may
    /// have leaked.
    fn postpone_with_parts(&mut self, owner: Item, changes: &mut Changes<'_>) {
        let state = changes.state();
        let is_part = |item: &Item| {
            !matches!(item, Item::Key(_)) && owners(*item, state).any(|found| found == owner)
        };
        let parts = Vec::from_iter(self.items().filter(is_part));
        for item in parts.into_iter().chain([owner]) {
            self.endings.remove(&item.id());
            self.postponed.insert(item.id());
            changes.postpone(item);
        }
    }
}
