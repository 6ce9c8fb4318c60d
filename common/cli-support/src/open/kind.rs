//! Detection of market data files by their first bytes. A user who opens the wrong kind of file is told
//! what it is and which command reads it.

protocol::text_enum! {
    /// A kind of file that is known by name. Its text describes it, and names the command that reads it.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Kind {
        Lobster = "messages of LOBSTER, which `outcry replay-capture lobster` reads",
        Bitstamp = "order events of Bitstamp, which `outcry replay-capture bitstamp` reads",
        CmeMbo = "CME's market by order, which `outcry replay-capture cme-mbo` reads",
        /// Databento data with a schema other than MBO.
        Databento = "Databento's data without orders: `outcry serve --market` reads its trades, quotes, books and \
             candles, and `outcry replay-capture cme-mbo` the schema `mbo`",
        DatabentoBinary = "Databento's binary form (DBN), which `outcry serve --market` reads",
        FeedRecording = "messages of a feed, which `outcry feed replay` reads",
        ExchangeInfo = "an exchangeInfo response, which `outcry instruments import` reads",
        Operations = "an operation file, which `outcry bench engine --ops` reads",
        BinancePublicData = "Binance's public data (data.binance.vision): trades, candles and levels without orders, \
             which `outcry serve --market` reads",
        Tardis = "Tardis' CSV: levels and trades without orders, which `outcry serve --market` reads",
        NumPy = "a NumPy array, as hftbacktest keeps its data: `outcry serve --market` reads it",
        /// The output of `outcry market convert`.
        Market = "a market in the compact format, which `outcry serve --market` reads",
        Configuration = "a configuration, which `outcry serve --config` reads",
    }
}

/// Prefixes of the headers that Binance's public data has had since 2022.
const BINANCE_HEADERS: &[&str] = &[
    "agg_trade_id,price,",
    "create_time,symbol,sum_open_interest",
    "id,price,qty,",
    "open_time,open,high,low,close",
    "timestamp,percentage,depth,notional",
    "update_id,best_bid_price,",
];

/// The number of leading bytes used to detect the kind.
const DETECTION_BYTES: usize = 4_096;

impl Kind {
    /// Detects the kind from the start of the decompressed file: its first line, or the first bytes if binary.
    pub fn of(begin: &[u8]) -> Option<Kind> {
        let begin = begin.get(..begin.len().min(DETECTION_BYTES)).unwrap_or_default();
        let text = String::from_utf8_lossy(begin);
        let first = text.lines().next().unwrap_or_default();
        let first = first.trim_start_matches('\u{feff}').trim();
        let columns: Vec<&str> = first.split(',').map(|it| it.trim_matches('"')).collect();
        let has = |name: &str| columns.contains(&name);
        if first.starts_with("OPSF") {
            Some(Kind::Operations)
        } else if first.starts_with("OUTCRYMK") {
            Some(Kind::Market)
        } else if first.starts_with("DBN") {
            Some(Kind::DatabentoBinary)
        } else if first.contains("NUMPY") {
            Some(Kind::NumPy)
        } else if first.starts_with('{') || first.starts_with('[') {
            Kind::of_braces(first)
        } else if has("ts_event") {
            Some(if has("order_id") { Kind::CmeMbo } else { Kind::Databento })
        } else if has("exchange") && has("local_timestamp") {
            Some(Kind::Tardis)
        } else if BINANCE_HEADERS.iter().any(|header| first.starts_with(header)) {
            Some(Kind::BinancePublicData)
        } else {
            Kind::of_words(first).or_else(|| Kind::of_numbers(&columns))
        }
    }

    fn of_braces(first: &str) -> Option<Kind> {
        let is_response = ["\"symbols\"", "\"rateLimits\"", "\"timezone\""];
        if is_response.iter().any(|name| first.contains(name)) {
            return Some(Kind::ExchangeInfo);
        }
        let name = first.trim_matches(['[', ']']);
        let is_name =
            |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
        let is_table = first.starts_with('[') && first.ends_with(']');
        (is_table && !name.is_empty() && name.chars().all(is_name)).then_some(Kind::Configuration)
    }

