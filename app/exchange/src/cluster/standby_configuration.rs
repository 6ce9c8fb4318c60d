//! Compares a standby's configuration with the log that it follows. The primary's may have changed, and applying an
//! older one would undo that.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use bus::EventReader;
use node::Site;
use node::seal::Sealer;
use node::venue::VenueState;

use crate::run_state::RunState;
use crate::start::Startup;

const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The main thread has other duties.
const EVENTS_PER_POLL: usize = 65_536;

pub(crate) struct ConfigurationWatch {
    /// At the end of the events that `state` has.
    reader: EventReader,
    state: VenueState,
    sealer: Arc<Sealer>,
    /// The state at the last comparison.
    compared: Option<VenueState>,
    check_at: Instant,
}

impl ConfigurationWatch {
    pub(crate) fn new(
        reader: EventReader,
        state: VenueState,
        sealer: Arc<Sealer>,
    ) -> ConfigurationWatch {
        ConfigurationWatch { reader, state, sealer, compared: None, check_at: Instant::now() }
    }

    /// Reads new events, and tells the site how the configuration differs.
    pub(crate) fn poll(&mut self, start: &Startup<'_>, run: &RunState, site: &Site) -> Result<()> {
        let published = self.reader.published();
        self.reader.poll_batches(published, EVENTS_PER_POLL, &mut |events, _| {
            events.iter().for_each(|event| self.state.apply(event));
        })?;
        if Instant::now() < self.check_at {
            return Ok(());
        }
        self.check_at = Instant::now() + CHECK_INTERVAL;
        if self.compared.as_ref() != Some(&self.state) {
            let describe = |difference| {
                format!(
                    "configuration: it differs from what the primary has applied ({difference}). Start this standby \
                     with the primary's configuration. If it has that already, restart the primary with this version \
                     of outcry, so that it applies it"
                )
            };
            let (differences, deletions) = start.compare_with(&self.state, &self.sealer);
            let waiting = if differences.is_empty() { deletions.waiting() } else { Vec::new() };
            run.configuration_problems.set(waiting);
            site.set_differences_from_log(differences.into_iter().map(describe).collect());
            self.compared = Some(self.state.clone());
        }
        Ok(())
    }
}
