//! Rendering of the screen. Everything fits into 80 columns and 24 rows, and a larger terminal shows more
//! books. It uses only plain characters, so that any terminal can show it; colours only repeat the text.

use std::time::Instant;

use protocol::number::decimal;
use protocol::text::grouped;
use protocol::{Amount, Price};
use ratatui::buffer::Buffer;
use ratatui::layout::{Alignment, Constraint, Rect};
use ratatui::style::{Color, Modifier, Style};
use ratatui::text::Text;
use ratatui::widgets::{Row, Table, Widget};
use serde_json::Value;

use super::model::Model;

const STAGES: [&str; 8] =
    ["parsed", "queued", "sequenced", "committed", "applied", "published", "written", "whole"];
const KEYS: &str = " q quit   w window of latencies   up/down more books";
/// The rows of the latency table, those of cluster and feeds, and the minimum for the books.
const LATENCY_ROWS: u16 = STAGES.len() as u16 + 1;
const BESIDE_ROWS: u16 = 4;
const BOOKS_ROWS_MIN: u16 = 3;
/// The width of the latency and cluster tables. The tables beside them get the remaining columns.
const LEFT_COLUMNS: u16 = 46;

/// The text styles, with or without colours.
#[derive(Debug, Clone, Copy)]
pub(super) struct Theme {
    has_colours: bool,
}

impl Theme {
    pub(super) const fn new(has_colours: bool) -> Theme {
        Theme { has_colours }
    }

    fn colour(self, colour: Color) -> Style {
        if self.has_colours { Style::new().fg(colour) } else { Style::new() }
    }

    fn heading(self) -> Style {
        self.colour(Color::Cyan).add_modifier(Modifier::BOLD)
    }

    fn error(self) -> Style {
        self.colour(Color::Red).add_modifier(Modifier::BOLD)
    }
}

/// Draws the full screen, with the key help at the bottom.
pub(super) fn screen(model: &Model, theme: Theme, now: Instant, area: Rect, buffer: &mut Buffer) {
    let [top, bottom] = split(area, area.height.saturating_sub(1));
    let fixed = 2 + problems(model).len() as u16 + LATENCY_ROWS + BESIDE_ROWS;
    let books = top.height.saturating_sub(fixed).max(BOOKS_ROWS_MIN);
    parts(model, theme, now, top, books, buffer);
    line(buffer, bottom, KEYS, theme.colour(Color::DarkGray));
}

/// Draws the same without the key help, at whatever height it needs.
pub(super) fn page(model: &Model, now: Instant, area: Rect, buffer: &mut Buffer) {
    let books = model.sample.books.as_array().map_or(0, Vec::len) as u16 + 1;
    parts(model, Theme::new(false), now, area, books, buffer);
}

/// Returns the lines of a page, without trailing spaces.
pub(super) fn text(buffer: &Buffer) -> String {
    let width = usize::from(buffer.area.width).max(1);
    let rows = buffer.content.chunks(width);
    let rows = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
    let text: String = rows.map(|row| row.trim_end().to_owned() + "\n").collect();
    text.trim_end().to_owned() + "\n"
}

fn split(area: Rect, rows: u16) -> [Rect; 2] {
    let rows = rows.min(area.height);
    let below = Rect { y: area.y + rows, height: area.height - rows, ..area };
    [Rect { height: rows, ..area }, below]
}

fn beside(area: Rect) -> [Rect; 2] {
    let left = LEFT_COLUMNS.min(area.width);
    let gap = (left + 2).min(area.width);
    let right = Rect { x: area.x + gap, width: area.width - gap, ..area };
    [Rect { width: left, ..area }, right]
}

fn line(buffer: &mut Buffer, area: Rect, text: &str, style: Style) {
    if !area.is_empty() {
        buffer.set_stringn(area.x, area.y, text, usize::from(area.width), style);
    }
}

