//! A server that polls on its own core and only echoes. It shows the limit of this machine's TCP. If it syncs the
//! requests to a file first, it shows the limit of any server that loses nothing.

use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::thread;

use load::LoadSymbol;
use protocol::{Price, Quantity, SCALE};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use websocket::frame::{push_text, split_frame};

use super::client::{self, Connections};
use super::flow::Flow;
use super::peer::Peer;
use super::record::Record;
use crate::Result;

/// With it a response is about as long as that of the exchange and its user data.
const PADDING: [u8; 1_180] = [b' '; _];
const MASK_BYTES: usize = 4;

const LOG_BYTES: usize = 64 << 20;

/// A file that is overwritten in a circle. Its blocks exist, so a sync has no metadata to write.
pub(super) struct Log {
    file: File,
    end: usize,
}

impl Log {
    pub(super) fn create() -> Result<Log> {
        let mut file = tempfile::tempfile()?;
        // Larger writes would make larger pages in the cache, and each sync would write a whole one.
        let page = [0; 4_096];
        (0..LOG_BYTES / page.len()).try_for_each(|_| file.write_all(&page))?;
        file.sync_all()?;
        Ok(Log { file, end: 0 })
    }

    fn append(&mut self, bytes: &[u8]) -> Result<()> {
        let start = if self.end + bytes.len() > LOG_BYTES { 0 } else { self.end };
        self.file.write_all_at(bytes, start as u64)?;
        self.end = start + bytes.len();
        Ok(())
    }
}

pub(super) fn measure(
    flow: Flow,
    log: Option<Log>,
    client_core: usize,
    server_core: usize,
) -> Result<Record> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let connect = || Peer::new(TcpStream::connect(listener.local_addr()?)?);
    let connections = Connections { maker: connect()?, taker: connect()?, subscriber: None };
    let accepted = [listener.accept()?.0, listener.accept()?.0];
    let server = thread::spawn(move || serve(&accepted, log, server_core));
    let market = LoadSymbol {
        symbol: "LTCUSDT".to_owned(),
        price: Price(100 * SCALE),
        tick: Price(SCALE / 100),
        quantity: Quantity(SCALE),
    };
    let record = client::run(flow, &market, connections, client_core);
    let served = server.join().map_err(|_| "the echo server panicked")?;
    // If the client has failed, the server has only lost its connections.
    record.and_then(|record| served.map(|()| record))
}

/// Answers until the client closes a connection.
fn serve(streams: &[TcpStream; 2], mut log: Option<Log>, core: usize) -> Result<()> {
    platform::cores::pin_thread(core)?;
    streams.iter().try_for_each(|stream| stream.set_nodelay(true))?;
    let mut polled = streams.each_ref().map(|stream| PollFd::new(stream, PollFlags::IN));
    let mut unread = [Vec::new(), Vec::new()];
    let mut buffer = vec![0; 1 << 16];
    let mut responses = Vec::new();
    loop {
        if poll(&mut polled, Some(&Timespec::default()))? == 0 {
            continue;
        }
        for index in (0..streams.len()).filter(|index| !polled[*index].revents().is_empty()) {
            let mut stream = &streams[index];
            match stream.read(&mut buffer) {
                Ok(0) => return Ok(()),
                Err(error) if error.kind() == ErrorKind::ConnectionReset => return Ok(()),
                read => {
                    let received = &buffer[..read?];
                    unread[index].extend_from_slice(received);
                    log.iter_mut().try_for_each(|log| log.append(received))?;
                }
            }
        }
        log.iter().try_for_each(|log| log.file.sync_data())?;
        for (mut stream, unread) in streams.iter().zip(&mut unread) {
            responses.clear();
            let answered = answer(unread, &mut responses);
            unread.drain(..answered);
            stream.write_all(&responses)?;
        }
    }
}

/// Appends a response for each complete request, and returns the bytes of those requests.
fn answer(requests: &[u8], responses: &mut Vec<u8>) -> usize {
    let mut unread = requests;
    // `split_frame` expects no mask, so it ends that much too early.
    while let Some((_, shifted, rest)) = split_frame(unread)
        && let Some(rest) = rest.get(MASK_BYTES..)
    {
        let text = shifted.get(MASK_BYTES..).unwrap_or_default();
        let with_id = text.split(|byte| *byte == b',').next().unwrap_or_default();
        push_text(responses, &[with_id, br#","status":200}"#, &PADDING]);
        unread = rest;
    }
    requests.len() - unread.len()
}
