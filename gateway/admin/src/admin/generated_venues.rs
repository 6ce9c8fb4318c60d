//! Admin routes that steer the generated venues. Each responds when the feed has brought the change to the views.

use std::time::{Duration, Instant};

use gateway_core::error::ApiError;
use marketdata::FeedSource;
use marketdata::steering::{Book, IMBALANCE_SCALE, LEVELS_MAX, Motion, Outage, Shape, Steering};
use protocol::{FeedState, Price, Quantity, SCALE};
use serde::Deserialize;

use super::request::{Admin, AdminResult, decimal, find_instrument, rejection};

/// In place of a venue's name: all generated venues.
const ALL_VENUES: &str = "generated";
const FEED_TIMEOUT: Duration = Duration::from_secs(20);
/// The usual streams of a feed send only the last state of each such interval.
const STREAM_INTERVAL: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A venue and a symbol.
type BookName = (&'static str, String);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewBook {
    imbalance: Option<String>,
    bids: Option<Vec<[String; 2]>>,
    asks: Option<Vec<[String; 2]>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewOutage {
    outage: String,
}

impl Admin<'_> {
    pub(super) async fn set_venue_book(&self, venue: &str, symbol: &str) -> AdminResult {
        let shape = self.read::<NewBook>()?.shape()?;
        let (steering, books) = self.venue_books(venue, Some(symbol))?;
        let step = steering.change(|state, _| {
            for book in &books {
                match &shape {
                    Some(shape) => state.shapes.insert(book.clone(), shape.clone()),
                    None => state.shapes.remove(book),
                };
            }
        });
        self.wait_for_feed(steering, &books, step).await
    }

    pub(super) async fn set_venue_outage(&self, venue: &str) -> AdminResult {
        let outage = match self.read::<NewOutage>()?.outage.as_str() {
            "silence" => Some(Outage::Silence),
            "gap" => Some(Outage::Gap),
            "disconnect" => Some(Outage::Disconnect),
            "none" => None,
            _ => return Err(rejection(400, "outage: one of silence, gap, disconnect, none")),
        };
        let (steering, books) = self.venue_books(venue, None)?;
        if let Some(outage) = outage {
            let current = steering.newest();
            let has_other =
                |venue: &str| current.outages.get(venue).is_some_and(|(own, _)| *own != outage);
            if let Some((venue, _)) = books.iter().find(|(venue, _)| has_other(venue)) {
                return Err(rejection(400, format!("{venue} has another outage: end that first")));
            }
            // A book that is not synced yet would look as if the outage had reached it.
            self.wait_for_feed(steering, &books, 0).await?;
        }
        let step = steering.change(|state, step| {
            for &(venue, _) in &books {
                if let Some(outage) = outage {
                    state.outages.entry(venue).or_insert((outage, step));
                } else {
                    state.outages.remove(venue);
                }
            }
        });
        self.wait_for_feed(steering, &books, step).await
    }

    /// Lets the venues follow a move. `is_generated`: the generator has moved, which moving venues follow anyway.
    pub(super) async fn move_venues(
        &self,
        symbol: &str,
        price: Price,
        is_generated: bool,
    ) -> Result<(), ApiError> {
        let Ok((steering, books)) = self.venue_books(ALL_VENUES, Some(symbol)) else {
            return Ok(());
        };
        let follows_anyway = match steering.newest().motion {
            Motion::Moving => is_generated,
            Motion::Following => true,
            Motion::Still => false,
        };
        if follows_anyway {
            return Ok(());
        }
        let step = steering.set_price(find_instrument(&self.core()?.views, symbol)?, price);
        self.wait_for_feed(steering, &books, step).await.map(drop)
    }

    /// Returns at least one book.
    fn venue_books(
        &self,
        venue: &str,
        symbol: Option<&str>,
    ) -> Result<(&'static Steering, Vec<BookName>), ApiError> {
        let text = "this process reads no generated venue with a usual pair: start it with --feed generated, or a \
                    test's exchange with the option `feed`";
        let steering = self.gateway.host.steering.ok_or_else(|| rejection(404, text))?;
        let state = steering.newest();
        let is_meant = |(own_venue, own_symbol): &&BookName| {
            [*own_venue, ALL_VENUES].contains(&venue)
                && symbol.is_none_or(|symbol| symbol == own_symbol)
        };
        let books = Vec::from_iter(state.books.iter().filter(is_meant).cloned());
        if books.is_empty() {
            let names = state.books.iter().map(|(venue, symbol)| format!("{venue}:{symbol}"));
            let names = Vec::from_iter(names).join(", ");
            return Err(rejection(404, format!("no such generated book: the feed has {names}")));
        }
        Ok((steering, books))
    }

    async fn wait_for_feed(
        &self,
        steering: &Steering,
        books: &[BookName],
        step: u64,
    ) -> AdminResult {
        let began = Instant::now();
        while let Some(book) = self.lagging_book(steering, books, step)? {
            if began.elapsed() > FEED_TIMEOUT {
                let (venue, symbol) = book;
                let text = format!(
                    "the feed does not show this in {venue}:{symbol} yet: see /feed/v1/status"
                );
                return Err(ApiError::new(-1007, text).with_status(504));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        // The next change must not replace this one before the streams have sent it.
        if self.core()?.has_subscribers() {
            tokio::time::sleep(STREAM_INTERVAL).await;
            while self.core()?.pump_feed() {}
        }
        Ok("{}".to_owned())
    }

    fn lagging_book<'b>(
        &self,
        steering: &Steering,
        books: &'b [BookName],
        step: u64,
    ) -> Result<Option<&'b BookName>, ApiError> {
        let state = steering.newest();
        let core = self.core()?;
        Ok(books.iter().find(|(venue, symbol)| {
            let mut sources = core.views.venues.sources_of(symbol);
            let source = sources.find(|source| source.venue_name() == *venue);
            let outage = state.outages.get(venue).map(|(_, first_step)| *first_step);
            !source.is_some_and(|source| has_arrived(source, outage, step))
        }))
    }
}

