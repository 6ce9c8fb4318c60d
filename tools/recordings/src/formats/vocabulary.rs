//! The words from which the names of columns are built, and the roles that they give to a column.
//!
//! Letter case, punctuation and the order of the words do not matter: `best_bid_size`, `BidQty1` and `size.bid`
//! are all read by one rule.

use super::layout::Column;

/// Longer names are not split into words.
const LETTERS_MAX: usize = 40;
const OPTIONAL_WORDS_MAX: usize = 3;

const TIME: &str = "time|timestamp|datetime|date|ts";
const TIME_UNIT: &str = "utc|gmt|unix|epoch|iso|ms|us|ns";
const PRICE: &str = "price|prices|px|prc|p";
const SIZE: &str = "quantity|qty|size|amount|volume|sz|vol|q|amt";
const RESTING_SIZE: &str =
    "size|amount|qty|quantity|volume|sizes|amounts|quantities|volumes|amt|vol|sz|v|q";
const VOLUME: &str = "volume|vol|v";
const BID: &str = "bid|bids|b";
const ASK: &str = "ask|asks|offer|offers|a";
const BEST: &str = "best|top";
/// Without the number of a level, `buy_volume` is rather a sum of trades.
const NUMBERED_BID: &str = "bid|bids|buy|b";
const NUMBERED_ASK: &str = "ask|asks|sell|offer|a|s";
const NUMBERED: &str = "best|top|level|lvl|l";

/// A name fits if it has one word of each required group, and otherwise only optional words. `|` separates words.
struct Rule {
    column: Column,
    required: &'static [&'static str],
    optional: &'static str,
}

const fn rule(column: Column, required: &'static [&'static str], optional: &'static str) -> Rule {
    Rule { column, required, optional }
}

/// Of several columns for one role, that of the earlier rule is read, and then that with the earlier word.
const RULES: &[Rule] = &[
    rule(Column::Time, &["time|localtimestamp|tsrecv|tsevent"], ""),
    rule(Column::Time, &["open|start|periodstart", "time|timestamp|window"], TIME_UNIT),
    rule(Column::Time, &["timestamp|unix|unixtime|epoch"], "utc|unix|ms"),
    rule(Column::Time, &["created|transact|trade", "time"], ""),
    rule(Column::Time, &["datetime|time|localtime|date|tradedate|day|start"], "utc|gmt"),
    rule(Column::Time, &["ts|dt|t|utc"], ""),
    rule(Column::Time, &["funding|calc|receive|event|system", "time"], ""),
    rule(Column::OtherTime, &[TIME], TIME_UNIT),
    rule(
        Column::OtherTime,
        &[
            "receive|received|recv|receipt|local|collected|captured|snapshot|transaction|trade|exec|\
             executed|event|exchange|exch|origin|server|created|update|updated",
            "time|timestamp|datetime|date|ts|at",
        ],
        TIME_UNIT,
    ),
    rule(Column::TimeOfDay, &["time|hour|minute"], "utc"),
    rule(Column::CloseTime, &["close|end|periodend", "time|timestamp"], TIME_UNIT),
    rule(Column::Venue, &["exchange|venue|exch"], "name|id"),
    rule(Column::Symbol, &["symbol|ticker|pair|instrumentname|instid|instrument"], ""),
    rule(Column::Symbol, &["productid|instrumentid|code|name"], ""),
    rule(
        Column::OtherSymbol,
        &["symbol|sym|pair|market|product|coin|asset|token|stock|security"],
        "trading|currency|name|code|id",
    ),
    rule(Column::Id, &["id|nonce|sequence|seq"], "agg|aggregate|trade|update|last|event|snapshot"),
    rule(Column::OrderId, &["order", "id"], ""),
    rule(Column::Interval, &["interval|timeframe|resolution|granularity"], ""),
    rule(Column::Open, &["open|o"], "price"),
    rule(Column::High, &["high|h|max"], "price"),
    rule(Column::Low, &["low|l|min"], "price"),
    rule(Column::Close, &["close|c|last|price"], "price"),
    rule(Column::Volume, &[VOLUME], "base"),
    rule(Column::Volume, &[VOLUME, "real|traded|total"], ""),
    rule(Column::TickVolume, &[VOLUME, "tick"], ""),
    rule(Column::TakerBuyVolume, &["takerbuy", "volume|base"], "base|asset"),
    rule(Column::Price, &[PRICE], ""),
    rule(Column::Price, &[PRICE, "trade|level"], ""),
    rule(Column::Quantity, &[SIZE], "base"),
    rule(Column::Quantity, &[SIZE, "trade|level"], ""),
    rule(Column::Side, &["side|direction"], "taker|aggressor|trade|book"),
    rule(Column::IsBuyerMaker, &["buyer|bidder", "maker"], "is|was|the|market"),
    rule(Column::IsSnapshot, &["is", "snapshot"], ""),
    rule(Column::Level, &["level|lvl|rank"], "book|depth|index|idx|number"),
    rule(Column::Action, &["action"], ""),
    rule(Column::Bid, &[BID, PRICE], BEST),
    rule(Column::Bid, &["bid|bids"], BEST),
    rule(Column::BidSize, &[BID, RESTING_SIZE, BEST], ""),
    rule(Column::BidSize, &[BID, RESTING_SIZE], ""),
    rule(Column::Ask, &[ASK, PRICE], BEST),
    rule(Column::Ask, &["ask|asks|offer|offers"], BEST),
    rule(Column::AskSize, &[ASK, RESTING_SIZE, BEST], ""),
    rule(Column::AskSize, &[ASK, RESTING_SIZE], ""),
    rule(Column::BidSize, &["bs"], ""),
    rule(Column::AskSize, &["as"], ""),
    rule(Column::Percentage, &["percentage"], ""),
    rule(Column::Depth, &["depth"], ""),
    rule(Column::Notional, &["notional"], ""),
    rule(Column::MarkPrice, &["mark", PRICE], ""),
    rule(Column::IndexPrice, &["index", PRICE], ""),
    rule(Column::FundingRate, &["funding", "rate"], "last"),
    rule(Column::FundingTime, &["funding", "timestamp"], ""),
    rule(Column::FundingHours, &["funding", "interval", "hours"], ""),
    rule(Column::RecordType, &["rtype"], ""),
    rule(Column::AdjustedClose, &["adjusted|adj", "close"], "price"),
    rule(Column::Dividend, &["dividends|dividend|divcash"], "ex|cash|amount"),
    rule(Column::Split, &["splits|split"], "stock|ratio|factor|coefficient"),
];