fn parts(
    model: &Model,
    theme: Theme,
    now: Instant,
    area: Rect,
    books_rows: u16,
    buffer: &mut Buffer,
) {
    let [title, mut rest] = split(area, 1);
    heading(model, theme, now, title, buffer);
    if !model.has_sample() {
        return;
    }
    for (text, is_severe) in problems(model) {
        let [row, below] = split(rest, 1);
        line(buffer, row, &text, if is_severe { theme.error() } else { Style::new() });
        rest = below;
    }
    let [row, rest] = split(rest, 1);
    line(buffer, row, &rates(model), Style::new());
    let [row, rest] = split(rest, books_rows);
    books(model, theme, row, buffer);
    let [row, rest] = split(rest, LATENCY_ROWS);
    let [left, right] = beside(row);
    latency(model, theme, left, buffer);
    queues(model, theme, right, buffer);
    let [left, right] = beside(rest);
    cluster(model, theme, left, buffer);
    feeds(model, theme, right, buffer);
}

fn heading(model: &Model, theme: Theme, now: Instant, area: Rect, buffer: &mut Buffer) {
    let base = &model.base;
    let state = word(&model.sample.readiness, "state");
    let (text, style) = match model.silence() {
        Some((why, since)) => {
            let seconds = now.saturating_duration_since(*since).as_secs();
            let text = match seconds {
                0 => format!("{base}: no response ({why})"),
                _ => format!("{base}: no response for {seconds} s; trying again ({why})"),
            };
            (text, theme.error())
        }
        None if !model.has_sample() => (format!("{base}: connecting"), theme.heading()),
        None => {
            let durability = word(&model.sample.state, "durability");
            (format!("outcry  {base}  {state}  {durability}"), theme.heading())
        }
    };
    line(buffer, area, &text, style);
}

