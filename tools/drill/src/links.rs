//! The network links between the nodes of a drill. Each goes through a proxy in this process, which can hold
//! back or delay what one node sends to another. The system's network settings are not touched.
//!
//! Held data arrives when the fault is over, as it would after a TCP retransmission.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::worker::AsyncWorker;

/// The bytes that one direction of a link buffers before it stops reading.
const HELD_BYTES_MAX: usize = 16 << 20;
const CHUNK_BYTES: usize = 64 << 10;

/// The treatment of the data that one node sends to another.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Rule {
    #[default]
    Passes,
    Held,
    Delayed(Duration),
}

/// `rules[from][to]`, both from 0.
type Rules = Arc<Vec<Vec<watch::Sender<Rule>>>>;

/// The traffic on all links during a search.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    pub(crate) bytes: u64,
    /// How often the text was found. One that is split between two reads is missed.
    pub(crate) matches: u64,
}

/// The text that the proxies search for, if any, and what they have found.
#[derive(Clone, Default)]
struct Search(Arc<Mutex<Option<(String, Traffic)>>>);

impl Search {
    fn scan(&self, bytes: &[u8]) {
        if let Some((text, traffic)) = &mut *self.0.lock() {
            let matches = bytes.windows(text.len().max(1)).filter(|it| *it == text.as_bytes());
            traffic.matches += matches.count() as u64;
            traffic.bytes += bytes.len() as u64;
        }
    }
}

/// All links between some nodes.
pub struct Links {
    rules: Rules,
    search: Search,
    /// `[from][to]`: the proxy address at which `from` reaches `to`.
    proxies: Vec<Vec<SocketAddr>>,
    _thread: AsyncWorker,
}

impl Links {
    /// `nodes` are the addresses on which the nodes listen for each other.
    pub fn open(nodes: &[SocketAddr]) -> Result<Links> {
        let count = nodes.len();
        let row = || (0..count).map(|_| watch::Sender::new(Rule::Passes)).collect();
        let rules: Rules = Arc::new((0..count).map(|_| row()).collect());
        let search = Search::default();
        let mut proxies = Vec::new();
        let mut tasks = Vec::new();
        for from in 0..count {
            let mut own = Vec::new();
            for (to, &address) in nodes.iter().enumerate() {
                let listener = std::net::TcpListener::bind("127.0.0.1:0").context("a proxy")?;
                listener.set_nonblocking(true)?;
                own.push(listener.local_addr()?);
                if from != to {
                    let shared = (Arc::clone(&rules), search.clone());
                    tasks.push(serve(listener, address, shared, (from, to)));
                }
            }
            proxies.push(own);
        }
        Ok(Links { rules, search, proxies, _thread: AsyncWorker::spawn("links", tasks)? })
    }

    /// The address under which `from` reaches `to`; both from 1.
    pub fn proxy_address(&self, from: usize, to: usize) -> String {
        let proxy = self.proxies.get(from - 1).and_then(|own| own.get(to - 1));
        proxy.map_or_else(String::new, ToString::to_string)
    }

    /// Sets the rules for what `node` (counted from 1) sends to the others, and for what it gets from them.
    pub fn set(&self, node: usize, sends: Rule, gets: Rule) {
        let node = node - 1;
        for (from, row) in self.rules.iter().enumerate() {
            for (to, rule) in row.iter().enumerate() {
                if from == node {
                    rule.send_replace(sends);
                } else if to == node {
                    rule.send_replace(gets);
                }
            }
        }
    }

    /// Sets the rule for what `from` sends to `to`; both from 1.
    pub fn set_direction(&self, from: usize, to: usize, rule: Rule) {
        self.rules[from - 1][to - 1].send_replace(rule);
    }

    /// Begins to search the traffic of all links for a text.
    pub(crate) fn begin_search(&self, text: &str) {
        *self.search.0.lock() = Some((text.to_owned(), Traffic::default()));
    }

    pub(crate) fn end_search(&self) -> Traffic {
        self.search.0.lock().take().map(|(_, traffic)| traffic).unwrap_or_default()
    }

    /// Lets all data pass again.
    pub fn heal(&self) {
        for rule in self.rules.iter().flatten() {
            rule.send_replace(Rule::Passes);
        }
    }
}

async fn serve(
    listener: std::net::TcpListener,
    address: SocketAddr,
    (rules, search): (Rules, Search),
    (from, to): (usize, usize),
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    while let Ok((near, _)) = listener.accept().await {
        let there = rules[from][to].subscribe();
        let back = rules[to][from].subscribe();
        let search = search.clone();
        tokio::spawn(async move {
            // If the node is down, the caller sees its link close.
            let Ok(far) = TcpStream::connect(address).await else { return };
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let ((near_in, near_out), (far_in, far_out)) = (near.into_split(), far.into_split());
            tokio::join!(
                relay(near_in, far_out, there, &search),
                relay(far_in, near_out, back, &search)
            );
        });
    }
}

