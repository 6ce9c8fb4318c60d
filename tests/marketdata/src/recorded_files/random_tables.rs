//! Random markets are written in every layout and read back. Each gives the same market or a message, and never
//! another market.

use std::collections::BTreeSet;

use super::*;

const CASES: u64 = 600;
const CENT: u64 = 1_000_000;
/// A size of 1 is written as 0.001.
const LOT: u64 = 100_000;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Form {
    Trades,
    Candles,
    Quotes,
    /// Quotes with the high and the low of the day.
    Tickers,
    NumberedLevels,
    Lists,
    RowPerLevel,
    RowPerPair,
}

const FORMS: [Form; 8] = [
    Form::Trades,
    Form::Candles,
    Form::Quotes,
    Form::Tickers,
    Form::NumberedLevels,
    Form::Lists,
    Form::RowPerLevel,
    Form::RowPerPair,
];

/// Side, price in cents, and size.
type Entry = (Side, u64, u64);
/// For each time, its trades or its book. A candle is its four prices, each with its volume.
type Market = Vec<(u64, Vec<Entry>)>;

fn market(form: Form, mut bid: u64, depth: u64, random: &mut Random) -> Market {
    let at_minute = |minute: u64| {
        bid = bid + random.below(3) - 1;
        let size = random.between(1, 90_000);
        let mut entries = Vec::new();
        match form {
            Form::Trades => {
                for _ in 0..random.pick(&[1, 1, 1, 2, 5]) {
                    let taker = random.pick(Side::ALL);
                    entries.push((
                        taker,
                        bid + u64::from(taker == Side::Buy),
                        random.between(1, 90_000),
                    ));
                }
            }
            Form::Candles => {
                let prices =
                    [bid, bid + random.between(2, 30), bid - random.between(2, 30), bid + 1];
                entries.extend(prices.map(|price| (Side::Buy, price, size)));
            }
            _ => {
                for level in 0..depth {
                    entries.push((Side::Buy, bid - 3 * level, random.between(1, 90_000)));
                    entries.push((Side::Sell, bid + 1 + 2 * level, random.between(1, 90_000)));
                }
            }
        }
        (MS + minute * 60_000, entries)
    };
    (0..40).map(at_minute).collect()
}

fn price(cents: u64) -> String {
    format!("{}.{:02}", cents / 100, cents % 100)
}

fn numbers(&(_, cents, size): &Entry) -> [String; 2] {
    [price(cents), format!("{}.{:03}", size / 1_000, size % 1_000)]
}

/// The cells of the rows of one time. `day` is the first price of the market.
fn rows(form: Form, entries: &[Entry], sides: [&str; 2], day: u64) -> Vec<Vec<String>> {
    let side_by_side = |entries: &[Entry]| Vec::from_iter(entries.iter().flat_map(numbers));
    match form {
        Form::Trades | Form::RowPerLevel => {
            let row = |entry @ (side, ..): &Entry| {
                [&numbers(entry)[..], &[sides[*side as usize].into()]].concat()
            };
            entries.iter().map(row).collect()
        }
        Form::Candles => {
            let [_, volume] = numbers(&entries[0]);
            vec![entries.iter().map(|(_, cents, _)| price(*cents)).chain([volume]).collect()]
        }
        Form::Quotes | Form::NumberedLevels => vec![side_by_side(entries)],
        Form::Tickers => {
            let (_, last, _) = entries[0];
            vec![
                [side_by_side(entries), [day, day + 99, day - 99, last].map(price).to_vec()]
                    .concat(),
            ]
        }
        Form::RowPerPair => entries.chunks(2).map(side_by_side).collect(),
        Form::Lists => {
            let list = |first: usize| {
                let levels =
                    entries[first..].iter().step_by(2).map(|entry| numbers(entry).join(", "));
                format!("[[{}]]", Vec::from_iter(levels).join("], ["))
            };
            vec![vec![list(0), list(1)]]
        }
    }
}