/// Returns the problems that the exchange reports, and a hint if the admin token is missing. The flag is true
/// for severe ones.
fn problems(model: &Model) -> Vec<(String, bool)> {
    let readiness = &model.sample.readiness;
    let is_ready = readiness["state"] == "ready";
    let texts = readiness["problems"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let mut found: Vec<_> = texts.map(|it| (it.to_owned(), !is_ready)).collect();
    if model.sample.is_rejected {
        let text = "no admin token, or a wrong one: --env FILE names the demo.env that has it";
        found.push((text.to_owned(), false));
    }
    // The rest is in /readyz.
    found.truncate(3);
    found
}

fn rates(model: &Model) -> String {
    let Some(rates) = model.rates else { return "rates follow".to_owned() };
    let (commands, trades, rejections) = (rates.commands, rates.trades, rates.rejections);
    let burst = |name: &str| {
        let commands = &model.sample.latency[model.window()]["bursts"][name]["commands"];
        commands.as_u64().map_or_else(|| "-".to_owned(), grouped)
    };
    format!(
        "{} commands/s  {} trades/s  {} refused/s  most in 1 ms {}, in 10 ms {}",
        grouped(commands),
        grouped(trades),
        grouped(rejections),
        burst("1ms"),
        burst("10ms")
    )
}

fn books(model: &Model, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let empty = Vec::new();
    let books = model.sample.books.as_array().unwrap_or(&empty);
    let tickers = model.sample.tickers.as_array().unwrap_or(&empty);
    let room = usize::from(area.height.saturating_sub(1));
    let first = model.first_book.min(books.len().saturating_sub(room));
    let rows = books.iter().skip(first).take(room).map(|book| {
        let ticker = tickers.iter().find(|it| it["symbol"] == book["symbol"]);
        let ticker = ticker.unwrap_or(&Value::Null);
        [
            word(book, "symbol").to_owned(),
            decimal(word(book, "bidPrice")),
            decimal(word(book, "askPrice")),
            spread(word(book, "bidPrice"), word(book, "askPrice")),
            decimal(word(ticker, "lastPrice")),
            decimal(word(ticker, "volume")),
            ticker["count"].as_u64().map_or_else(String::new, grouped),
        ]
    });
    let left = books.len().saturating_sub(first + room);
    let more = if left > 0 { format!("book (+{left})") } else { "book".to_owned() };
    let heads = [&more, "bid", "ask", "spread", "last", "volume 24h", "trades 24h"];
    let widths = [12, 11, 11, 8, 11, 11, 10].map(Constraint::Min);
    table(heads, rows.collect(), widths, theme, area, buffer);
}

fn latency(model: &Model, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let window = &model.sample.latency[model.window()];
    let title = format!("latency {}", model.window());
    let heads = [&title, "p50", "p99", "p99.9", "max"];
    let rows = STAGES.iter().map(|stage| {
        let of = |name: &str| match window[*stage]["count"].as_u64() {
            None | Some(0) => "-".to_owned(),
            _ => window[*stage][name].as_u64().map_or_else(String::new, short),
        };
        [(*stage).to_owned(), of("p50"), of("p99"), of("p999"), of("max")]
    });
    let widths = [14, 7, 7, 7, 7].map(Constraint::Length);
    table(heads, rows.collect(), widths, theme, area, buffer);
}

fn queues(model: &Model, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let metric = |name: &str| model.sample.metrics.get(name).copied();
    let shown = |name: &str| metric(name).map_or_else(|| "-".to_owned(), grouped);
    let of = |name: &str| (shown(name), shown(&format!("{name}_max")));
    let at = |stage: &str| metric(&format!("log_commands_total{{stage=\"{stage}\"}}"));
    let apart = |ahead: &str, behind: &str| {
        let apart = at(ahead).zip(at(behind)).map(|(ahead, behind)| ahead.saturating_sub(behind));
        apart.map_or_else(|| "-".to_owned(), grouped)
    };
    let (requests, sockets, streams) = (of("pending_requests"), of("sockets"), of("connections"));
    let disk = metric("disk_free_bytes").zip(metric("disk_size_bytes"));
    let disk = disk.filter(|(_, size)| *size > 0);
    let free = disk.map_or_else(String::new, |(free, size)| {
        format!("{} %", u128::from(free) * 100 / u128::from(size))
    });
    let row = |name: &str, now: String, max: String| [name.to_owned(), now, max];
    let rows = vec![
        row("requests", requests.0, requests.1),
        row("sockets", sockets.0, sockets.1),
        row("websockets", streams.0, streams.1),
        row("unsent bytes", shown("unsent_bytes"), String::new()),
        row("to commit", apart("appended", "committed"), String::new()),
        row("to execute", apart("committed", "applied"), String::new()),
        row("banned", shown("bans"), String::new()),
        row("disk free", free, String::new()),
    ];
    let widths = [12, 9, 9].map(Constraint::Length);
    table(["queues", "now", "bound"], rows, widths, theme, area, buffer);
}

fn cluster(model: &Model, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let cluster = &model.sample.cluster;
    let empty = Vec::new();
    let members = cluster["members"].as_array().unwrap_or(&empty);
    let committed = cluster["committed"]["index"].as_u64();
    let rows = members.iter().map(|member| {
        let role = match (member["node"] == cluster["leader"], &member["isVoter"]) {
            (true, _) => "leads",
            (_, Value::Bool(true)) => "follows",
            _ => "joins",
        };
        let behind = committed.zip(member["matched"].as_u64());
        let behind = behind.map(|(end, matched)| grouped(end.saturating_sub(matched)));
        let name = match member["node"] == cluster["node"] {
            true => format!("node {} (here)", member["node"]),
            false => format!("node {}", member["node"]),
        };
        let link = word(member, "link").to_owned();
        [name, role.to_owned(), link, behind.unwrap_or_else(|| "-".to_owned())]
    });
    let mut rows: Vec<_> = rows.collect();
    if rows.is_empty() {
        let placeholder = if model.sample.is_rejected { "unknown" } else { "single node" };
        rows.push([placeholder.to_owned(), String::new(), String::new(), String::new()]);
    }
    let widths = [14, 8, 6, 13].map(Constraint::Length);
    table(["cluster", "", "link", "frames behind"], rows, widths, theme, area, buffer);
}

fn feeds(model: &Model, theme: Theme, area: Rect, buffer: &mut Buffer) {
    let empty = Vec::new();
    let sources = model.sample.feeds["sources"].as_array().unwrap_or(&empty);
    let room = usize::from(area.height.saturating_sub(1));
    let mut rows: Vec<_> = sources
        .iter()
        .take(room)
        .map(|source| {
            let name = format!("{} {}", word(source, "venue"), word(source, "symbol"));
            [name, word(source, "state").to_owned()]
        })
        .collect();
    if rows.is_empty() {
        rows.push(["none".to_owned(), String::new()]);
    }
    let left = sources.len().saturating_sub(room);
    let more = if left > 0 { format!("feeds (+{left})") } else { "feeds".to_owned() };
    table([&more, "state"], rows, [20, 10].map(Constraint::Length), theme, area, buffer);
}

/// Draws a table whose first column is text and whose other columns are numbers.
fn table<const N: usize>(
    heads: [&str; N],
    rows: Vec<[String; N]>,
    widths: [Constraint; N],
    theme: Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let cells = |texts: [String; N]| {
        let cell = |(at, text): (usize, String)| match at {
            0 => Text::from(text),
            _ => Text::from(text).alignment(Alignment::Right),
        };
        Row::new(texts.into_iter().enumerate().map(cell).collect::<Vec<_>>())
    };
    let header = cells(heads.map(str::to_owned)).style(theme.heading());
    let table = Table::new(rows.into_iter().map(cells), widths).header(header).column_spacing(1);
    Widget::render(table, area, buffer);
}

fn word<'v>(value: &'v Value, name: &str) -> &'v str {
    value[name].as_str().unwrap_or("")
}

