//! Start-up of a standby. It sends no commands, and starts again within its process when it is promoted.

use std::sync::Arc;

use anyhow::{Result, ensure};
use bus::EventReader;
use cli_support::Signals;
use node::NodeOptions;
use tracing::warn;

use super::standby_configuration::ConfigurationWatch;
use crate::gateway::gateway_thread::JoinedGateway;
use crate::gateway::port::{Port, during};
use crate::logging::banner;
use crate::pipeline::Pipeline;
use crate::run_state::{Restart, RunState};
use crate::start::Startup;
use crate::start::modes::MarketKind;
use crate::start::start_flags;

/// The slot of a standby's gateway. No primary uses it, so no command of the log counts as this gateway's.
pub(crate) const UNJOINED_SLOT: u8 = 254;

/// Runs before the data folder is opened.
pub(crate) fn prepare_folder(
    start: &Startup<'_>,
    options: &mut NodeOptions,
    port: Option<&Port>,
    may_wait: impl FnMut() -> Result<()>,
) -> Result<()> {
    let config = &start.config.local.standby;
    ensure!(
        MarketKind::of(start) != MarketKind::Recorded
            || config.listen.is_none() && config.of.is_empty(),
        "a recorded market has no standby: leave the standby settings out, or --market"
    );
    ensure!(
        start.has_gateway || config.of.is_empty(),
        "a standby has its gateway inside: run it with `outcry serve`"
    );
    let step =
        "starting: the primary does not respond yet; check standby.of, and standby.listen there";
    during(port, step, || node::prepare_folder(options, config, may_wait))
}

/// A new standby serves once it has all that the primary has. One that has data serves at once, because its
/// primary may be lost.
pub(crate) fn wait_for_first_copy(
    pipeline: &Pipeline,
    port: Option<&Port>,
    signals: &Signals,
) -> Result<Option<Restart>> {
    let site = &pipeline.standby_links.site;
    during(port, "starting: it copies the primary's log", || {
        while pipeline.recovered_sequence == 0 && !site.has_caught_up() {
            if site.needs_restart() {
                return Ok(Some(Restart::Standby));
            }
            pipeline.pause(signals)?;
        }
        Ok(None)
    })
}

/// Reports how the configuration differs from the log. On a standby, returns the watch that goes on comparing them.
pub(crate) fn watch_configuration(
    start: &Startup<'_>,
    pipeline: &Pipeline,
    gateway: Option<&JoinedGateway>,
) -> Result<Option<ConfigurationWatch>> {
    let site = &pipeline.standby_links.site;
    let Some(gateway) = gateway.filter(|_| pipeline.run.is_standby) else {
        let describe = |difference| {
            format!(
                "configuration: it is not applied, because it differs from the former primary's ({difference}). \
                 The next start applies it, so correct it first"
            )
        };
        let differences = pipeline.run.unapplied_differences.iter().map(describe);
        site.set_differences_from_log(differences.collect());
        return Ok(None);
    };
    let readers = pipeline.readers.named("configuration");
    let reader = EventReader::from_position(&readers, gateway.reader.position())?;
    let mut watch =
        ConfigurationWatch::new(reader, gateway.state.clone(), Arc::clone(&pipeline.sealer));
    watch.poll(start, &pipeline.run, site)?;
    Ok(Some(watch))
}

pub(crate) fn save_flags(start: &Startup<'_>) {
    let config = &start.config.local.standby;
    if (config.listen.is_some() || !config.of.is_empty())
        && let Err(error) = start_flags::write(&store::Disk, start.data(), &start.standby_flags)
    {
        warn!("{error:#}");
    }
}

pub(crate) fn announce(start: &Startup<'_>, run: &RunState) {
    let config = &start.config.local.standby;
    if run.is_standby {
        banner!("  standby        of {}; it serves only reads", config.of.join(", "));
    } else if let Some(address) = config.listen {
        banner!("  standbys       may connect to {address}");
    }
}