/// The id of an update is its step. `outage` is the first step of the venue's outage.
fn has_arrived(source: &FeedSource, outage: Option<u64>, step: u64) -> bool {
    let update = source.book().map_or(0, |book| book.update);
    match (outage, source.state()) {
        (None, state) => state == FeedState::Synced && update >= step,
        (Some(_), FeedState::Synced) => false,
        // On a busy machine, a book can also be stale while the updates before the outage are on their way.
        (Some(first_step), FeedState::Stale) => update + 1 >= first_step,
        (Some(_), _) => true,
    }
}

impl NewBook {
    /// `None` gives the book back to the generator.
    fn shape(self) -> Result<Option<Shape>, ApiError> {
        match (self.imbalance, self.bids, self.asks) {
            (None, None, None) => Ok(None),
            (Some(imbalance), None, None) => Ok(Some(Shape::Imbalance(ratio(&imbalance)?))),
            (None, Some(bids), Some(asks)) => {
                let mut book = Book { bids: side("bids", &bids)?, asks: side("asks", &asks)? };
                book.bids.reverse();
                if book.bids.first().zip(book.asks.first()).is_some_and(|(bid, ask)| bid.0 >= ask.0)
                {
                    return Err(rejection(400, "bids: the best one must be below the best ask"));
                }
                Ok(Some(Shape::Levels(book)))
            }
            _ => Err(rejection(400, "body: either imbalance, or both bids and asks")),
        }
    }
}

fn ratio(text: &str) -> Result<i64, ApiError> {
    let unit = SCALE / IMBALANCE_SCALE.unsigned_abs();
    let (sign, digits) = text.strip_prefix('-').map_or((1, text), |digits| (-1, digits));
    match Price::parse(digits) {
        Ok(Price(size)) if size <= SCALE && size.is_multiple_of(unit) => {
            Ok(sign * (size / unit).cast_signed())
        }
        _ => Err(rejection(400, "imbalance: a number from -1 to 1, with up to four decimals")),
    }
}

/// Returns the levels by rising price.
fn side(name: &str, texts: &[[String; 2]]) -> Result<Vec<(Price, Quantity)>, ApiError> {
    let mut levels = Vec::new();
    for [price, quantity] in texts {
        levels.push((Price(decimal(name, price)?), Quantity(decimal(name, quantity)?)));
    }
    levels.sort_unstable();
    if levels.len() > LEVELS_MAX
        || levels.iter().any(|(price, quantity)| price.is_zero() || quantity.is_zero())
        || !levels.is_sorted_by(|lower, higher| lower.0 < higher.0)
    {
        let text = format!(
            "{name}: up to {LEVELS_MAX} different prices with their quantities, all above zero"
        );
        return Err(rejection(400, text));
    }
    Ok(levels)
}