    /// Rows without a header are recognized by their columns.
    fn of_numbers(columns: &[&str]) -> Option<Kind> {
        let is_decimal = |text: &&str| {
            let digits = text.trim_start_matches('-');
            let is_part = |byte: u8| byte.is_ascii_digit() || byte == b'.';
            !digits.is_empty() && digits.bytes().all(is_part)
        };
        let is_flag = |text: &&&str| matches!(text.to_ascii_lowercase().as_str(), "true" | "false");
        let (numbers, flags) = (
            columns.iter().take_while(|it| is_decimal(it)).count(),
            columns.iter().rev().take_while(is_flag).count(),
        );
        match (columns.len(), numbers, flags) {
            // Trades and aggregate trades; candles.
            (6..=8, 5.., 1..=2) | (12, 12, 0) => Some(Kind::BinancePublicData),
            (6..=7, 6.., 0) => {
                let side = columns.last().filter(|_| columns.len() == 6).or(columns.get(5));
                side.is_some_and(|side| ["1", "-1"].contains(side)).then_some(Kind::Lobster)
            }
            _ => None,
        }
    }

    /// Lines with a timestamp and a message. A feed recording is also recognized by a connection's URL.
    fn of_words(first: &str) -> Option<Kind> {
        if ["wss://", "ws://", "https://", "http://"].iter().any(|it| first.starts_with(it)) {
            return Some(Kind::FeedRecording);
        }
        let (time, rest) = first.split_once(' ')?;
        let digits = time.trim_end_matches(':');
        let is_part = |it: u8| it.is_ascii_digit() || it == b'.';
        let is_time = digits.len() >= 10 && digits.bytes().all(is_part);
        let is_event = ["order_", "trade "].iter().any(|event| rest.starts_with(event));
        match is_time {
            true if is_event => Some(Kind::Bitstamp),
            true if rest.starts_with(['{', '@', '#']) => Some(Kind::FeedRecording),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_known_by_how_they_begin() {
        #[track_caller]
        fn check(first: &str, expected: Option<Kind>) {
            assert_eq!(Kind::of(first.as_bytes()), expected, "{first}");
        }
        check("34200.018,1,16113575,18,5853300,1", Some(Kind::Lobster));
        check(
            "1430438404518 order_created {\"price\": \"236.47\", \"id\": 1}",
            Some(Kind::Bitstamp),
        );
        check("ts_recv,ts_event,rtype,action,order_id", Some(Kind::CmeMbo));
        check("ts_event,rtype,open,high,low,close", Some(Kind::Databento));
        check("DBN\u{1}", Some(Kind::DatabentoBinary));
        check("OUTCRYMK\u{1}", Some(Kind::Market));
        check("OPSF0001", Some(Kind::Operations));
        assert_eq!(Kind::of(b"\x93NUMPY\x01\0v\0{'descr'"), Some(Kind::NumPy));
        check("{\"timezone\":\"UTC\",\"serverTime\":1}", Some(Kind::ExchangeInfo));
        check("[[instrument]]", Some(Kind::Configuration));
        let feed = Some(Kind::FeedRecording);
        check("1617580800000000 {\"stream\":1}", feed);
        check("1617580800000000 @1 {}", feed);
        check("1649290076.511507: {\"e\":1}", feed);
        check("wss://stream.binance.com:9443/stream <-> 1649290076.5", feed);
        check("exchange,symbol,timestamp,local_timestamp,id,side", Some(Kind::Tardis));
        let public = Some(Kind::BinancePublicData);
        check("28457,4261.48,0.1,426.1,1502942428322,True,True", public);
        check("3,4261.48,0.1,9,9,1502942428322,true,true", public);
        check("1,2,3,4,5,6,7,8,9,10,11,0", public);
        check("open_time,open,high,low,close,volume", public);
        for other in ["", "Shopping list", "a,b,c", "1,2,3", "[1,2]", "{}"] {
            check(other, None);
        }
    }

    #[test]
    fn every_kind_has_a_name_with_what_reads_it() {
        for kind in Kind::ALL {
            let name = kind.as_str();
            assert_eq!(kind.to_string(), *name);
            assert!(name.contains("read") || name.contains("export"), "{name}");
        }
    }
}
