//! The output of `outcry itch listen`: messages and books, with prices and quantities as decimals.

use std::io::{self, Write};

use anyhow::{Context, Result};
use cli_support::text::decimal;
use gateway_core::calendar::time_text;
use itch::receiver::Listener;
use itch::{Body, Book, Message, Symbol};
use protocol::{SECOND_NS, Side};
use serde_json::{Value, json};
use tracing::warn;

/// What a receiver prints.
pub struct Output {
    /// `None` for all symbols.
    pub symbol: Option<String>,
    pub levels: usize,
    /// Only the final books.
    pub quiet: bool,
    pub json: bool,
}

/// Prints a message as one line. `book` is the book before it.
pub(super) fn message(
    number: u64,
    message: &Message,
    book: &Book,
    out: &mut dyn Write,
) -> io::Result<()> {
    let (seconds, micros) = (message.time_ns / SECOND_NS, message.time_ns % SECOND_NS / 1_000);
    write!(out, "{number:>9} {}.{micros:06} ", time_text(seconds as u32))?;
    match (message.body, book.symbol(message.locate)) {
        (Body::SystemEvent { code }, _) => {
            writeln!(out, "{:8} S system event {}", "", code.escape_ascii())
        }
        (Body::Directory { stock, shares_per_base, price_decimals }, _) => {
            writeln!(
                out,
                "{stock:8} R {shares_per_base} shares are 1, prices have {price_decimals} decimals"
            )
        }
        (body, Some(symbol)) => {
            writeln!(out, "{:8} {}", symbol.stock, describe(body, symbol, book))
        }
        (body, None) => writeln!(out, "{body:?}"),
    }
}

fn describe(body: Body, symbol: &Symbol, book: &Book) -> String {
    let at = |shares: u64, price: u32| {
        format!(
            "{} @ {}",
            decimal(symbol.scale.quantity(shares)),
            decimal(symbol.scale.price(price))
        )
    };
    let side = |side: Side| if side == Side::Buy { "bid" } else { "ask" };
    let of = |reference: u64, shares: Option<u32>| match book.order(reference) {
        Some(it) => format!(
            "{} {}  #{reference}",
            side(it.side),
            at(shares.unwrap_or(it.shares).into(), it.price)
        ),
        None => format!("#{reference}"),
    };
    match body {
        Body::TradingAction { state, .. } => format!("H {}", state_name(state)),
        Body::Add { reference, side: it, shares, price, .. } => {
            format!("A add     {} {}  #{reference}", side(it), at(shares.into(), price))
        }
        Body::Executed { reference, shares, price, .. } => {
            format!(
                "{} execute {}",
                if price.is_some() { 'C' } else { 'E' },
                of(reference, Some(shares))
            )
        }
        Body::Cancel { reference, shares } => format!("X reduce  {}", of(reference, Some(shares))),
        Body::Delete { reference } => format!("D delete  {}", of(reference, None)),
        Body::Trade { side: it, shares, price, .. } => {
            format!("P trade   {} {}  not displayed", side(it), at(shares.into(), price))
        }
        Body::Cross { shares, price, .. } => format!("Q auction traded {}", at(shares, price)),
        Body::Imbalance { paired, price, .. } => {
            format!("I auction would trade {}", at(paired, price))
        }
        Body::SystemEvent { .. } | Body::Directory { .. } => String::new(),
    }
}

fn state_name(state: u8) -> &'static str {
    match state {
        itch::trading_state::TRADING => "trading",
        itch::trading_state::AUCTION => "auction",
        _ => "halted",
    }
}

/// Returns the locate code of the symbol of `--symbol`.
pub(super) fn locate(book: &Book, symbol: &str) -> Result<u16> {
    book.locate(symbol).with_context(|| {
        let names: Vec<_> = book.symbols().take(30).map(|(_, it)| it.stock.to_string()).collect();
        let more = if book.symbols().count() > names.len() { " and more" } else { "" };
        format!(
            "--symbol {symbol} is not one symbol of the feed; it has {}{more}",
            names.join(", ")
        )
    })
}

/// Prints the books and the totals. Returns false, and prints no books, if messages are missing.
pub(super) fn result(listener: &Listener, output: &Output, out: &mut dyn Write) -> Result<bool> {
    let Some((session, next)) = listener.position().filter(|_| !listener.is_behind()) else {
        warn!("messages are missing, so there is no book: check --requests and --snapshots");
        return Ok(false);
    };
    let (book, counts) = (listener.book(), listener.counts());
    let wanted = output.symbol.as_ref().map(|symbol| locate(book, symbol)).transpose()?;
    let symbols = book.symbols().filter(|(locate, _)| wanted.is_none_or(|it| it == *locate));
    if output.json {
        let levels = |locate, side| -> Vec<_> {
            book.levels(locate, side)
                .map(|(price, quantity)| [price.to_string(), quantity.to_string()])
                .collect()
        };
        let book_of = |(locate, symbol): (u16, &Symbol)| {
            let (name, state) = (symbol.stock.to_string(), state_name(symbol.state));
            let (bids, asks) = (levels(locate, Side::Buy), levels(locate, Side::Sell));
            json!({ "symbol": name, "locate": locate, "state": state, "bids": bids, "asks": asks })
        };
        let result = json!({
            "session": session.to_string(),
            "lastMessage": next - 1,
            "messages": counts.messages,
            "recoveredMessages": counts.recovered_messages,
            "requests": counts.requests,
            "snapshots": counts.snapshots,
            "books": symbols.map(book_of).collect::<Vec<Value>>(),
        });
        writeln!(out, "{result}")?;
        return Ok(true);
    }
    for (locate, symbol) in symbols {
        writeln!(out, "\n{} ({})", symbol.stock, state_name(symbol.state))?;
        let asks: Vec<_> =
            book.levels(locate, Side::Sell).take(output.levels).map(|it| ("ask", it)).collect();
        let bids = book.levels(locate, Side::Buy).take(output.levels).map(|it| ("bid", it));
        for (side, (price, quantity)) in asks.into_iter().rev().chain(bids) {
            writeln!(out, "  {side} {:>18} {:>22}", price.to_string(), quantity.to_string())?;
        }
    }
    writeln!(
        out,
        "\nsession {session} up to message {}: {} received, {} of them by {} requests; snapshots: {}",
        next - 1,
        counts.messages,
        counts.recovered_messages,
        counts.requests,
        counts.snapshots
    )?;
    Ok(true)
}
