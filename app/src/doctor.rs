//! `outcry doctor`: checks this machine against the settings.

use std::io::Write;

use anyhow::Result;
use exchange::settings::load;
use tracing::warn;

use crate::arguments;

/// Returns `false` if something costs latency or safety here.
pub fn doctor(args: &arguments::Doctor, out: &mut dyn Write) -> Result<bool> {
    let local = load(&args.settings)?.local;
    if let Err(error) =
        platform::require_linux("checking the kernel", "use Linux where latency matters")
    {
        warn!("{error}");
    }
    doctor::doctor(&local, args.apply, args.json, out)
}
