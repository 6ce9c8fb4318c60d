//! `--hours`: the trading hours of another exchange.

use std::str::FromStr;

use config::Schedule;
use protocol::InstrumentStatus;
use recordings::Zone;

const EXPECTED: &str = "expected a time zone and the local sessions in their order, from 00:01 to 23:58, as in \
                        Asia/Tokyo,09:00-11:30,12:30-15:30";
const OPENING_AUCTION_MINUTES: u32 = 30;
const CLOSING_AUCTION_MINUTES: u32 = 10;
/// An auction is shorter if it would reach into another date.
const LAST_MINUTE: u32 = 24 * 60 - 1;

/// Sessions from Monday to Friday, until a recording says which days trade. An auction precedes each session, and one follows the last.
#[derive(Debug, Clone)]
pub struct TradingHours(pub Box<Schedule>);

impl FromStr for TradingHours {
    type Err = String;

    fn from_str(text: &str) -> Result<TradingHours, String> {
        let (zone, sessions) = text.split_once(',').ok_or(EXPECTED)?;
        zone.parse::<Zone>().map_err(|_| EXPECTED)?;
        let entries = entries(sessions).ok_or(EXPECTED)?.into_iter().map(|(minute, status)| {
            let time = format!("{:02}:{:02}", minute / 60, minute % 60);
            format!("{{ days = \"mon-fri\", time = \"{time}\", status = \"{status}\" }}")
        });
        let file = format!(
            "[[instrument]]\nsymbol = \"ACME\"\nquote = \"USD\"\nbase = \"ACME\"\n\
             calendar = {{ time_zone = {zone:?}, trading_days = true, entries = [{}] }}",
            Vec::from_iter(entries).join(", ")
        );
        let config = config::parse(&file, "--hours").map_err(|error| error.to_string())?;
        let schedule = config.venue.instruments.first().and_then(|stock| stock.calendar);
        Ok(TradingHours(Box::new(schedule.ok_or(EXPECTED)?)))
    }
}

/// The changes of status, each with its minute of the day.
fn entries(sessions: &str) -> Option<Vec<(u32, InstrumentStatus)>> {
    let mut entries = Vec::new();
    let mut last_close = None;
    for session in sessions.split(',') {
        let (open, close) = session.split_once('-')?;
        let open = minute_of_day(open)?;
        let auction = last_close.unwrap_or(open.saturating_sub(OPENING_AUCTION_MINUTES));
        entries.extend([
            (auction, InstrumentStatus::OpeningAuction),
            (open, InstrumentStatus::Trading),
        ]);
        last_close = Some(minute_of_day(close)?);
    }
    let end = LAST_MINUTE.min(last_close? + CLOSING_AUCTION_MINUTES);
    entries
        .extend([(last_close?, InstrumentStatus::ClosingAuction), (end, InstrumentStatus::Closed)]);
    entries.is_sorted_by(|(minute, _), (next, _)| minute < next).then_some(entries)
}

fn minute_of_day(text: &str) -> Option<u32> {
    let second = user_input::time::second_of_day(text)?;
    second.is_multiple_of(60).then_some(second / 60)
}
