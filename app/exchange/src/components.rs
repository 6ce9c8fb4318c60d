//! Starts the optional components, each beside the running pipeline.

use std::sync::Arc;

use anyhow::Result;
use fanout::Fanout;
use tracing::warn;

use crate::gateway::gateway_thread::{GatewayThread, JoinedGateway};
use crate::gateway::itch_feed::PreparedItch;
use crate::gateway::port::Port;
use crate::gateway::publishing;
use crate::pipeline::Pipeline;
use crate::report::backlog::BacklogWatch;
use crate::report::serving::RunningReport;
use crate::server::MarketDataPublisher;
use crate::start::Startup;
use crate::views::view_snapshots::ViewSnapshots;

pub(crate) fn start_client_gateway(
    start: &Startup<'_>,
    pipeline: &Pipeline,
    parts: Option<(Port, JoinedGateway)>,
    view_snapshots: &ViewSnapshots,
) -> Result<Option<GatewayThread>> {
    let Some((port, joined)) = parts else { return Ok(None) };
    let gateway = GatewayThread::open(start, &pipeline.run, port, joined, &pipeline.sealer)?;
    view_snapshots.set_view_thread(gateway.view_thread.clone());
    Ok(Some(gateway))
}

pub(crate) fn start_publisher(
    start: &Startup<'_>,
    pipeline: &Pipeline,
    itch: Option<PreparedItch>,
) -> Result<MarketDataPublisher> {
    Ok(MarketDataPublisher {
        itch: itch.map(|itch| itch.start(start, pipeline)).transpose()?,
        fanout: start_fanout(start, pipeline)?,
    })
}

fn start_fanout(start: &Startup<'_>, pipeline: &Pipeline) -> Result<Option<Fanout>> {
    let Pipeline { readers, running, host, fanout_metrics, .. } = pipeline;
    let Some((options, metrics)) = start.fanout.clone().zip(fanout_metrics.clone()) else {
        return Ok(None);
    };
    let handles = (readers.named("fan-out"), running.handle(), Arc::clone(host));
    publishing::start(&start.config.local, options, handles, metrics).map(Some)
}

pub(crate) fn start_reporter(
    start: &Startup<'_>,
    pipeline: &Pipeline,
) -> Result<Option<RunningReport>> {
    let Pipeline { run, readers, .. } = pipeline;
    let failure = Arc::clone(&run.report_failure);
    RunningReport::start(start.data(), readers, &start.config.local.report, run.is_standby, failure)
}

pub(crate) fn watch_backlog(start: &Startup<'_>, pipeline: &Pipeline) -> BacklogWatch {
    BacklogWatch::new(start.data(), &pipeline.readers, Arc::clone(&pipeline.run.backlog_warning))
}

/// Records the mirrored venues, so that the next start can do without them.
pub(crate) fn save_sources(start: &Startup<'_>) {
    if let Some(known) = start.sources.as_ref().and_then(|sources| sources.known.as_ref())
        && let Err(error) = known.write(&store::Disk, start.data())
    {
        warn!("{error:#}: the next start needs the mirrored venues");
    }
}
