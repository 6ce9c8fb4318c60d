//! The parsing of a MarketDataRequest (V).

use fix::{Message, Reject, RejectReason, tag};

use super::rejection::{Reason, Rejection};
use super::session::Dialect;
use crate::binance::layout::is_id;

/// FIX SBE has one byte for the length of an id.
const ID_BYTES_MAX: usize = 255;
/// The largest MarketDepth in Binance FIX.
const BINANCE_DEPTH_MAX: u64 = 7_500;

/// Why a request is not executed.
#[derive(Debug)]
pub(super) enum Error {
    Malformed(Reject),
    Rejected(Rejection),
}

impl From<Reject> for Error {
    fn from(reject: Reject) -> Error {
        Error::Malformed(reject)
    }
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Error {
        Error::Rejected(rejection)
    }
}

/// `expected` completes the sentence "Tag 264 must be".
fn unsupported(reason: Reason, tag: u32, expected: &str) -> Error {
    let text = format!("Tag {tag} must be {expected}.");
    Error::Rejected(Rejection { reason: Some(reason), code: -1130, text })
}

/// The data that a request asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Content {
    /// Bids and asks.
    pub(super) sides: [bool; 2],
    pub(super) has_trades: bool,
    /// The official open and close.
    pub(super) official_prices: [bool; 2],
    /// The levels of each side in a snapshot; `usize::MAX` for all.
    pub(super) depth: usize,
    /// Each update is a new snapshot.
    pub(super) is_full_refresh: bool,
}

impl Content {
    pub(super) fn has_book(&self) -> bool {
        self.sides.contains(&true)
    }

    /// Whether both have trades, both the best level, or both more levels.
    pub(super) fn is_similar_to(&self, other: &Content) -> bool {
        let has_same_book = (self.depth == 1) == (other.depth == 1);
        self.has_trades && other.has_trades || self.has_book() && other.has_book() && has_same_book
    }
}

#[derive(Debug)]
pub(super) enum Request<'a> {
    Snapshot(Content, Vec<&'a [u8]>),
    /// With the symbols.
    Subscribe(Content, Vec<&'a [u8]>),
    Unsubscribe,
}

/// Returns the id of a request, which its responses repeat.
pub(super) fn request_id<'a>(message: &Message<'a>, tag: u32) -> Result<&'a str, Reject> {
    fix_sessions::check_length(tag, message.required(tag)?, ID_BYTES_MAX)
}

/// Returns MDReqID, which in Binance FIX has the form of a client order id.
pub(super) fn subscription_id<'a>(
    message: &Message<'a>,
    dialect: Dialect,
) -> Result<&'a str, Reject> {
    let id = request_id(message, tag::MD_REQ_ID)?;
    match dialect == Dialect::Standard || is_id(id.as_bytes(), 36) {
        true => Ok(id),
        false => Err(Reject::value(tag::MD_REQ_ID, "1 to 36 letters, digits, '-' or '_'")),
    }
}

pub(super) fn parse<'a>(message: &Message<'a>, dialect: Dialect) -> Result<Request<'a>, Error> {
    let is_standard = dialect == Dialect::Standard;
    let request = match message.required(tag::SUBSCRIPTION_REQUEST_TYPE)? {
        "0" if is_standard => Request::Snapshot,
        "1" => Request::Subscribe,
        "2" => return Ok(Request::Unsubscribe),
        _ => {
            let expected = if is_standard { "0, 1 or 2" } else { "1 or 2" };
            return Err(Reject::value(tag::SUBSCRIPTION_REQUEST_TYPE, expected).into());
        }
    };
    let symbols = group(message, tag::NO_RELATED_SYM, tag::SYMBOL)?;
    Ok(request(content(message, is_standard)?, symbols))
}

fn content(message: &Message<'_>, is_standard: bool) -> Result<Content, Error> {
    let [bids, asks, has_trades, open, close] = entry_types(message, is_standard)?;
    if !is_standard && bids != asks {
        return Err(Rejection::one_side().into());
    }
    if message.flag(tag::AGGREGATED_BOOK)? == Some(false) && (bids || asks) {
        return Err(unsupported(Reason::AggregatedBook, tag::AGGREGATED_BOOK, "Y"));
    }
    let is_full_refresh = match message.number(tag::MD_UPDATE_TYPE)? {
        Some(0) => is_standard,
        None | Some(1) => false,
        _ => return Err(unsupported(Reason::UpdateType, tag::MD_UPDATE_TYPE, "0 or 1")),
    };
    let depth = match message.number(tag::MARKET_DEPTH)? {
        _ if !bids && !asks => 0,
        None => return Err(Reject::missing(tag::MARKET_DEPTH).into()),
        Some(0) if is_standard => usize::MAX,
        Some(depth) if is_standard || (1..=BINANCE_DEPTH_MAX).contains(&depth) => {
            usize::try_from(depth).unwrap_or(usize::MAX)
        }
        Some(_) => {
            let expected = format!("from 1 to {BINANCE_DEPTH_MAX}");
            return Err(unsupported(Reason::MarketDepth, tag::MARKET_DEPTH, &expected));
        }
    };
    Ok(Content {
        sides: [bids, asks],
        has_trades,
        official_prices: [open, close],
        depth,
        is_full_refresh,
    })
}

/// Returns whether bids, offers, trades, the open and the close are requested.
fn entry_types(message: &Message<'_>, is_standard: bool) -> Result<[bool; 5], Error> {
    let (codes, expected) = if is_standard {
        ("01245", "0 (bid), 1 (offer), 2 (trade), 4 (open) or 5 (close)")
    } else {
        ("012", "0 (bid), 1 (offer) or 2 (trade)")
    };
    let mut requested = [false; 5];
    for entry_type in group(message, tag::NO_MD_ENTRY_TYPES, tag::MD_ENTRY_TYPE)? {
        let Some(index) = codes.bytes().position(|code| entry_type == [code]) else {
            return Err(unsupported(Reason::EntryType, tag::MD_ENTRY_TYPE, expected));
        };
        if std::mem::replace(&mut requested[index], true) {
            return Err(Rejection::duplicate_entries("NoMDEntryTypes").into());
        }
    }
    Ok(requested)
}

/// Returns the first field of each entry of a group that must have entries.
fn group<'a>(message: &Message<'a>, count_tag: u32, tag: u32) -> Result<Vec<&'a [u8]>, Reject> {
    let count = message.number(count_tag)?.ok_or_else(|| Reject::missing(count_tag))?;
    let values: Vec<_> = message.all(tag).collect();
    if values.len() as u64 != count {
        let text =
            format!("Tag {count_tag} is {count}, but the group has {} entries.", values.len());
        return Err(Reject::new(count_tag, RejectReason::IncorrectNumInGroupCount, text));
    }
    if values.is_empty() { Err(Reject::value(count_tag, "at least 1")) } else { Ok(values) }
}
