//! Builds a book from the fan-out, starting at its first message, and compares it with the REST API's book
//! whenever both have the same update id (docs/reference/fanout.md).
//!
//! ```text
//! cargo run -p bots --example book -- nats://127.0.0.1:4222 http://127.0.0.1:8080
//! ```
#![allow(clippy::print_stdout)]

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use async_nats::jetstream::{self, consumer};
use futures_util::StreamExt;
use serde::Deserialize;

const STREAM: &str = "OUTCRY";
const SYMBOL: &str = "BTCUSDT";
/// The example ends after this many equal books.
const EQUAL_BOOKS: u32 = 2;

/// Price and quantity, as text.
type Level = (String, String);

/// Quantities by price.
#[derive(Debug, Default, PartialEq, Eq)]
struct Side(BTreeMap<String, String>);

impl Side {
    fn change(&mut self, levels: Vec<Level>) {
        for (price, quantity) in levels {
            match quantity.bytes().all(|byte| matches!(byte, b'0' | b'.')) {
                true => self.0.remove(&price),
                false => self.0.insert(price, quantity),
            };
        }
    }
}

#[derive(Deserialize)]
struct Diff {
    /// The last update in it.
    u: u64,
    b: Vec<Level>,
    a: Vec<Level>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Snapshot {
    last_update_id: u64,
    bids: Vec<Level>,
    asks: Vec<Level>,
}

fn rest_book(base: &str) -> Result<(u64, [Side; 2]), Box<dyn Error>> {
    let path = format!("/api/v3/depth?symbol={SYMBOL}&limit=5000");
    let snapshot: Snapshot = serde_json::from_value(sdk::Rest::new(base).get(&path)?.success()?)?;
    let mut book = [Side::default(), Side::default()];
    book[0].change(snapshot.bids);
    book[1].change(snapshot.asks);
    Ok((snapshot.last_update_id, book))
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(nats), Some(rest)) = (arguments.next(), arguments.next()) else {
        return Err("usage: book nats://HOST:PORT http://HOST:PORT".into());
    };
    let context = jetstream::new(async_nats::connect(nats).await?);
    let filter_subject = format!("outcry.streams.{}.depth@100ms", SYMBOL.to_lowercase());
    let config = consumer::pull::OrderedConfig { filter_subject, ..Default::default() };
    let consumer = context.get_stream(STREAM).await?.create_consumer(config).await?;
    let mut messages = consumer.messages().await?;
    let mut book = [Side::default(), Side::default()];
    let (mut expected, mut equal) = (rest_book(&rest)?, 0);
    while let Some(message) = messages.next().await {
        let diff: Diff = serde_json::from_slice(&message?.payload)?;
        book[0].change(diff.b);
        book[1].change(diff.a);
        if diff.u < expected.0 {
            continue;
        }
        if diff.u == expected.0 {
            assert_eq!(book, expected.1, "the books differ at update {}", diff.u);
            equal += 1;
            println!("equal at update {}", diff.u);
        }
        if equal == EQUAL_BOOKS {
            return Ok(());
        }
        // A snapshot taken between two messages never matches one, so vary the timing of the request.
        tokio::time::sleep(Duration::from_millis(diff.u % 100)).await;
        expected = rest_book(&rest)?;
    }
    Err("the stream has ended".into())
}
