//! `outcry replay`.

use std::io::Write;

use anyhow::Result;
use bus::EventPosition;
use clap::Args;
use inspect::follow::{Format, follow};
use inspect::point_in_time::PointInTime;

use crate::bundle;
use crate::data_folder::DataFolder;
use crate::signals::signals;
use crate::which_exchange::Purpose;

#[derive(Debug, Args)]
pub struct Replay {
    #[command(flatten)]
    data: DataFolder,
    /// Stop at this sequence number, or at the last command up to this UTC time
    #[arg(long, value_name = "SEQ|TIME")]
    to: Option<PointInTime>,
    /// Print every command in full with its events, as a story file that can be run as a test
    #[arg(long, conflicts_with = "quiet")]
    story: bool,
    /// Print only the final sequence number and hashes
    #[arg(long)]
    quiet: bool,
    /// Print events as the exchange publishes them, until Ctrl-C
    #[arg(long, conflicts_with_all = ["to", "story", "quiet"])]
    follow: bool,
    /// With --follow: begin at this sequence number, or at the position that an earlier run has printed; default: the next command
    #[arg(long, value_name = "SEQ", requires = "follow")]
    from: Option<EventPosition>,
    /// With --follow: print each event as a line of JSON
    #[arg(long, requires = "follow")]
    json: bool,
}

/// Returns false if a bundle's result differs from the one that it states.
pub fn replay(args: Replay, out: &mut dyn Write) -> Result<bool> {
    let data = args.data.path(Purpose::ReadLogs)?;
    if !args.follow {
        return bundle::replay(&data, args.to, (args.story, args.quiet), out);
    }
    let format = if args.json { Format::Json } else { Format::Text };
    follow(&data, args.from, format, &signals()?.stop, out)?;
    Ok(true)
}
