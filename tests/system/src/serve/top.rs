//! Tests `outcry top` without a terminal, where it prints one page of plain text about a running exchange.

use top::ExchangeAddress;

use super::child::{Server, Setting};

fn page(server: &Server, token: Option<&str>) -> String {
    let endpoint = ExchangeAddress { base: server.http.clone(), token: token.map(str::to_owned) };
    let mut page = Vec::new();
    assert!(top::print(endpoint, &mut page).unwrap());
    String::from_utf8(page).unwrap()
}

#[test]
fn a_page_has_books_rates_latency_queues_cluster_and_feeds() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut trader = server.trader("demo-a");
    trader.limit("LTCUSDT", "BUY", "1", "89.5").ok();
    trader.limit("LTCUSDT", "SELL", "1", "90.25").ok();
    let shown = page(&server, Some(&server.token));
    for part in ["ready  sync", " commands/s", "committed", "65,536", "single node", "feeds"] {
        assert!(shown.contains(part), "`{part}`: {shown}");
    }
    let book = shown.lines().find(|line| line.starts_with("LTCUSDT ")).unwrap();
    let words: Vec<&str> = book.split_whitespace().collect();
    assert_eq!(words[..4], ["LTCUSDT", "89.5", "90.25", "0.75"], "{shown}");
    // Without a token it still shows the public data.
    let shown = page(&server, None);
    assert!(shown.contains("no admin token") && shown.contains("89.5"), "{shown}");
}
