//! The tables of symbols, trades, fills and rejections. A long table shows its first and its last rows.

use html_page::escaped;
use pnl::text::{exact, rounded, signed, time};
use pnl::{FillRow, RejectedOrders, RoundTrip, Summary, SymbolSummary, mul_div};
use protocol::futures::{MarginType, PositionSide};
use protocol::text::grouped;
use protocol::{Amount, SCALE};

use crate::outcome::{Outcome, part_name, span_text};

/// The number of rows that are shown at each end of a long table.
const END_ROWS: usize = 250;
/// A table with more rows gets a box in which it scrolls.
const UNSCROLLED_ROWS_MAX: usize = 30;

/// A column whose name begins with `>` holds numbers.
fn table<T>(
    title: &str,
    columns: &[&str],
    rows: &[T],
    cells: impl Fn(&T) -> Vec<String>,
) -> String {
    if rows.is_empty() {
        return format!("<h2>{title}</h2>\n<p class=\"none\">None.</p>\n");
    }
    let class = |column: &str| if column.starts_with('>') { " class=\"n\"" } else { "" };
    let head = columns
        .iter()
        .map(|it| format!("<th scope=\"col\"{}>{}", class(it), it.trim_start_matches('>')));
    let row = |row: &T| {
        let cells = columns.iter().zip(cells(row));
        let cells = cells.map(|(column, cell)| format!("<td{}>{}", class(column), escaped(&cell)));
        format!("<tr>{}\n", cells.collect::<String>())
    };
    let (first, rest) = rows.split_at(END_ROWS.min(rows.len()));
    let (left_out, last) = rest.split_at(rest.len().saturating_sub(END_ROWS));
    let gap = (!left_out.is_empty()).then(|| {
        let (width, count) = (columns.len(), grouped(left_out.len()));
        format!("<tr><td class=\"none\" colspan=\"{width}\">Left out here: {count}. --json lists them.\n")
    });
    // Many systems hide the scroll bar, so the box alone would look like the whole table.
    let (height, hint) = if rows.len() > UNSCROLLED_ROWS_MAX {
        (" long", "<small>Scroll the table to see its other rows.</small>\n")
    } else {
        ("", "")
    };
    format!(
        "<h2>{title} <span class=\"none\">{}</span></h2>\n<div class=\"rows{height}\" tabindex=\"0\" role=\"region\" aria-label=\"{title}\"><table>\
         <thead><tr>{}</thead>\n{}</table></div>\n{hint}",
        grouped(rows.len()),
        head.collect::<String>(),
        first.iter().map(row).chain(gap).chain(last.iter().map(row)).collect::<String>()
    )
}

/// Spot and the futures wallets, if the account has used several.
pub(super) fn parts(outcome: &Outcome) -> String {
    if outcome.main.is_none() {
        return String::new();
    }
    let columns =
        ["Part", "Asset", ">Profit", ">Start value", ">Transfers", ">End value", ">Fees", ">Fills"];
    table("Parts of the account", &columns, &outcome.parts, |part: &Summary| {
        vec![
            part_name(part).to_owned(),
            part.quote.clone(),
            signed(part.money(part.profit)),
            part.money(part.start_value),
            signed(part.money(part.transfers)),
            part.money(part.end_value),
            part.money(part.fees),
            grouped(part.fills),
        ]
    })
}

pub(super) fn symbols(outcome: &Outcome) -> String {
    let summary = &outcome.summary;
    let price = |it: Option<Amount>| it.map_or("–".to_owned(), |it| summary.price(it));
    let mut columns = vec![
        "Symbol",
        "Prices",
        ">Realized",
        ">Unrealized",
        ">Fees",
        ">Fills",
        ">Share of volume",
        ">Still held",
        ">Bought at",
        ">Last price",
    ];
    if summary.futures.is_some() {
        columns.splice(7.., [">Position", ">Entry price", ">Mark price", ">Funding"]);
    } else if has_shorts(outcome) {
        columns.splice(7..9, [">Position", ">Entry price"]);
    }
    if summary.short_sales.is_some() {
        columns.push(">Borrow fees");
    }
    table("Symbols", &columns, &summary.symbols, |it: &SymbolSummary| {
        let side = it.position_side.filter(|side| *side != PositionSide::Both);
        let mut cells = vec![
            side.map_or(it.symbol.clone(), |side| format!("{} {}", it.symbol, side.as_str())),
            it.source.clone().unwrap_or_default(),
            signed(summary.money(it.realized)),
            signed(summary.money(it.unrealized)),
            summary.money(it.fees),
            grouped(it.fills),
            pnl::text::percent(it.size.and_then(|size| size.share_max).map(|(share, _)| share)),
            exact(it.position),
            price(it.entry_price),
            price(it.last_price),
        ];
        cells.extend(summary.futures.map(|_| signed(summary.money(it.funding))));
        cells.extend(it.borrow_fees.map(|fees| summary.money(fees)));
        cells
    })
}

