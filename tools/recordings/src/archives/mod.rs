//! Conversion of public market data archives to market updates.
//!
//! Opening scans each file once (`source`, `survey`), and determines the listings and which file supplies
//! which data (`plan`, `scale`). Playing reads the files again (`cursor`), merges them by time (`player`) and
//! keeps a book for each listing (`levels`, `orders`, `synthetic`).

mod cursor;
mod levels;
mod orders;
mod overlap;
mod plan;
mod player;
mod scale;
mod sequence;
mod snapshots;
mod sort;
mod source;
mod survey;
mod synthetic;

use std::sync::Arc;

use anyhow::Result;
use feed::update::Listing;

use crate::part::{Part, UpdateIterator};
pub(crate) use plan::Archives;
pub(crate) use source::{Rows, Scan, Source};

impl Part for Archives {
    fn listings(&self) -> &[Listing] {
        &self.listings
    }

    fn end(&self) -> Option<u64> {
        self.markets.iter().filter_map(|it| it.survey.total_span()).map(|(_, last)| last).max()
    }

    fn has_constant_ticks(&self) -> bool {
        self.markets.iter().all(|market| market.survey.has_constant_tick())
    }

    fn updates(self: Arc<Self>, _: u64) -> Result<UpdateIterator> {
        Ok(Box::new(player::Player::new(self)))
    }
}
