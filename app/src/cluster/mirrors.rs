//! The live markets that the nodes of this machine mirror.

use anyhow::Result;
use config::Instrument;
use drill::MirrorFlags;

use super::nodes::Nodes;
use crate::arguments::Settings;
use crate::feed::mirroring;
use crate::markets::instruments;

/// Asks the venues for the instruments that the nodes are going to define.
pub(super) fn instruments(flags: &MirrorFlags) -> Result<Vec<Instrument>> {
    let settings = Settings { config: None, data: None, set: flags.set.clone() };
    let mut feed = crate::commands::load(&settings, None)?.local.feed;
    if flags.mirror.is_empty() {
        return Ok(Vec::new());
    }
    let options = mirroring::add_sources(&flags.mirror, &mut feed)?;
    let listings = mirroring::listings(&flags.mirror, &options)?.into_iter().map(|it| it.0);
    instruments::define(&Vec::from_iter(listings), true, flags.futures)
}

/// Makes each node start with these flags.
pub(super) fn pass_on(flags: &MirrorFlags, nodes: &mut Nodes) {
    let mirrors = flags.mirror.iter().map(|it| format!("--mirror={it}"));
    let settings = flags.set.iter().map(|it| format!("--set={it}"));
    let arguments = Vec::from_iter(
        mirrors.chain(settings).chain(flags.futures.then(|| "--futures".to_owned())),
    );
    nodes.all.iter_mut().for_each(|node| node.arguments.clone_from(&arguments));
}