/// Whether a position can be short, or a trade can have begun with its sale.
fn has_shorts(outcome: &Outcome) -> bool {
    let summary = &outcome.summary;
    summary.futures.is_some()
        || summary.short_sales.is_some()
        || summary.symbols.iter().any(|symbol| symbol.position < Amount::ZERO)
        || outcome.history.round_trips.iter().any(|trip| trip.is_cover)
}

pub(super) fn liquidations(outcome: &Outcome) -> String {
    let summary = &outcome.summary;
    if summary.futures.is_none() {
        return String::new();
    }
    let columns =
        ["Time", "Symbol", "Margin", ">Position", ">Mark price", ">Bankruptcy price", ">Equity"];
    table("Liquidations", &columns, &outcome.liquidations, |(at, it)| {
        vec![
            time(outcome.recorded(*at)),
            outcome.symbol(it.instrument).to_owned(),
            if it.margin_type == MarginType::Cross { "cross" } else { "isolated" }.to_owned(),
            exact(it.quantity),
            summary.price(Amount(it.mark.0.into())),
            summary.price(Amount(it.price.0.into())),
            summary.money(it.equity),
        ]
    })
}

pub(super) fn trades(outcome: &Outcome) -> String {
    let summary = &outcome.summary;
    // A short position is sold first.
    let [bought, sold] = if has_shorts(outcome) {
        [">Bought at", ">Sold at"]
    } else {
        [">Entry price", ">Exit price"]
    };
    let columns = ["Closed", "Symbol", ">Profit", ">Quantity", bought, sold, ">Fees", ">Duration"];
    table("Trades", &columns, &outcome.history.round_trips, |it: &RoundTrip| {
        let each = |all: Amount| summary.price(Amount(mul_div(all.0, SCALE.into(), it.quantity.0)));
        vec![
            time(outcome.recorded(it.time)),
            outcome.symbol(it.instrument).to_owned(),
            signed(summary.money(it.profit())),
            exact(it.quantity),
            each(it.cost),
            each(it.proceeds),
            summary.money(it.fees),
            it.duration().map_or("–".to_owned(), span_text),
        ]
    })
}

pub(super) fn fills(outcome: &Outcome) -> String {
    let columns =
        ["Time", "Side", "Symbol", "Role", ">Quantity", ">Price", ">Fee", ">Slippage", ">Order"];
    table("Fills", &columns, &outcome.history.fills, |it: &FillRow| {
        let role = if it.is_maker { "maker" } else { "taker" };
        vec![
            time(outcome.recorded(it.time)),
            it.side.as_str().to_owned(),
            outcome.symbol(it.instrument).to_owned(),
            if it.buy_in.is_some() { format!("{role}, buy-in") } else { role.to_owned() },
            exact(it.quantity.into()),
            price(Amount(it.price.0.into())),
            outcome.summary.money(it.fee),
            outcome.summary.money(it.slippage),
            it.order.to_string(),
        ]
    })
}

/// A price with all its digits, and with two decimals at least.
fn price(price: Amount) -> String {
    if price.0 % i128::from(SCALE / 100) == 0 { rounded(price, 2) } else { exact(price) }
}

pub(super) fn rejections(outcome: &Outcome) -> String {
    let rows = &outcome.summary.rejections;
    table("Rejected orders", &["Reason", ">Code", ">Orders"], rows, |it: &RejectedOrders| {
        vec![
            it.reason.clone(),
            it.code.map_or("–".to_owned(), |it| it.to_string()),
            grouped(it.count),
        ]
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_shows_all_its_rows_or_says_that_it_scrolls() {
        for (count, scrolls) in [(17, false), (UNSCROLLED_ROWS_MAX + 1, true)] {
            let html = table("Fills", &["Order"], &vec![0; count], |_| vec![String::new()]);
            assert_eq!(html.contains("class=\"rows long\""), scrolls);
            assert_eq!(html.contains("Scroll the table"), scrolls);
        }
    }
}
