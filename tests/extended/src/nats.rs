//! A `nats-server` for the fan-out tests: a process on loopback with its own store, and a TCP proxy to it
//! whose connections can be cut.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

use async_nats::jetstream::stream::Info;
use async_nats::jetstream::{self, Context, consumer};
use futures_util::StreamExt;
use test_support::nats::Nats;

/// Starts a server. Reports a skip and returns `None` if it is not installed.
pub(crate) fn start_nats(folder: &Path, store: Option<&Path>, more: &[&str]) -> Option<Nats> {
    let Some(program) = Nats::program() else {
        test_support::skip("nats-server", "it is not on PATH");
        return None;
    };
    Some(Nats::start(&program, folder, store, more).unwrap())
}

/// A TCP proxy whose target server can be changed.
pub(crate) struct TcpProxy {
    pub(crate) port: u16,
    to: Arc<AtomicU16>,
    open: Arc<Mutex<Vec<TcpStream>>>,
}

impl TcpProxy {
    pub(crate) fn new() -> TcpProxy {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let proxy = TcpProxy { port, to: Arc::default(), open: Arc::default() };
        let (to, open) = (Arc::clone(&proxy.to), Arc::clone(&proxy.open));
        // The thread ends with the process. Without a server it forwards nothing.
        thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let to = to.load(Ordering::Relaxed);
                let Ok(server) = TcpStream::connect(("127.0.0.1", to)) else { continue };
                let ends = [(&client, &server), (&server, &client)];
                for (from, to) in ends.map(|(a, b)| (a.try_clone(), b.try_clone())) {
                    let (Ok(from), Ok(to)) = (from, to) else { continue };
                    thread::spawn(move || pass_on(from, to));
                }
                open.lock().unwrap().extend([client, server]);
            }
        });
        proxy
    }

    pub(crate) fn forward_to(&self, port: u16) {
        self.to.store(port, Ordering::Relaxed);
    }

    /// Closes all connections, even with data in flight.
    pub(crate) fn cut(&self) {
        for stream in self.open.lock().unwrap().drain(..) {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

fn pass_on(mut from: TcpStream, mut to: TcpStream) {
    let mut buffer = [0; 16 << 10];
    let mut pass = || -> io::Result<()> {
        loop {
            match from.read(&mut buffer)? {
                0 => return Ok(()),
                length => to.write_all(&buffer[..length])?,
            }
        }
    };
    let _ = pass();
    let _ = to.shutdown(Shutdown::Both);
}

/// A message as JetStream stores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredMessage {
    pub(crate) sequence: u64,
    pub(crate) subject: String,
    pub(crate) id: String,
    pub(crate) payload: Vec<u8>,
}

/// Runs `action` with a JetStream context.
pub(crate) fn with_jetstream<T>(port: u16, action: impl AsyncFnOnce(Context) -> T) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let client = async_nats::connect(format!("nats://127.0.0.1:{port}")).await.unwrap();
        action(jetstream::new(client)).await
    })
}

/// All messages of a stream.
pub(crate) fn read_all(port: u16, stream: &str) -> (Info, Vec<StoredMessage>) {
    with_jetstream(port, async |context| {
        let stream = context.get_stream(stream).await.unwrap();
        let info = stream.cached_info().clone();
        let config = consumer::pull::OrderedConfig::default();
        let consumer = stream.create_consumer(config).await.unwrap();
        let mut messages = consumer.messages().await.unwrap();
        let mut kept: Vec<StoredMessage> = Vec::new();
        while kept.last().map_or(0, |it| it.sequence) < info.state.last_sequence {
            let message = messages.next().await.unwrap().unwrap();
            let place = message.info().unwrap().stream_sequence;
            let headers = message.headers.as_ref().unwrap();
            let id = headers.get("Nats-Msg-Id").unwrap().as_str().to_owned();
            let (subject, payload) = (message.subject.to_string(), message.payload.to_vec());
            kept.push(StoredMessage { sequence: place, subject, id, payload });
        }
        (info, kept)
    })
}
