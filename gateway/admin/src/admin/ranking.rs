//! The ranking of all accounts. It is computed from the event log, on another thread.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::state::host::RankingQuery;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::{Mutex, oneshot};

use super::request::{Admin, AdminResult, rejection};
use crate::background::background_interval;

/// How far the ranking may fall behind the log while nobody asks for it.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(2);

/// Only one request reads the log at a time, so that the others do not each hold a thread while they wait.
static READING: Mutex<()> = Mutex::const_new(());

/// What adding and resetting accounts need of a ranking.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Ranking {
    pub(super) quote: String,
    pub(super) accounts_max: usize,
    pub(super) accounts: Vec<RankedAccount>,
    is_current: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RankedAccount {
    pub(super) name: String,
    pub(super) is_added: bool,
    pub(super) starting_funds: BTreeMap<String, String>,
}

/// Keeps the ranking of an exchange with added accounts up to date, so that a request has little left to read.
pub(crate) async fn follow(gateway: Arc<Gateway>) {
    loop {
        tokio::time::sleep(background_interval(FOLLOW_INTERVAL)).await;
        if !gateway.views().views.controls.added_funds.is_empty() {
            // The next request gets the same error.
            let _ = Admin { gateway: &gateway, body: &[], query: "" }.read_ranking(false).await;
        }
    }
}

impl Admin<'_> {
    pub(super) async fn ranking(&self) -> AdminResult {
        self.allow_only(&["curves"])?;
        let has_curves = match self.query_param("curves")?.as_deref() {
            None | Some("false") => false,
            Some("true") => true,
            Some(_) => return Err(rejection(400, "curves: true or false")),
        };
        self.play_generated_prices().await?;
        self.read_ranking(has_curves).await
    }

    /// Returns the ranking with all that is published, and its JSON.
    pub(super) async fn current_ranking(&self) -> Result<(Ranking, Value), ApiError> {
        self.play_generated_prices().await?;
        let text = self.read_ranking(false).await?;
        let unreadable = |error: serde_json::Error| rejection(500, format!("the ranking: {error}"));
        let json: Value = serde_json::from_str(&text).map_err(unreadable)?;
        let ranking = Ranking::deserialize(&json).map_err(unreadable)?;
        if !ranking.is_current {
            let text = "the ranking is still reading the log: send the request again";
            return Err(ApiError::new(-1008, text).with_status(503));
        }
        Ok((ranking, json))
    }

    /// A generated symbol that nobody reads moves only once a minute.
    async fn play_generated_prices(&self) -> Result<(), ApiError> {
        if !self.gateway.options.plays_generated_markets {
            return Ok(());
        }
        let (sender, played) = oneshot::channel();
        {
            let mut core = self.core()?;
            core.price_readers.note_all();
            core.with_played_prices(Box::new(move |_| _ = sender.send(())));
        }
        played.await.map_err(|_| ApiError::shutting_down())
    }

    async fn read_ranking(&self, has_curves: bool) -> AdminResult {
        let reading = READING.lock().await;
        let pairs = {
            let core = self.core()?;
            let instruments = core.views.market.all_instruments();
            instruments.map(|own| (own.definition.base, own.definition.quote)).collect()
        };
        let host = Arc::clone(&self.gateway.host);
        let read = tokio::task::spawn_blocking(move || {
            let _reading = reading;
            host.store.ranking(&RankingQuery { pairs, has_curves })
        });
        let result = read.await.map_err(|_| rejection(500, "the reader of the log failed"))?;
        result.map_err(|(status, why)| rejection(status, why))
    }
}