/// Returns the spread, or an empty string if one side is empty.
fn spread(bid: &str, ask: &str) -> String {
    let price = |text: &str| Price::parse(text).ok().filter(|price| price.0 > 0);
    let both = price(bid).zip(price(ask));
    both.map_or_else(String::new, |(bid, ask)| {
        decimal(Amount(i128::from(ask.0) - i128::from(bid.0)))
    })
}

/// Formats nanoseconds in a few characters.
fn short(ns: u64) -> String {
    let tenths = |unit: u64| format!("{}.{}", ns / unit, ns % unit * 10 / unit);
    match ns {
        0..1_000 => format!("{ns}ns"),
        1_000..1_000_000 => tenths(1_000) + "us",
        1_000_000..1_000_000_000 => tenths(1_000_000) + "ms",
        _ => tenths(1_000_000_000) + "s",
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use ratatui::Terminal;
    use ratatui::backend::TestBackend;
    use serde_json::json;

    use super::super::poll::Sample;
    use super::*;

    fn sample(books: usize) -> Sample {
        let symbol = |at: usize| format!("S{at}USDT");
        let book = |at| json!({ "symbol": symbol(at), "bidPrice": "99.50000000", "askPrice": "100.25000000" });
        let ticker = |at| json!({ "symbol": symbol(at), "lastPrice": "100.00000000", "volume": "12.50000000", "count": 1234 });
        let quantiles = json!({ "count": 9, "p50": 52_223, "p99": 104_447, "p999": 1_200_000, "max": 2_000_000_000_u64 });
        let window = json!({ "whole": quantiles, "bursts": { "1ms": { "commands": 14 }, "10ms": { "commands": 31 } } });
        let member =
            |node: u8| json!({ "node": node, "isVoter": true, "link": "up", "matched": 90 + node });
        let metrics = [
            ("pending_requests", 3),
            ("pending_requests_max", 65_536),
            ("disk_free_bytes", 41),
            ("disk_size_bytes", 100),
            ("log_commands_total{stage=\"committed\"}", 5_000),
            ("log_commands_total{stage=\"applied\"}", 3_800),
        ];
        Sample {
            readiness: json!({ "state": "ready", "problems": ["feed: binance spot BTCUSDT is stale"] }),
            state: json!({ "durability": "async" }),
            latency: json!({ "1s": window }),
            cluster: json!({ "node": 2, "leader": 1, "committed": { "index": 93 }, "members": [member(1), member(2), member(3)] }),
            tickers: (0..books).map(ticker).collect(),
            books: (0..books).map(book).collect(),
            feeds: json!({ "sources": [{ "venue": "binance", "symbol": "BTCUSDT", "state": "stale" }] }),
            metrics: metrics.map(|(name, it)| (name.to_owned(), it)).into(),
            is_rejected: false,
        }
    }

    fn shown(model: &Model, width: u16, height: u16) -> Vec<String> {
        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        let now = Instant::now() + Duration::from_secs(5);
        let draw = |frame: &mut ratatui::Frame<'_>| {
            let area = frame.area();
            screen(model, Theme::new(false), now, area, frame.buffer_mut());
        };
        terminal.draw(draw).unwrap();
        text(terminal.backend().buffer()).lines().map(str::to_owned).collect()
    }

    #[track_caller]
    fn has(lines: &[String], part: &str) {
        assert!(lines.iter().any(|line| line.contains(part)), "`{part}`:\n{}", lines.join("\n"));
    }

    fn model(books: usize) -> Model {
        let mut model = Model::new("http://127.0.0.1:8080");
        model.update(Ok(sample(books)), Instant::now());
        model
    }

    #[test]
    fn everything_is_there_on_80_columns_and_24_rows() {
        let lines = shown(&model(7), 80, 24);
        assert_eq!(lines.len(), 24);
        for part in [
            "outcry  http://127.0.0.1:8080  ready  async",
            "feed: binance spot BTCUSDT is stale",
            "book (+",
            "S0USDT",
            "0.75",
            "1,234",
            "whole           52.2us 104.4us   1.2ms    2.0s",
            "3    65,536",
            "1,200",
            "41 %",
            "leads",
            "node 2 (here)",
            "follows",
            "binance BTCUSDT",
            "q quit",
        ] {
            has(&lines, part);
        }
        assert!(lines.last().unwrap().contains("q quit"));
    }

    #[test]
    fn more_room_shows_more_books_and_little_room_is_no_failure() {
        let mut model = model(40);
        let books = |lines: &[String]| lines.iter().filter(|line| line.contains("USDT  ")).count();
        let (small, large) = (books(&shown(&model, 80, 24)), books(&shown(&model, 200, 60)));
        assert!(small >= 5 && large >= small + 36 - 2, "{small} {large}");
        model.scroll(3);
        has(&shown(&model, 80, 24), "S3USDT");
        for (width, height) in [(1, 1), (10, 3), (40, 10), (80, 12), (500, 2)] {
            shown(&model, width, height);
        }
    }

    #[test]
    fn a_silent_server_is_reported_above_the_last_sample() {
        let mut model = model(2);
        model.update(Err("connection refused".to_owned()), Instant::now());
        let lines = shown(&model, 100, 24);
        has(&lines, "no response for 5 s; trying again (connection refused)");
        has(&lines, "S1USDT");
    }

    #[test]
    fn text_of_others_moves_no_cursor() {
        let mut model = model(1);
        model.sample.readiness["problems"][0] = json!("feed: \u{1b}[2J\u{7}x");
        assert!(shown(&model, 80, 24).iter().all(|line| !line.contains(['\u{1b}', '\u{7}'])));
    }

    #[test]
    fn numbers_are_short() {
        for (ns, text) in
            [(640, "640ns"), (52_223, "52.2us"), (999_999, "999.9us"), (4_100_000_000, "4.1s")]
        {
            assert_eq!(short(ns), text);
        }
        assert_eq!((grouped(12), grouped(1_234_567)), ("12".to_owned(), "1,234,567".to_owned()));
        assert_eq!(spread("99.50000000", "0.00000000"), "");
    }
}
