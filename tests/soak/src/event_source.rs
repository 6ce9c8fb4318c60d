//! Reads the trades over HTTP as a browser does, and checks them across its connections.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

use serde_json::Value;

use crate::client::{Client, SYMBOL};
use crate::verdicts::Check;

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct EventSource {
    /// `None` if it is not connected.
    lines: Option<BufReader<TcpStream>>,
    last_event_id: Option<String>,
    last_trade: Option<u64>,
}

impl EventSource {
    /// Replaces the connection. A browser would give up after any status but 200.
    pub(crate) fn connect(&mut self, client: &Client, node: usize) -> Option<()> {
        self.lines = None;
        let mut socket = TcpStream::connect(client.addresses[node - 1]).ok()?;
        socket.set_read_timeout(Some(TIMEOUT)).ok()?;
        let resume = self.last_event_id.as_ref().map(|id| format!("Last-Event-ID: {id}\r\n"));
        // With HTTP/1.0 the body has no chunk headers.
        let request = format!(
            "GET /stream/sse?streams={}@trade HTTP/1.0\r\nAccept: text/event-stream\r\n{}\r\n",
            SYMBOL.to_lowercase(),
            resume.unwrap_or_default()
        );
        socket.write_all(request.as_bytes()).ok()?;
        self.lines = Some(BufReader::new(socket));
        let status = self.next_line()?;
        client.expect(Check::MovedStreamResumes, status.contains(" 200 "), || {
            format!("node {node} has ended an EventSource for good: {status}")
        });
        Some(())
    }

    /// Reads up to the next trade. Returns `None` if the connection ends first.
    pub(crate) fn read_trade(&mut self, client: &Client) -> Option<()> {
        let mut id = None;
        let mut trade = None;
        loop {
            let line = self.next_line()?;
            match line.split_once(": ") {
                Some(("id", text)) => id = Some(text.to_owned()),
                Some(("event", "reset")) => self.last_trade = None,
                Some(("data", json)) => trade = json.parse::<Value>().ok()?["data"]["t"].as_u64(),
                _ => {}
            }
            if !line.is_empty() {
                continue;
            }
            self.last_event_id = id.take().or(self.last_event_id.take());
            let Some(trade) = trade else { continue };
            if let Some(last) = self.last_trade.replace(trade) {
                client.expect(Check::MovedStreamResumes, trade == last + 1, || {
                    format!("trade {trade} follows {last} without a reset")
                });
            }
            return Some(());
        }
    }

    fn next_line(&mut self) -> Option<String> {
        self.lines.as_mut()?.lines().next()?.ok()
    }
}
