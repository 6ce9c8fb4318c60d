//! Hits of rules as JSON, and the file in the data folder that keeps them.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

use binance_futures::streams::is_like_listen_key;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::secret_filter::SECRETS;
use gateway_core::state::OrderState;
use protocol::Stamp;
use tracing::warn;

use crate::injected::is_json;
use crate::lane::now_ms;
use crate::rewrite::hide_value;
use crate::rule::types::Executed;
use crate::rule_set::RuleHit;

/// At this size the file replaces the older one, and a new one begins.
const FILE_BYTES_MAX: u64 = 16 << 20;
/// The number of lines that may wait for the disk.
const QUEUE_LINES_MAX: usize = 16_384;
/// A longer body is cut short in a hit.
const BODY_BYTES_MAX: usize = 4_096;

/// The newest command and the exchange's time, which in a recorded market is not the system's.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LogPosition {
    sequence: u64,
    pub(crate) time: Stamp,
}

impl LogPosition {
    pub(crate) fn of(orders: &OrderState) -> LogPosition {
        LogPosition { sequence: orders.sequence.0, time: orders.now() }
    }
}

/// The request or event that was hit, and what became of it.
#[derive(Debug, Clone, Default)]
pub(crate) struct HitDetails<'a> {
    pub(crate) at: LogPosition,
    pub(crate) is_of_futures: bool,
    pub(crate) lane: Option<&'a str>,
    pub(crate) account: Option<&'a str>,
    pub(crate) method: &'a str,
    pub(crate) symbol: Option<&'a str>,
    pub(crate) client_order_id: Option<String>,
    pub(crate) order_ids: Vec<u64>,
    pub(crate) executed: Option<Executed>,
    /// The status and the body of the real response, and of the one that was sent.
    pub(crate) real: Option<(u16, &'a str)>,
    pub(crate) sent: Option<(u16, &'a str)>,
    /// The subject in words, and what the exclusive rule did to it.
    pub(crate) subject: String,
    pub(crate) effect: String,
}

impl HitDetails<'_> {
    pub(crate) fn to_json(&self, hit: &RuleHit, number: u64) -> String {
        Json::of(TimeUnit::Millisecond, |json| {
            json.number_field("number", number);
            json.number_field("time", now_ms());
            json.number_field("sequence", self.at.sequence);
            json.time_field("exchangeTime", self.at.time);
            json.text_field("rule", &hit.name);
            json.number_field("match", hit.match_number);
            let symbol = self.symbol.map(|symbol| SECRETS.hide(symbol));
            let texts = [
                ("api", self.is_of_futures.then_some("futures")),
                ("lane", self.lane),
                ("account", self.account),
                ("method", Some(self.method)),
                ("symbol", symbol.as_deref()),
                ("clientOrderId", self.client_order_id.as_deref()),
            ];
            for (name, text) in texts {
                json.optional_field(name, text, Json::text_field);
            }
            json.optional_field("orderId", self.order_ids.first().copied(), Json::number_field);
            if self.order_ids.len() > 1 {
                json.array_field("orderIds", |json| {
                    self.order_ids.iter().for_each(|id| json.number(*id))
                });
            }
            match self.executed {
                Some(Executed::Late) => json.text_field("executed", "late"),
                Some(executed) => json.flag_field("executed", executed == Executed::Yes),
                None => {}
            }
            for (name, response) in [("real", self.real), ("sent", self.sent)] {
                if let Some((status, body)) = response {
                    let body = &body[..body.floor_char_boundary(BODY_BYTES_MAX)];
                    json.object_field(name, |json| response_fields(json, status, body));
                }
            }
            let effect = hit.effect.as_ref().unwrap_or(&self.effect);
            json.text_field("summary", &format!("{}: {effect}", self.subject));
        })
    }
}

/// Writes `status` and `body`, without keys. A body that is not JSON on one line becomes a string.
pub(crate) fn response_fields(json: &mut Json, status: u16, body: &str) {
    let body = &hide_value(&hide_value(body, "\"apiKey\":\""), "\"listenKey\":\"");
    let body = &hide_listed_keys(body);
    // An error may repeat what the client has sent.
    let body = &*SECRETS.hide(body);
    json.number_field("status", status);
    match is_json(body) && !body.contains('\n') {
        true => json.raw_field("body", body),
        false => json.text_field("body", body),
    }
}

/// The response to `LIST_SUBSCRIPTIONS` has listen keys among the names of streams.
fn hide_listed_keys(body: &str) -> String {
    if !body.contains("\"result\":[\"") {
        return body.to_owned();
    }
    let parts = body.split('"').map(|part| if is_like_listen_key(part) { "***" } else { part });
    parts.collect::<Vec<_>>().join("\"")
}

/// Appends lines to the file on a thread of its own, so that a slow disk delays no request.
#[derive(Debug)]
pub(crate) struct HitFile(SyncSender<String>);

impl HitFile {
    /// `paths` are the older file and the current one. They are created with the first hit.
    pub(crate) fn start(paths: [PathBuf; 2]) -> io::Result<HitFile> {
        let (sender, lines) = sync_channel(QUEUE_LINES_MAX);
        std::thread::Builder::new()
            .name("fault hits".into())
            .spawn(move || write_all(&paths, &lines))?;
        Ok(HitFile(sender))
    }

    /// Returns `false` if the line is lost because the disk is too slow.
    pub(crate) fn append(&self, line: String) -> bool {
        self.0.try_send(line).is_ok()
    }
}

fn write_all([older, current]: &[PathBuf; 2], lines: &Receiver<String>) {
    let mut has_failed = false;
    while let Ok(first) = lines.recv() {
        let waiting = lines.try_iter().take(QUEUE_LINES_MAX / 16);
        let batch: String = [first].into_iter().chain(waiting).map(|it| it + "\n").collect();
        let written = append(older, current, &batch);
        if let (Err(error), false) = (&written, has_failed) {
            warn!(
                "cannot write {}: {error}; `explain` will not show these faults",
                current.display()
            );
        }
        has_failed = written.is_err();
    }
}

fn append(older: &Path, current: &Path, lines: &str) -> io::Result<()> {
    if fs::metadata(current).is_ok_and(|it| it.len() >= FILE_BYTES_MAX) {
        fs::rename(current, older)?;
    }
    OpenOptions::new()
        .create(true)
        .append(true)
        .mode(0o600)
        .open(current)?
        .write_all(lines.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_two_newest_files_are_kept() {
        let folder = tempfile::tempdir().unwrap();
        let (older, current) = (folder.path().join("older"), folder.path().join("current"));
        let full = "x".repeat(FILE_BYTES_MAX as usize);
        for lines in ["first", &full, "second", &full, "third"] {
            append(&older, &current, lines).unwrap();
        }
        assert!(fs::read_to_string(older).unwrap().starts_with("second"));
        assert_eq!(fs::read_to_string(current).unwrap(), "third");
    }
}