/// The kind, the roles of the columns, and names for them. A column that is not read has no role.
fn header(form: Form, depth: u64, random: &mut Random) -> (&'static str, String, String) {
    const QUOTE: &str = "bid#,bid-size#,ask#,ask-size#";
    const ENTRY: &str = "price,quantity,side";
    let size = random.pick(&["size", "Qty", "amount", "volume"]);
    let entry =
        format!("{},{size},{}", random.pick(&["price", "px"]), random.pick(&["side", "type"]));
    let pattern =
        random.pick(&["@#,@_$#", "best_@#_price,best_@#_$", "price.@#,$.@#", "top @ px#,@$#"]);
    let quote = ["bid", "ask"].map(|side| pattern.replace('@', side).replace('$', size)).join(",");
    let numbered = |names: &str| {
        Vec::from_iter((1..=depth).map(|level| names.replace('#', &level.to_string()))).join(",")
    };
    let single = |names: &str| names.replace('#', "");
    match form {
        Form::Trades => ("trades", ENTRY.into(), entry),
        Form::RowPerLevel => ("levels", ENTRY.into(), entry),
        Form::Candles => ("candles", "open,high,low,close,volume".into(), "o,h,l,c,v".into()),
        Form::Quotes => ("quotes", single(QUOTE), single(&quote)),
        Form::Tickers => ("quotes", single(QUOTE) + ",,,,", single(&quote) + ",open,high,low,last"),
        Form::RowPerPair => ("levels", single(QUOTE), single(&quote)),
        Form::NumberedLevels => ("books", numbered(QUOTE), numbered(&quote)),
        Form::Lists => ("books", "bid,ask".into(), "bids,asks".into()),
    }
}

struct Case {
    markets: BTreeSet<Market>,
    text: String,
    statement: String,
    /// Whether the names and the values say all that a reader needs.
    is_clear: bool,
}

fn case(form: Form, random: &mut Random) -> Case {
    let depth = if matches!(form, Form::Quotes | Form::Tickers) { 1 } else { random.between(2, 6) };
    let (kind, roles, names) = header(form, depth, random);
    let sides = match form {
        Form::Trades => {
            random.pick(&[["buy", "sell"], ["B", "S"], ["BID", "ASK"], ["sell", "buy"]])
        }
        _ => {
            random.pick(&[["buy", "sell"], ["bid", "ask"], ["b", "a"], ["0", "1"], ["1.0", "-1.0"]])
        }
    };
    // The role and the name of the column that divides the rows, its values, and the price of the second market.
    let (role, name, labels, second) = random.pick(&[
        ("", "", &[""][..], 0),
        ("", "", &[""][..], 0),
        (",venue", ",exchange", &["north", "south"], 10_001),
        (",symbol", ",pair", &["AAAUSDT", "BBBUSDT"], 10_001),
        (",venue", ",from", &["kraken", "okx"], 10_001),
        (",symbol", ",what", &["AAA", "BBB"], 10_300),
        (",symbol", ",key", &["17", "23"], 70_000),
    ]);
    let mut markets = BTreeSet::new();
    let mut table = Vec::new();
    for (label, start) in labels.iter().zip([10_000, second]) {
        let mut market = market(form, start, depth, random);
        let delay = if form == Form::Candles { 0 } else { random.pick(&[0, 250]) };
        for (time, entries) in &mut market {
            *time += delay;
            for mut row in rows(form, entries, sides, start) {
                row.insert(0, time.to_string());
                row.extend([label.to_string()].into_iter().filter(|label| !label.is_empty()));
                table.push(row);
            }
        }
        markets.insert(normalized(market, form));
    }
    if random.chance(2, 3) {
        table.sort_by_key(|row| row[0].clone());
    }
    if random.chance(1, 3) {
        table.reverse();
    }
    let roles = format!("time,{roles}{role}");
    let mut names = format!("{},{names}{name}", random.pick(&["time", "ts", "recv_time_ms"]));
    let naming = random.pick(&["usual", "usual", "usual", "unknown", "none"]);
    if naming == "unknown" {
        names = Vec::from_iter((0..table[0].len()).map(|index| format!("field{index}"))).join(",");
    }
    let names = Vec::from_iter(names.split(',').filter(|_| naming != "none"));
    let mut statement = kind.to_owned();
    for (index, role) in roles.split(',').enumerate().filter(|(_, role)| !role.is_empty()) {
        let column = names.get(index).map_or(format!("#{}", index + 1), |name| name.to_string());
        statement += &format!(",{role}={column}");
    }
    if roles.contains("side") {
        statement += &format!(",buy={}", sides[0]);
    }
    let has_clear_sides = form != Form::Trades || ["buy", "B"].contains(&sides[0]);
    let has_clear_markets =
        ["", ",pair"].contains(&name) || name == ",exchange" && form != Form::Candles;
    Case {
        markets,
        text: if random.chance(1, 2) { csv(&names, &table) } else { json(&names, &table) },
        statement,
        is_clear: naming == "usual" && has_clear_sides && has_clear_markets,
    }
}

