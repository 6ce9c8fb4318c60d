//! Reads the books of other venues from the feed log of a data folder.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail, ensure};
use bus::FeedReader;
use marketdata::{FeedCursor, FeedSource, FeedUpdate, Feeds};
use protocol::Stamp;

/// The most records that one poll reads.
const RECORDS_PER_POLL: usize = 16_384;
const POLL_INTERVAL: Duration = Duration::from_micros(500);
/// A feed that has just started has defined its sources after this long.
const START_TIMEOUT: Duration = Duration::from_secs(1);

/// A reader of every update of some books, live or recorded. It needs only read access to the data folder, and goes
/// on when the feed restarts.
pub struct Feed {
    reader: FeedReader,
    feeds: Feeds,
    /// Empty for all sources.
    names: Vec<String>,
    cursor: FeedCursor,
    /// Whether a process wrote the log at the last poll.
    is_live: bool,
    recorded_time: Option<Stamp>,
    has_delivered: bool,
}

impl Feed {
    /// `sources` are names as in `binance-usdm:BTCUSDT`; none means all.
    ///
    /// Errors: the folder has no feed, or the feed lacks one of the sources.
    pub fn open(data: &Path, sources: &[impl AsRef<str>]) -> Result<Feed> {
        let mut feed = Feed {
            reader: FeedReader::new(data),
            feeds: Feeds::new(),
            names: sources.iter().map(|it| it.as_ref().to_owned()).collect(),
            cursor: FeedCursor::default(),
            is_live: false,
            recorded_time: None,
            has_delivered: false,
        };
        let began = Instant::now();
        while let Err(error) = feed.read_current_state(data) {
            if began.elapsed() > START_TIMEOUT {
                return Err(error);
            }
            feed.wait();
        }
        Ok(feed)
    }

    fn read_current_state(&mut self, data: &Path) -> Result<()> {
        let polled = self.reader.poll(platform::now_ns(), usize::MAX, |event, stamp| {
            self.feeds.apply(event, stamp, |_| {})
        });
        self.check_log()?;
        (self.is_live, self.recorded_time) = (polled.is_live, polled.recorded_time);
        ensure!(
            polled.exists,
            "{} has no feed: name the data folder of an exchange that runs with --mirror, feed.sources or a \
             recorded order book",
            data.display()
        );
        let known = Vec::from_iter(self.feeds.sources().map(FeedSource::name));
        let is_unknown = |name: &&String| !known.iter().any(|it| it.eq_ignore_ascii_case(name));
        if let Some(name) = self.names.iter().find(is_unknown) {
            bail!(
                "the feed has no {name}: choose one of {}, or add it to feed.sources",
                known.join(", ")
            );
        }
        Ok(())
    }

    fn check_log(&self) -> Result<()> {
        self.reader.problem().map_or(Ok(()), |it| Err(anyhow!("the feed cannot be read: {it}")))
    }

    /// The system time, or that of a recording as of the last poll.
    pub fn time(&self) -> Stamp {
        self.recorded_time.unwrap_or_else(|| Stamp(platform::now_ns()))
    }

    /// The chosen sources, as of the last poll.
    pub fn sources(&self) -> impl Iterator<Item = &FeedSource> {
        self.feeds.sources().filter(|it| is_chosen(&self.names, it))
    }

    /// Delivers the new updates, beginning with the current state of each source. Returns true if more are ready.
    pub fn poll(&mut self, mut on_update: impl FnMut(FeedUpdate<'_>)) -> Result<bool> {
        let Feed { reader, feeds, names, cursor, .. } = self;
        let mut deliver = |source: &FeedSource, is_live| {
            if is_chosen(names, source)
                && let Some(update) = cursor.next(source, is_live)
            {
                on_update(update);
            }
        };
        if !std::mem::replace(&mut self.has_delivered, true) {
            feeds.sources().for_each(|it| deliver(it, self.is_live));
        }
        let polled = reader.poll(platform::now_ns(), RECORDS_PER_POLL, |event, stamp| {
            self.is_live = true;
            feeds.apply(event, stamp, |it| deliver(it, true));
        });
        if !polled.has_more
            && std::mem::replace(&mut self.is_live, polled.is_live) != polled.is_live
        {
            feeds.sources().for_each(|it| deliver(it, polled.is_live));
        }
        self.recorded_time = polled.recorded_time;
        self.check_log().map(|()| polled.has_more)
    }

    /// Sleeps for half a millisecond. Skip it to busy-poll.
    pub fn wait(&self) {
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn is_chosen(names: &[String], source: &FeedSource) -> bool {
    let name = source.name();
    names.is_empty() || names.iter().any(|it| it.eq_ignore_ascii_case(&name))
}
