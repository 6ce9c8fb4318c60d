//! The exchange as a process: `outcry serve`, and its parts `run node`, `run gateway` and `run report`. It knows
//! nothing of the tools that test bots. docs/internals/ARCHITECTURE.md explains the components and their threads.

/// Starts each component that the configuration asks for. The ports are bound already.
fn start_components(
    start: &Startup<'_>,
    mut run: RunState,
    restart: Option<Restart>,
    port: Option<Port>,
    itch: Option<PreparedItch>,
    signals: &Signals,
) -> Result<ControlFlow<Restart, Server>> {
    let event_store = start.recover(&mut run, restart, port.as_ref(), signals)?;
    let RecoveredNode { node, sequence, sealer, producers, feed, is_new_demo } = event_store;
    start.generate_admin_token(&sealer)?;
    server::record_start(start, &run, false);

    // Its stages are the sequencer, replication, the order manager and the matching engine.
    let pipeline = Pipeline::start(start, run, node, sequence, sealer)?;
    let JoinedProducers { supervisor, mirrors, gateway, pending_changes, awaits_id_skip } =
        match producers.join(start, &pipeline, port.as_ref(), signals) {
            Ok(ControlFlow::Continue(joined)) => joined,
            Ok(ControlFlow::Break(restart)) => {
                return pipeline.abort().and(Ok(ControlFlow::Break(restart)));
            }
            // A failed stage is the root cause, so its error comes first.
            Err(error) => return pipeline.abort().and(Err(error)),
        };
    components::save_sources(start);
    standby::save_flags(start);
    let mirrors = mirrors.zip(start.sources.as_ref());
    let mirror_feed = mirrors.as_ref().and_then(|(joined, sources)| joined.mirror_feed(sources));

    // These precede the gateway, which takes the request for a promotion, and whose `/readyz` covers the report.
    let standby = standby::watch_configuration(start, &pipeline, gateway.as_ref())?;
    let view_snapshots = pipeline.start_view_snapshots(start);
    let reporter = start_reporter(start, &pipeline)?;

    let client_gateway =
        start_client_gateway(start, &pipeline, port.zip(gateway), &view_snapshots)?;
    let market_data_publisher = start_publisher(start, &pipeline, itch)?;
    let feed_adapter = feed.map(|feed| feed.start(mirror_feed)).transpose()?;
    let mirrors = mirrors.map(|(joined, sources)| joined.start(sources)).transpose()?;

    Ok(ControlFlow::Continue(Server {
        view_snapshots,
        client_gateway,
        market_data_publisher,
        feed_adapter,
        mirrors,
        reporter,
        backlog_watch: components::watch_backlog(start, &pipeline),
        run: pipeline.run,
        running: pipeline.running,
        standby_links: pipeline.standby_links,
        supervisor,
        pending_changes,
        awaits_id_skip,
        configuration_watch: standby,
        is_new_demo,
    }))
}

pub mod addresses;
pub mod arguments;
mod cluster;
mod components;
pub mod demo;
pub mod embedded;
mod exchange_env;
pub mod gateway;
pub mod itch_addresses;
pub mod logging;
pub mod market_flags;
pub mod next_start;
mod no_proxy;
mod pipeline;
mod process;
mod producers;
mod ready_file;
pub mod report;
mod run_state;
mod server;
pub mod settings;
pub mod snapshot_state;
mod snapshots;
mod sources;
pub mod start;
pub mod start_record;
mod supervisor;
mod threads;
pub mod views;

use std::ops::ControlFlow;

use anyhow::Result;
use cli_support::Signals;

use cluster::standby;
use components::{start_client_gateway, start_publisher, start_reporter};
pub use gateway::external_gateway::run_gateway;
use gateway::itch_feed::PreparedItch;
use gateway::port::Port;
use pipeline::Pipeline;
pub use process::{run_node, serve, serve_embedded};
use producers::JoinedProducers;
use run_state::{Restart, RunState};
use server::Server;
use start::Startup;
use start::recovery::RecoveredNode;
