//! The web UI's files (`gateway/web/`), embedded in the binary.

use std::io::Write;
use std::sync::OnceLock;

use axum::body::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use protocol::hex;
use ring::digest::{SHA256, digest};

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";
const SVG: &str = "image/svg+xml";
const FONT: &str = "font/woff2";
const TEXT: &str = "text/plain; charset=utf-8";
/// The number of bytes of a file's digest that form its ETag.
const TAG_BYTES: usize = 12;

macro_rules! files {
    ($($name:literal $kind:ident,)*) => {
        &[$(($name, $kind, include_bytes!(concat!("../../../web/", $name)))),*]
    };
}

/// Name, kind and content of each.
const FILES: &[(&str, &str, &[u8])] = files![
    "index.html" HTML,
    "style.css" CSS,
    "views.css" CSS,
    "futures.css" CSS,
    "stocks.css" CSS,
    "icon.svg" SVG,
    "inter.woff2" FONT,
    "OFL.txt" TEXT,
    "ccxt-recipe.txt" TEXT,
    "accounts.js" SCRIPT,
    "base.js" SCRIPT,
    "book.js" SCRIPT,
    "candles.js" SCRIPT,
    "chart.js" SCRIPT,
    "clients.js" SCRIPT,
    "cluster.js" SCRIPT,
    "standby.js" SCRIPT,
    "state.js" SCRIPT,
    "stock-account.js" SCRIPT,
    "stock-positions.js" SCRIPT,
    "market-table.js" SCRIPT,
    "phases.js" SCRIPT,
    "faults.js" SCRIPT,
    "faults-view.js" SCRIPT,
    "price-move.js" SCRIPT,
    "price-source.js" SCRIPT,
    "requests.js" SCRIPT,
    "filters.js" SCRIPT,
    "futures.js" SCRIPT,
    "futures-net.js" SCRIPT,
    "latency.js" SCRIPT,
    "life.js" SCRIPT,
    "main.js" SCRIPT,
    "market.js" SCRIPT,
    "net.js" SCRIPT,
    "nodes.js" SCRIPT,
    "unconfirmed.js" SCRIPT,
    "order-table.js" SCRIPT,
    "order-text.js" SCRIPT,
    "orders.js" SCRIPT,
    "performance.js" SCRIPT,
    "polling.js" SCRIPT,
    "positions.js" SCRIPT,
    "ranking.js" SCRIPT,
    "recording.js" SCRIPT,
    "rule-form.js" SCRIPT,
    "symbol-search.js" SCRIPT,
    "ticket.js" SCRIPT,
    "venues.js" SCRIPT,
    "venues-chart.js" SCRIPT,
    "venues-depth.js" SCRIPT,
];

/// A file as it is sent.
#[derive(Debug, Clone)]
pub(crate) struct File {
    pub(crate) kind: &'static str,
    /// The ETag, with its quotation marks.
    pub(crate) tag: String,
    pub(super) bytes: Bytes,
    /// The gzipped content, if it is shorter.
    pub(super) gzipped: Option<Bytes>,
}

impl File {
    pub(crate) fn new(kind: &'static str, bytes: Bytes) -> File {
        let hash = digest(&SHA256, &bytes);
        let hash = hex::encode(&hash.as_ref()[..TAG_BYTES]);
        let gzipped = gzip(&bytes).filter(|it| it.len() < bytes.len()).map(Bytes::from);
        File { kind, tag: format!("\"{hash}\""), bytes, gzipped }
    }
}

fn gzip(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::best());
    packer.write_all(bytes).ok()?;
    packer.finish().ok()
}

/// The file of this name.
pub(super) fn find(name: &str) -> Option<File> {
    static MADE: [OnceLock<File>; FILES.len()] = [const { OnceLock::new() }; FILES.len()];
    let place = FILES.iter().position(|file| file.0 == name)?;
    let (_, kind, bytes) = FILES.get(place)?;
    let made = MADE.get(place)?;
    Some(made.get_or_init(|| File::new(kind, Bytes::from_static(bytes))).clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The size limit of the compressed web UI, with its font.
    const BYTES_MAX: usize = 250 * 1024;

    #[test]
    fn the_web_ui_stays_small_and_names_no_missing_file() {
        let files = FILES.iter().filter(|file| file.0 != "OFL.txt");
        let sent = files.clone().map(|(name, _, _)| {
            let file = find(name).unwrap();
            file.gzipped.unwrap_or(file.bytes).len()
        });
        let sent: usize = sent.sum();
        assert!(sent <= BYTES_MAX, "{sent} bytes");
        for (name, _, _) in files.filter(|file| [HTML, CSS, SCRIPT].contains(&file.1)) {
            let bytes = find(name).unwrap().bytes;
            let text = std::str::from_utf8(&bytes).unwrap();
            for mark in ["\"/page/", "from './", "import './", "url(\""] {
                let named = text.split(mark).skip(1).filter_map(|it| it.split(['"', '\'']).next());
                for it in named {
                    assert!(find(it).is_some(), "{name} names {it}");
                }
            }
        }
        assert!(find("../Cargo.toml").is_none() && find("").is_none());
    }
}
