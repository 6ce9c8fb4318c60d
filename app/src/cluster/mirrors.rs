//! The live markets that the nodes of this machine mirror.

use std::path::Path;

use anyhow::Result;
use config::Instrument;
use drill::MirrorFlags;
use exchange::arguments::Settings;
use live_feed::known_sources::KnownSources;
use live_feed::mirroring;
use markets::instruments;

/// Without `--mirror`, the mirrors are those of the last start of the node in this folder.
pub(super) fn or_last(given: &MirrorFlags, node_data: &Path) -> MirrorFlags {
    let set = given.set.clone();
    if !given.mirror.is_empty() {
        return MirrorFlags { mirror: given.mirror.clone(), futures: given.futures, set };
    }
    let last = KnownSources::read(node_data).flags;
    MirrorFlags { mirror: last.mirror, futures: last.futures, set }
}

/// Asks the venues for the instruments that the nodes are going to define.
pub(super) fn instruments(flags: &MirrorFlags) -> Result<Vec<Instrument>> {
    let settings = Settings { config: None, data: None, set: flags.set.clone() };
    let mut feed = exchange::settings::load(&settings)?.local.feed;
    if flags.mirror.is_empty() {
        return Ok(Vec::new());
    }
    let options = mirroring::add_sources(&flags.mirror, &mut feed)?;
    let listings = mirroring::listings(&flags.mirror, &options)?.into_iter().map(|it| it.0);
    instruments::define(&Vec::from_iter(listings), &flags.mirror, flags.futures)
}

/// The arguments with which a node starts.
pub(super) fn arguments(flags: &MirrorFlags) -> Vec<String> {
    let mirrors = flags.mirror.iter().map(|it| format!("--mirror={it}"));
    let settings = flags.set.iter().map(|it| format!("--set={it}"));
    mirrors.chain(settings).chain(flags.futures.then(|| "--futures".to_owned())).collect()
}
