//! Replay of recorded feeds through the same sessions and normalizer that live feeds use.

use std::collections::BTreeMap;
use std::io::BufRead;
use std::path::{Path, PathBuf};

use crate::messages::{Player, RecordedEvent, RecordedKind, Recordings};
use crate::part::{UpdateIterator, in_batches};
use anyhow::Result;
use cli_support::open;
use feed::adapter::{Action, Cause, Mark, Sink, Trade};
use feed::normalizer::Normalizer;
use feed::session::SessionOptions;
use feed::update::{Change, Listing};
use protocol::feed::{FeedEvent, FeedSourceDefined};

use crate::captures::flow::Clock;

pub(super) fn updates(paths: &[PathBuf], listings: &[Listing]) -> Result<UpdateIterator> {
    let (mut feeds, listings) = (FeedReplay::open(paths)?, listings.to_vec());
    let (mut normalizer, mut are_trusted) =
        (Normalizer::new(listings.clone()), vec![false; listings.len()]);
    let is_listed = move |name: [&str; 3]| {
        listings.iter().any(|it| [&it.venue, &it.market, &it.symbol] == name)
    };
    Ok(in_batches(move |updates| {
        let Some(RecordedEvent { receive_ns, .. }) = feeds.next()? else {
            return feeds.recordings.damage().map_or(Ok(false), Err);
        };
        normalizer.changes(receive_ns, &feeds.output.changes, updates);
        feeds.output.trades.iter().for_each(|trade| normalizer.trade(trade, updates));
        updates.retain(|update| {
            let is_trusted = !matches!(update.changes.first(), Some(Change::Lost { .. }));
            std::mem::replace(&mut are_trusted[update.listing], is_trusted) || is_trusted
        });
        feeds.output.marks.iter().for_each(|mark| normalizer.mark(mark, updates));
        feeds
            .too_fine()
            .filter(|(source, _)| is_listed(name(source)))
            .map_or(Ok(true), |it| Err(it.1))
    }))
}

pub(super) fn name(source: &FeedSourceDefined) -> [&str; 3] {
    [source.venue.as_str(), source.market.as_str(), source.symbol.as_str()]
}

/// Whether the file is plain JSON. The lines of a recording start differently.
pub(super) fn is_description(path: &Path) -> bool {
    let is_object = |head: &[u8]| head.iter().find(|it| it.is_ascii_graphic()) == Some(&b'{');
    open::stream(path).is_ok_and(|mut stream| stream.fill_buf().is_ok_and(is_object))
}

pub(super) struct FeedReplay {
    pub(super) recordings: Recordings,
    pub(super) output: SessionOutput,
    player: Player,
    clock: Clock,
}

/// All sources, and the output that the last message caused.
#[derive(Default)]
pub(super) struct SessionOutput {
    pub(super) sources: BTreeMap<u32, FeedSourceDefined>,
    pub(super) changes: Vec<FeedEvent>,
    pub(super) trades: Vec<Trade>,
    pub(super) marks: Vec<Mark>,
    has_too_many_decimals: bool,
}

impl Sink for SessionOutput {
    fn change(&mut self, change: FeedEvent) {
        if let FeedEvent::FeedSourceDefined(defined) = change {
            self.sources.insert(defined.source, defined);
        }
        self.changes.push(change);
    }

    fn action(&mut self, _action: Action) {}

    fn cause(&mut self, _source: u32, cause: Cause) {
        self.has_too_many_decimals |= cause == Cause::TooManyDecimals;
    }

    fn trade(&mut self, trade: &Trade) {
        self.trades.push(*trade);
    }

    fn mark(&mut self, mark: &Mark) {
        self.marks.push(*mark);
    }
}

impl FeedReplay {
    pub(super) fn open(paths: &[PathBuf]) -> Result<FeedReplay> {
        let paths: Vec<PathBuf> =
            paths.iter().filter(|path| !is_description(path)).cloned().collect();
        Ok(FeedReplay {
            recordings: Recordings::open(&paths, None)?,
            output: SessionOutput::default(),
            player: Player::new(SessionOptions { is_traded: true, ..SessionOptions::replay() }),
            clock: Clock::default(),
        })
    }

    /// Plays the next recorded event.
    pub(super) fn next(&mut self) -> Result<Option<RecordedEvent>> {
        let Some(recorded) = self.recordings.read_next()? else { return Ok(None) };
        // Only messages advance the clock: a snapshot may be anywhere, and each file repeats its `#open` lines.
        if let RecordedKind::Text(_) = recorded.what {
            self.clock.advance(recorded.receive_ns).map_err(|what| self.recordings.error(what))?;
        }
        self.output.changes.clear();
        self.output.trades.clear();
        self.output.marks.clear();
        self.output.has_too_many_decimals = false;
        self.player.play(&recorded, self.recordings.connections(), &mut self.output);
        Ok(Some(recorded))
    }

    /// Returns the source, if any, for which the last message had more decimal places than a book supports.
    pub(super) fn too_fine(&self) -> Option<(&FeedSourceDefined, anyhow::Error)> {
        let FeedEvent::FeedStatusChanged(status) = self.output.changes.last()? else { return None };
        let is_too_fine = self.output.has_too_many_decimals;
        let source = self.output.sources.get(&status.source).filter(|_| is_too_fine)?;
        let what = format!("{}: {}; leave this symbol out", source.symbol, status.reason);
        Some((source, self.recordings.error(what)))
    }
}
