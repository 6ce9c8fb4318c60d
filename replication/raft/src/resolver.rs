//! Looks up the address of another node for each connection attempt, on a thread: a name server may be slow.

use std::net::{SocketAddr, ToSocketAddrs};
use std::thread::{self, JoinHandle};

pub(crate) enum Lookup {
    Found(SocketAddr),
    Pending,
    Unknown,
}

pub(crate) struct Resolver {
    /// `HOST:PORT`.
    name: String,
    lookup: Option<JoinHandle<Vec<SocketAddr>>>,
    attempts: usize,
}

impl Resolver {
    pub(crate) fn new(name: &str) -> Resolver {
        Resolver { name: name.to_owned(), lookup: None, attempts: 0 }
    }

    /// Whether each attempt needs a DNS lookup.
    pub(crate) fn is_name(&self) -> bool {
        self.name.parse::<SocketAddr>().is_err()
    }

    /// The address for the next attempt. Call it again while the lookup is pending. Several addresses are used
    /// round-robin.
    pub(crate) fn poll(&mut self) -> Lookup {
        if let Ok(address) = self.name.parse() {
            return Lookup::Found(address);
        }
        if self.lookup.is_none() {
            let name = self.name.clone();
            let look_up = move || {
                platform::cores::unpin_thread();
                name.to_socket_addrs().into_iter().flatten().collect()
            };
            self.lookup = thread::Builder::new().name("resolver".to_owned()).spawn(look_up).ok();
        }
        let Some(done) = self.lookup.take_if(|lookup| lookup.is_finished()) else {
            return Lookup::Pending;
        };
        let mut addresses = done.join().unwrap_or_default();
        // Sorted, because name servers rotate them too.
        addresses.sort_unstable();
        self.attempts += 1;
        let next = addresses.get((self.attempts - 1) % addresses.len().max(1));
        next.map_or(Lookup::Unknown, |address| Lookup::Found(*address))
    }
}