/// The rules for names with a number. `bids_5` is a price only if there is no `bid_price_5`, as it may be a total.
const NUMBERED_RULES: &[Rule] = &[
    rule(Column::Bid, &[NUMBERED_BID, PRICE], NUMBERED),
    rule(Column::BidSize, &[NUMBERED_BID, RESTING_SIZE], NUMBERED),
    rule(Column::Ask, &[NUMBERED_ASK, PRICE], NUMBERED),
    rule(Column::AskSize, &[NUMBERED_ASK, RESTING_SIZE], NUMBERED),
    rule(Column::BidSize, &["bs"], NUMBERED),
    rule(Column::AskSize, &["as|ss"], NUMBERED),
    rule(Column::Bid, &[NUMBERED_BID], NUMBERED),
    rule(Column::Ask, &[NUMBERED_ASK], NUMBERED),
];

/// What a column holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Role {
    pub(super) column: Column,
    /// The number of a book's level.
    pub(super) level: Option<usize>,
}

/// How well a name fits a role. The lowest is the best.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    pub(super) rule: usize,
    /// The sum of the positions of its words in their groups.
    words: usize,
    optional_words: usize,
}

/// All roles that a name can have. The kind of the table decides among them.
pub(super) fn roles(name: &str) -> Vec<(Role, Rank)> {
    let name = plain(name);
    let is_digit = |letter: char| letter.is_ascii_digit();
    let letters = name.replace(is_digit, "");
    let number = name.trim_matches(|letter| !is_digit(letter));
    let level = number.parse().ok();
    let has_several_numbers = level.is_none() && !number.is_empty();
    if letters.is_empty() || letters.len() > LETTERS_MAX || has_several_numbers {
        return Vec::new();
    }
    let rules = if level.is_some() { NUMBERED_RULES } else { RULES };
    let fitting = rules.iter().enumerate().filter_map(|(index, rule)| {
        let rank = rule.split(&letters, 0, Rank { rule: index, ..Rank::default() })?;
        Some((Role { column: rule.column, level }, rank))
    });
    fitting.collect()
}

pub(super) fn means(name: &str, column: Column) -> bool {
    roles(name).iter().any(|(role, _)| role.column == column)
}

/// Whether a column has a market capitalization, as `Market Cap` and `market_cap_usd` do.
pub(super) fn is_capitalization(name: &str) -> bool {
    let name = plain(name);
    name.starts_with("mcap") || ["marketcap", "mktcap"].iter().any(|word| name.contains(word))
}

/// Reduces `<OPEN>`, `1. open` and `open/开盘` to `open`.
pub(super) fn plain(name: &str) -> String {
    let name = match name.split_once(". ") {
        Some((number, rest)) if number.len() <= 2 => rest,
        _ => name,
    };
    let first = name.split('/').next().unwrap_or(name);
    first.replace(|letter: char| !letter.is_ascii_alphanumeric(), "").to_ascii_lowercase()
}

impl Rule {
    /// Splits the rest of a name into words. `used` has a bit for each required group that has had its word.
    fn split(&self, letters: &str, used: u32, rank: Rank) -> Option<Rank> {
        if letters.is_empty() {
            return (used.count_ones() as usize == self.required.len()).then_some(rank);
        }
        for (group, words) in self.required.iter().enumerate() {
            if used & 1 << group != 0 {
                continue;
            }
            let found = words.split('|').enumerate().find_map(|(index, word)| {
                let rank = Rank { words: rank.words + index, ..rank };
                self.split(letters.strip_prefix(word)?, used | 1 << group, rank)
            });
            if found.is_some() {
                return found;
            }
        }
        if rank.optional_words == OPTIONAL_WORDS_MAX {
            return None;
        }
        let rank = Rank { optional_words: rank.optional_words + 1, ..rank };
        let mut optional = self.optional.split_terminator('|');
        optional.find_map(|word| self.split(letters.strip_prefix(word)?, used, rank))
    }
}

/// Whether a cell is one of these words, in any letter case.
pub(super) fn is_one_of(cell: &[u8], words: &[&str]) -> bool {
    words.iter().any(|word| cell.eq_ignore_ascii_case(word.as_bytes()))
}
