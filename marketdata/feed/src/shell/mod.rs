//! The I/O shell around the state machines: sockets, clocks, random numbers and files. It only drives
//! [`Session`]s, and contains no venue-specific rules.
//!
//! ```text
//! run ─┬─ connection ── Session        one for some symbols of a market of a venue
//!      │   └─ secondary                 a second WebSocket, if a venue serves its trades elsewhere
//!      ├─ connection ── Session  ─changes, notes, raw lines→  Listener
//!      └─ rest           one for each market: rate limit, snapshots, new connections
//! ```
//!
//! Everything runs on one thread; the listener is called in order and must not block. While it is busy,
//! incoming data waits in the kernel's buffers. If they fill up, the venue closes the connection and the
//! book is resynchronized. There is no queue to overflow.
//!
//! | module | what it is |
//! |---|---|
//! | [`record`], [`tape`] | the recorder, and the format of our recordings |
//! | [`backoff`] | the delay before a reconnect |
//! | [`net`] | TCP, proxy, TLS |
//! | [`http`] | snapshots over REST |
//! | [`candles`] | candle history over REST |
//! | [`download`] | large files |
//! | [`venues`] | venues by name |

pub mod backoff;
pub mod candles;
pub mod clock;
mod connection;
mod describe;
pub mod download;
pub mod error;
pub mod http;
mod listener;
mod monitor;
pub mod net;
mod options;
pub mod record;
mod renewal;
mod rest;
mod secondary;
mod socket;
pub mod tape;
pub mod venues;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use protocol::SECOND_NS;
use tokio::sync::{mpsc, watch};
use tokio::task::LocalSet;

use crate::message::Symbol;
use crate::session::Session;
use backoff::Backoff;
use connection::ConnectionParts;
pub use describe::{ask, listings, watch_descriptions};
pub use error::Error;
use listener::SharedListener;
pub use listener::{Failure, Listener};
use net::Net;
pub use options::{FeedOptions, Market};
use rest::{BlockedHosts, RestClient};
use secondary::{SECONDARY_QUEUE_MAX, SecondaryConnection};

/// How often [`Listener::tick`] is called.
const TICK: Duration = Duration::from_millis(250);

/// Feeds the listener until `stop` is true. Sources are numbered from 0 in the order of the options.
/// A lost connection is not an error: the feed always reconnects.
///
/// Errors: the options are invalid, or the listener fails.
pub async fn run(
    options: FeedOptions,
    listener: Rc<RefCell<dyn Listener>>,
    stop: watch::Receiver<bool>,
) -> Result<(), Failure> {
    let net = Net::new(&options.net)?;
    let connections = connections(&options, &net, &listener)?;
    let feed = async move {
        let drivers = connections.into_iter().map(|it| connection::drive(it, stop.clone()));
        let mut drivers: FuturesUnordered<_> = drivers.collect();
        let mut ticks = tokio::time::interval(TICK);
        let mut stopped = stop.clone();
        let mut describes = listener.borrow().wants_descriptions();
        let mut described = std::pin::pin!(describe::publish(&options, &net, &listener));
        loop {
            tokio::select! {
                biased;
                _ = ticks.tick() => listener.borrow_mut().tick(clock::now_ns())?,
                sent = &mut described, if describes => {
                    describes = false;
                    sent?;
                }
                Some(ended) = drivers.next(), if !drivers.is_empty() => ended?,
                _ = stopped.wait_for(|&is| is), if drivers.is_empty() => return Ok(()),
            }
        }
    };
    LocalSet::new().run_until(feed).await
}

fn connections(
    options: &FeedOptions,
    net: &Net,
    listener: &SharedListener,
) -> Result<Vec<ConnectionParts>, Failure> {
    let mut parts = Vec::new();
    let (mut first_source, mut number) = (0, 0);
    let blocked = BlockedHosts::default();
    for Market { venue, symbols } in &options.markets {
        let limits = venue.limits();

        let blocked = Rc::clone(&blocked);
        let rest = RestClient::new(net.clone(), blocked, options.http, &**venue);
        let rest = Rc::new(rest);
        for symbols in symbols.chunks(limits.symbols_per_connection.max(1)) {
            if let Some(long) = symbols.iter().find(|symbol| Symbol::new(symbol).is_err()) {
                return Err(format!("the symbol is too long: {long}").into());
            }
            let backoff = |of: u64| Backoff::new(options.backoff, options.seed ^ of);
            let (sent, received) = mpsc::channel(SECONDARY_QUEUE_MAX);
            let secondary_url = venue.secondary_url(symbols);
            let secondary = secondary_url.map(|url| SecondaryConnection {
                venue: Arc::clone(venue),
                url,
                rest: Rc::clone(&rest),
                backoff: backoff(!u64::from(number)),
                reconnect: Rc::default(),
                events: sent,
            });
            parts.push(ConnectionParts {
                secondary: secondary.map(|secondary| (secondary, received)),
                number,
                session: Session::new(Arc::clone(venue), symbols, first_source, options.session),
                venue: venue.name(),
                market: venue.market(),
                symbols: symbols.join(","),
                send_interval_ns: SECOND_NS / u64::from(limits.texts_per_second.max(1)),
                secondary_timeout_ns: options.session.mark_timeout_ns(),
                rest: Rc::clone(&rest),
                backoff: backoff(u64::from(number)),
                listener: Rc::clone(listener),
            });
            first_source += u32::try_from(symbols.len())?;
            number += 1;
        }
    }
    Ok(parts)
}
