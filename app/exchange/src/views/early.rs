//! Views that are rebuilt from the existing events in parallel with the node's recovery.
//!
//! This only saves time. If anything fails here, or the node ends up with different events, start-up rebuilds
//! the views afterwards and reports any errors then.
//!
//! In a cluster the other nodes trade meanwhile, and may share the machine. So this thread has a low priority there.
//! Start-up takes its work over once the engine has caught up, or a busy machine would never let the node become ready.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use anyhow::Result;
use bus::{EventReader, Readers};
use gateway_core::Host;
use history_files::HistoryWriter;
use node::NodeHandle;
use node::seal::Sealer;
use node::venue::VenueState;

use super::read_models::{ReadModels, read_until};
use crate::gateway::gateway_thread::gateway_options;
use crate::gateway::host;
use crate::start::Startup;
use crate::threads::{joined, spawn};
use crate::views::Rebuild;

/// Returns the read models with which the gateway of a node begins.
pub(crate) fn empty_models(start: &Startup<'_>, host: Arc<Host>) -> ReadModels {
    let mut models = ReadModels::new(&gateway_options(start), host);
    models.store_history_with(start.data(), HistoryWriter::new);
    // They are a quarter of the work, and a node of a cluster must catch up with orders that keep coming.
    models.may_drop_order_books = !start.is_single_node() && start.may_drop_order_books();
    models
}

/// A thread that rebuilds views; it is stopped when this is dropped.
pub(crate) struct EarlyViews {
    thread: Option<JoinHandle<Result<(ReadModels, VenueState, EventReader)>>>,
    /// Ends the thread after a whole command.
    stop: Arc<AtomicBool>,
    is_in_cluster: bool,
}

impl EarlyViews {
    /// `None` if there is no gateway, or the secrets in the views cannot be read yet.
    pub(crate) fn begin(start: &Startup<'_>, readers: Readers) -> Option<EarlyViews> {
        if !start.has_gateway {
            return None;
        }
        let host = host::without_node(Sealer::open(start.data()).ok()??);
        let mut models = empty_models(start, host);
        let replay_bytes_max = start.config.local.replay_bytes_max;
        let data = start.data().to_owned();
        let stop = Arc::<AtomicBool>::default();
        let stopped = Arc::clone(&stop);
        let is_in_cluster = !start.is_single_node();
        let thread = spawn("views", move || {
            if is_in_cluster {
                platform::process::lower_thread_priority();
            }
            let rebuild =
                Rebuild { data: &data, readers: &readers, replay_bytes_max, prefers_saved: false };
            let mut state = VenueState::default();
            let mut reader = rebuild.begin(&mut models, &mut state)?;
            read_until(&mut reader, &mut models, &mut state, &stopped)?;
            Ok((models, state, reader))
        });
        Some(EarlyViews { thread: Some(thread.ok()?), stop, is_in_cluster })
    }

    /// Waits for the thread until `may_wait` fails, and moves its results into the empty `views` and `state`.
    /// Returns a reader of the recovered log that continues after them, or `None` if they are unusable.
    pub(crate) fn finish(
        mut self,
        node: &NodeHandle,
        readers: &Readers,
        models: &mut ReadModels,
        state: &mut VenueState,
        mut may_wait: impl FnMut() -> Result<()>,
    ) -> Result<Option<EventReader>> {
        let read_request = self.is_in_cluster.then(|| node.request_read_index());
        while self.thread.as_ref().is_some_and(|thread| !thread.is_finished()) {
            may_wait()?;
            if read_request.is_some_and(|id| node.has_reached_read_index(id)) {
                self.stop.store(true, Ordering::Relaxed);
            }
        }
        let Some(Ok((mut early, venue, read))) = self.thread.take().map(joined) else {
            return Ok(None);
        };
        let reader = EventReader::from_position(readers, read.position()).ok();
        let reader = reader.filter(|it| it.cursor() == read.cursor() && it.hash() == read.hash());
        if reader.is_some() {
            early.views.host = Arc::clone(&models.views.host);
            (*models, *state) = (early, venue);
        }
        Ok(reader)
    }
}

impl Drop for EarlyViews {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        drop(self.thread.take().map(JoinHandle::join));
    }
}