fn csv(names: &[&str], table: &[Vec<String>]) -> String {
    let lines = table.iter().map(|row| format!("\"{}\"\n", row.join("\",\"")));
    format!("{}\n{}", names.join(","), String::from_iter(lines))
}

fn json(names: &[&str], table: &[Vec<String>]) -> String {
    let line = |row: &Vec<String>| {
        let values = row
            .iter()
            .map(|cell| if cell.starts_with('[') { cell.clone() } else { format!("{cell:?}") });
        if names.is_empty() {
            return format!("[{}]\n", Vec::from_iter(values).join(","));
        }
        let fields = names.iter().zip(values).map(|(name, value)| format!("{name:?}: {value}"));
        format!("{{{}}}\n", Vec::from_iter(fields).join(","))
    };
    table.iter().map(line).collect()
}

/// The order of a book's levels does not matter.
fn normalized(mut market: Market, form: Form) -> Market {
    if !matches!(form, Form::Trades | Form::Candles) {
        market.iter_mut().for_each(|(_, entries)| entries.sort_unstable());
    }
    market
}

fn read(given: &Fixture, form: Form) -> anyhow::Result<BTreeSet<Market>> {
    let recording = Recording::open(&given.paths, &given.options)?;
    let mut markets = vec![Market::new(); recording.listings().len()];
    let mut books = vec![None; markets.len()];
    for update in recording.recorded_updates()? {
        let update = update?;
        let listing = &recording.listings()[update.listing];
        let book = &mut books[update.listing];
        let mut entries = Vec::new();
        for change in &update.changes {
            match change {
                Change::Trade { taker, price, quantity } => {
                    entries.push((*taker, price.0, quantity.0))
                }
                Change::Candle(candle) => {
                    entries.extend(
                        candle.prices.map(|price| (Side::Buy, price.0, candle.volume.0 as u64)),
                    );
                }
                _ => follow(book, change, listing),
            }
        }
        let mut levels = Vec::from_iter(
            book.iter().flatten().map(|(side, price, size, _)| (*side, price.0, size.0)),
        );
        assert_eq!(
            levels.is_empty(),
            matches!(form, Form::Trades | Form::Candles),
            "{}",
            given.info()
        );
        if listing.detail == feed::update::Detail::Synthetic {
            levels.sort_unstable();
            let bids = levels.partition_point(|(side, ..)| *side == Side::Buy);
            levels = levels[bids - 1..=bids].to_vec();
        }
        let all = entries
            .into_iter()
            .chain(levels)
            .map(|(side, price, size)| (side, price / CENT, size / LOT));
        markets[update.listing].push((update.time.0 / 1_000_000, all.collect()));
    }
    Ok(markets.into_iter().map(|market| normalized(market, form)).collect())
}

#[test]
fn a_table_gives_its_market_or_a_message() {
    let seed = test_support::seed();
    for index in 0..test_support::short_or_long(CASES / 10, CASES) {
        let form = FORMS[index as usize % FORMS.len()];
        let case = case(form, &mut Random::lane(seed, index));
        let context = format!("seed {seed}, case {index}, {}:\n{:.600}", case.statement, case.text);
        let plain = given("AAAUSDT.txt", &case.text);
        match read(&plain, form) {
            Ok(markets) => assert!(markets == case.markets, "{context}\n{}", plain.info()),
            Err(error) => {
                let message = format!("{error:#}");
                assert!(!case.is_clear && message.contains("--table '"), "{context}\n{message}");
                for suggested in message.split("--table '").skip(1) {
                    let (suggested, _) = suggested.split_once('\'').unwrap();
                    assert!(suggested.parse::<recordings::TableStatement>().is_ok(), "{message}");
                }
            }
        }
        let stated = plain.table(&case.statement);
        let is_same = read(&stated, form).is_ok_and(|markets| markets == case.markets);
        assert!(is_same, "{context}\n{}", stated.info());
    }
}
