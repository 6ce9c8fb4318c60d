//! The profit and loss of an account. It is computed from the event log, on another thread.

use std::collections::BTreeMap;
use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::price_source;
use gateway_core::state::Views;
use gateway_core::state::host::{KnownPrices, PerformanceQuery};
use marketdata::LevelBook;
use protocol::Side;
use tokio::sync::Mutex;

use super::request::{Admin, AdminResult, find, rejection};

/// Only one request reads the log at a time, so that the others do not each hold a thread while they wait.
static READING: Mutex<()> = Mutex::const_new(());

impl Admin<'_> {
    pub(super) async fn performance(&self, name: &str) -> AdminResult {
        self.allow_only(&["quote"])?;
        let reading = READING.lock().await;
        let (query, host) = (self.performance_query(name)?, Arc::clone(&self.gateway.host));
        let read = tokio::task::spawn_blocking(move || {
            let _reading = reading;
            host.store.performance(query)
        });
        let result = read.await.map_err(|_| rejection(500, "the reader of the log failed"))?;
        result.map_err(|(status, why)| rejection(status, why))
    }

    fn performance_query(&self, name: &str) -> Result<PerformanceQuery, ApiError> {
        let views = &self.core()?.views;
        let account = find(views, name)?;
        let pairs = views.market.instruments().map(|it| {
            (it.definition.base, it.definition.quote, views.controls.mirrors.contains_key(&it.id))
        });
        let clock = views.host.mirrors.as_ref().and_then(|mirrors| mirrors.clock());
        Ok(PerformanceQuery {
            account: account.name.to_string(),
            quote: self.query_param("quote")?,
            pairs: pairs.collect(),
            sources: price_source::of_all(views),
            known_prices: known_prices(views),
            candle_ns: clock.map_or(0, |clock| clock.candle_ns),
            wallets: views.market.contracts().map(|(it, _)| it.definition.quote).collect(),
            rejected: self.gateway.shared.console.rejections.lock().orders_of(account.id).to_vec(),
        })
    }
}

fn known_prices(views: &Views) -> BTreeMap<String, KnownPrices> {
    let known = views.host.fidelity().into_iter().filter_map(|mirror| {
        let book = views
            .venues
            .feeds
            .sources()
            .find(|source| source.name() == mirror.name)?
            .synced_book()?;
        let sides =
            [Side::Buy, Side::Sell].map(|side| Some((book.best(side)?.0, book.complete_to(side)?)));
        Some((mirror.symbol.to_string(), sides))
    });
    known.collect()
}