/// Relays bytes in one direction according to the rule, until either side closes.
async fn relay(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut rule: watch::Receiver<Rule>,
    search: &Search,
) {
    let mut chunk = vec![0; CHUNK_BYTES];
    // Each chunk with its arrival time.
    let mut held: VecDeque<(Instant, Vec<u8>)> = VecDeque::new();
    let (mut held_bytes, mut has_ended) = (0, false);
    while !has_ended || !held.is_empty() {
        tokio::select! {
            read = from.read(&mut chunk), if !has_ended && held_bytes < HELD_BYTES_MAX => {
                match read {
                    Ok(count @ 1..) => {
                        search.scan(&chunk[..count]);
                        held_bytes += count;
                        held.push_back((Instant::now(), chunk[..count].to_vec()));
                    }
                    _ => has_ended = true,
                }
            }
            () = released(&mut rule, held.front().map(|it| it.0)) => {
                let Some((_, bytes)) = held.pop_front() else { continue };
                held_bytes -= bytes.len();
                if to.write_all(&bytes).await.is_err() {
                    return;
                }
            }
        }
    }
    // The close is held back or delayed just like data.
    released(&mut rule, Some(Instant::now())).await;
    let _ = to.shutdown().await;
}

/// Waits until data that arrived at this time may be forwarded. Waits forever for `None`.
async fn released(rule: &mut watch::Receiver<Rule>, arrived: Option<Instant>) {
    let Some(arrived) = arrived else { return std::future::pending().await };
    loop {
        let now = *rule.borrow_and_update();
        match now {
            Rule::Passes => return,
            Rule::Held => {}
            Rule::Delayed(by) if arrived.elapsed() >= by => return,
            Rule::Delayed(by) => {
                tokio::select! {
                    () = tokio::time::sleep(by.saturating_sub(arrived.elapsed())) => return,
                    changed = rule.changed() => if changed.is_err() { return },
                }
                continue;
            }
        }
        if rule.changed().await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{ErrorKind, Read, Write};
    use std::net;

    /// Connects node 1 to node 2, and returns both ends.
    fn linked(links: &Links, second: &net::TcpListener) -> (net::TcpStream, net::TcpStream) {
        let near = net::TcpStream::connect(links.proxy_address(1, 2)).unwrap();
        let (far, _) = second.accept().unwrap();
        for stream in [&near, &far] {
            stream.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
        }
        (near, far)
    }

    fn read(stream: &mut net::TcpStream) -> Option<u8> {
        let mut byte = [0];
        match stream.read_exact(&mut byte) {
            Ok(()) => Some(byte[0]),
            Err(error) if error.kind() == ErrorKind::WouldBlock => None,
            Err(error) => panic!("{error}"),
        }
    }

    fn read_at_last(stream: &mut net::TcpStream) -> u8 {
        loop {
            if let Some(byte) = read(stream) {
                return byte;
            }
        }
    }

    #[test]
    fn what_is_held_back_arrives_in_order_when_the_fault_is_over() {
        let nodes: Vec<_> =
            (0..2).map(|_| net::TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let addresses: Vec<_> = nodes.iter().map(|it| it.local_addr().unwrap()).collect();
        let links = Links::open(&addresses).unwrap();
        let (mut near, mut far) = linked(&links, &nodes[1]);
        near.write_all(&[1]).unwrap();
        assert_eq!(read_at_last(&mut far), 1);
        // One direction only.
        links.set(1, Rule::Held, Rule::Passes);
        near.write_all(&[2, 3]).unwrap();
        far.write_all(&[4]).unwrap();
        assert_eq!((read_at_last(&mut near), read(&mut far)), (4, None));
        links.heal();
        assert_eq!((read_at_last(&mut far), read_at_last(&mut far)), (2, 3));
        let delay = Duration::from_millis(30);
        links.set(2, Rule::Passes, Rule::Delayed(delay));
        let sent = Instant::now();
        near.write_all(&[5]).unwrap();
        assert_eq!(read_at_last(&mut far), 5);
        assert!(sent.elapsed() >= delay);
        drop(near);
        let mut rest = Vec::new();
        far.set_read_timeout(None).unwrap();
        assert_eq!(far.read_to_end(&mut rest).unwrap(), 0, "the end of a link is passed on");
    }
}
