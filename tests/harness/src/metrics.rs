//! A server whose metrics have something to show.

use std::path::Path;

use crate::child::{Server, Setting};

/// Starts a server with TLS, on which one trade is made and one order is rejected.
pub fn server_with_activity(folder: &Path) -> Server {
    let server = Setting::quiet(folder, "").set("tls.mode", "both").start();
    let (mut buyer, mut seller) = (server.trader("demo-a"), server.trader("demo-b"));
    seller.limit("LTCUSDT", "SELL", "1", "90").ok();
    buyer.limit("LTCUSDT", "BUY", "1", "90").ok();
    buyer.limit("LTCUSDT", "BUY", "1000000", "90").rejection();
    server
}
