//! The ranking of accounts, for the admin API and for the saved views. It reads the event log from where it last stopped,
//! or else from the saved figures.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bus::{EventReader, Readers, SavedViews};
use config::contract::WALLET_SUFFIX;
use gateway_core::state::host::RankingQuery;
use gateway_core::state::own_accounts::UNRANKED_ACCOUNTS;
use node::offline::Folder;
use node::venue::VenueState;
use pnl::{Ranking, RankingScope, SavedFigures, default_quote};
use protocol::instrument::AssetName;
use protocol::rounds::is_of_added_account;
use store::SnapshotFacts;
use store::reader::Cursor;

use super::read_models::begins_at;
use crate::snapshot_state::{describe, oldest_snapshot};

/// After this time a request gets the figures as far as they are read, so that its client can show the progress.
const READ_TIME_MAX: Duration = Duration::from_secs(2);
/// An event can concern each account, so these are fewer than for the views.
const EVENTS_PER_POLL: usize = 1_024;

pub(crate) struct RankingReader {
    data: PathBuf,
    readers: Readers,
    /// The ranking, and the last command that it includes.
    progress: Mutex<Option<(Ranking, Cursor)>>,
}

/// A ranking, and the reader of the events that it lacks.
struct Following {
    ranking: Ranking,
    reader: EventReader,
}

impl RankingReader {
    pub(crate) fn new(data: &Path, readers: &Readers) -> RankingReader {
        let readers = readers.named("ranking");
        RankingReader { data: data.to_owned(), readers, progress: Mutex::default() }
    }

    /// Returns the response's body, or its status and message.
    pub(crate) fn read(&self, query: &RankingQuery) -> Result<String, (u16, String)> {
        let scope = scope_of(&query.pairs).map_err(|error| (400, error.to_string()))?;
        let mut progress = self.progress.lock().unwrap_or_else(PoisonError::into_inner);
        let known = progress.take().filter(|(ranking, _)| *ranking.scope() == scope);
        // It cannot go on if retention has removed the events after its cursor.
        let resumed = known.and_then(|(ranking, cursor)| {
            let reader = EventReader::after(&self.readers, cursor).ok()?;
            let mut following = Following { ranking, reader };
            let is_current = following.catch_up().ok()?;
            Some((following, Some(cursor), is_current))
        });
        let begin = || {
            let mut following = Following::begin(scope, &self.data, &self.readers, u64::MAX)?;
            let is_current = following.catch_up()?;
            anyhow::Ok((following, None, is_current))
        };
        let read = resumed.map_or_else(begin, Ok).map_err(|error| (500, format!("{error:#}")));
        let (Following { mut ranking, reader }, earlier, is_current) = read?;
        let standings = ranking.standings();
        *progress = reader.cursor().or(earlier).map(|cursor| (ranking, cursor));
        let mut json =
            standings.map_err(|error| (409, error.to_string()))?.to_json(query.has_curves);
        json["isCurrent"] = is_current.into();
        Ok(json.to_string())
    }
}

/// Returns the ranking as of a snapshot. Only an exchange with added accounts pays for saving it.
pub(crate) fn as_of(
    (facts, state): (&SnapshotFacts, &VenueState),
    (data, readers): (&Path, &Readers),
    stop: &AtomicBool,
) -> Result<Option<Ranking>> {
    if !state.transfers.keys().any(is_of_added_account) {
        return Ok(None);
    }
    let definitions = state.instruments.values();
    let pairs = Vec::from_iter(definitions.map(|definition| (definition.base, definition.quote)));
    let mut following = Following::begin(scope_of(&pairs)?, data, readers, facts.sequence)?;
    while following.reader.position() < facts.events_position {
        ensure!(!stop.load(Ordering::Relaxed), "no ranking is saved: the exchange stops");
        following.read(facts.events_position)?;
    }
    Ok(Some(following.ranking))
}

/// Takes the base and the quote asset of each instrument. That of a contract is its wallet.
fn scope_of(pairs: &[(AssetName, AssetName)]) -> Result<RankingScope> {
    let mut spot = Vec::new();
    let mut wallets = BTreeSet::new();
    for (base, quote) in pairs {
        match quote.as_str().strip_suffix(WALLET_SUFFIX) {
            Some(margin_asset) => _ = wallets.insert((quote.to_string(), margin_asset.to_owned())),
            None => spot.push((base.as_str(), quote.as_str())),
        }
    }
    // The views and the snapshots list the instruments in different orders, which would decide a tie.
    spot.sort_unstable();
    let of_futures = wallets.first().map(|(_, margin_asset)| margin_asset.as_str());
    let currency = default_quote(&spot).or(of_futures);
    Ok(RankingScope {
        currency: currency
            .context("the exchange has no symbols, so nothing has a price")?
            .to_owned(),
        wallets: wallets.into_iter().collect(),
        left_out: UNRANKED_ACCOUNTS.map(str::to_owned).to_vec(),
    })
}

impl Following {
    /// Continues the ranking that was saved up to command `last`. Without one, it begins at the start of the log, or at
    /// the oldest snapshot that the log still reaches.
    fn begin(scope: RankingScope, data: &Path, readers: &Readers, last: u64) -> Result<Following> {
        let continued = |views: SavedViews| {
            let saved = SavedFigures::load(views.parts().performance?).ok()?;
            let ranking = saved.ranking.filter(|ranking| *ranking.scope() == scope)?;
            Some(Following { ranking, reader: views.reader(readers).ok()? })
        };
        let usable = SavedViews::all_usable(data, readers);
        if let Some(following) =
            usable.filter(|views| views.facts.sequence <= last).find_map(continued)
        {
            return Ok(following);
        }
        let folder = Folder::open(data)?;
        let Some((facts, engine)) = oldest_snapshot(&folder, begins_at(&folder)?)? else {
            return Ok(Following {
                ranking: Ranking::new(scope),
                reader: EventReader::from_start(readers)?,
            });
        };
        let events = describe(&engine, &VenueState::of(&engine));
        Ok(Following {
            ranking: Ranking::from_snapshot(scope, &events, engine.now()),
            reader: EventReader::from_position(readers, facts.events_position)?,
        })
    }

    /// Reads whole commands for a limited time. Returns whether it has read all that was published.
    fn catch_up(&mut self) -> Result<bool> {
        let published = self.reader.published();
        let began = Instant::now();
        loop {
            self.read(published)?;
            if self.reader.is_drained() {
                return Ok(true);
            }
            if began.elapsed() > READ_TIME_MAX && self.reader.cursor().is_some() {
                return Ok(false);
            }
        }
    }

    /// Reads some events below a position of the event log.
    fn read(&mut self, position: u64) -> Result<()> {
        self.reader.poll_below(position, EVENTS_PER_POLL, |logged| {
            self.ranking.apply(logged.event, logged.command.stamp);
            Ok(())
        })?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use gateway_core::state::own_accounts::DEMO_BOTS;

    use super::*;

    #[test]
    fn the_exchanges_own_accounts_are_not_ranked() {
        let bots = crate::demo::USERS.iter().filter(|(_, is_bot)| *is_bot).map(|(name, _)| *name);
        assert_eq!(Vec::from_iter(bots), DEMO_BOTS);
        assert!(UNRANKED_ACCOUNTS.contains(&config::contract::INSURANCE_ACCOUNT));
        assert!(UNRANKED_ACCOUNTS.contains(&pnl::MIRROR_ACCOUNT));
    }
}
