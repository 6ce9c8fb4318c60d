//! The files that `captures` replays, as a part of a recording.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::captures::updates::{Kind, listings_and_end, updates};
use anyhow::Result;
use cli_support::escaped::Escaped;
use feed::update::Listing;
use protocol::Stamp;

use crate::date::{self, DateOrder, WrittenTime};
use crate::input::Input;
use crate::part::{Findings, Part, UpdateIterator};
use crate::symbol::{Options, assets, in_path};

pub(crate) struct CaptureFiles {
    kind: Kind,
    paths: Vec<PathBuf>,
    /// The selected listings, under the names that `captures` uses and under the names used here.
    played: Vec<Listing>,
    listings: Vec<Listing>,
    end: u64,
}

impl CaptureFiles {
    /// `is_only_input` means that there are no other files, so a given symbol must be meant for these.
    pub(crate) fn open(
        kind: Kind,
        mut paths: Vec<PathBuf>,
        is_only_input: bool,
        options: &Options,
        findings: &mut Findings,
    ) -> Result<CaptureFiles> {
        if matches!(kind, Kind::Bitstamp | Kind::Mbo) {
            paths.sort_by_cached_key(|path| first_time(path));
        }
        let (found, Stamp(end)) = listings_and_end(kind, &paths)?;
        let mut named = found.clone();
        if let ([only], Ok(symbol)) = (named.as_mut_slice(), options.only_symbol())
            && is_only_input
            && !options.wants(&only.symbol)
            && paths.iter().all(|path| is_unnamed(kind, path))
        {
            (only.base, only.quote) = assets(&symbol);
            only.symbol = symbol;
        }
        findings.symbols.extend(named.iter().map(|it| Escaped(&it.symbol).to_string()));
        let (played, listings) =
            found.into_iter().zip(named).filter(|(_, it)| options.wants(&it.symbol)).unzip();
        Ok(CaptureFiles { kind, paths, played, listings, end })
    }
}

/// Returns the first bytes of a file, or none if it cannot be read; its reader reports the error later.
fn head(path: &Path) -> Vec<u8> {
    Input { path: path.to_owned(), member: None }.head().unwrap_or_default()
}

fn first_time(path: &Path) -> Option<u64> {
    let head = head(path);
    let words = head.split(|byte| b",;\t\" \r\n".contains(byte));
    words
        .filter(|word| word.len() >= 13)
        .find_map(|word| date::parse(word, DateOrder::DayFirst))
        .map(WrittenTime::as_utc)
}

fn is_unnamed(kind: Kind, path: &Path) -> bool {
    match kind {
        Kind::Bitstamp => in_path(path).is_none(),
        Kind::Mbo => !String::from_utf8_lossy(&head(path)).to_lowercase().contains("symbol"),
        Kind::Feed | Kind::Lobster => false,
    }
}

impl Part for CaptureFiles {
    fn listings(&self) -> &[Listing] {
        &self.listings
    }

    fn end(&self) -> Option<u64> {
        Some(self.end)
    }

    fn updates(self: Arc<Self>, _: u64) -> Result<UpdateIterator> {
        updates(self.kind, &self.paths, &self.played)
    }
}
