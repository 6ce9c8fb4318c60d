//! `outcry feed read`: each update of a data folder's feed as a line of JSON.

use std::io::{Write, stdout};
use std::path::Path;
use std::sync::atomic::Ordering;

use anyhow::{Result, anyhow};
use binance_streams::venues::write_update;
use cli_support::Signals;
use gateway_core::json::{Json, TimeUnit};
use marketdata::{ObiDepths, UpdateDetails};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

/// Prints until a stop signal, or until the output is closed.
pub fn read(
    data: &Path,
    sources: &[String],
    depths: Option<ObiDepths>,
    details: UpdateDetails,
    signals: &Signals,
) -> Result<()> {
    let mut feed = colo::Feed::open(data, sources)?;
    if let Some(depths) = &depths {
        feed.sources().try_for_each(|it| it.check_depths(depths)).map_err(|why| anyhow!(why))?;
    }
    let depths = depths.unwrap_or_default();
    while !signals.stop.load(Ordering::Acquire) && is_output_open() {
        let (mut lines, now) = (String::new(), feed.time());
        let has_more = feed.poll(|update| {
            lines += &Json::of(TimeUnit::Microsecond, |json| {
                write_update(json, &update, &depths, details, now)
            });
            lines.push('\n');
        })?;
        stdout().write_all(lines.as_bytes())?;
        if !has_more {
            feed.wait();
        }
    }
    Ok(())
}

/// A write would show a closed pipe too, but a feed that has stopped causes none.
fn is_output_open() -> bool {
    let out = stdout();
    poll(&mut [PollFd::new(&out, PollFlags::empty())], Some(&Timespec::default())) != Ok(1)
}
