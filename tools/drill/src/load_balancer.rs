//! A TCP load balancer in front of all nodes, for clients that know only one address.
//!
//! A connection goes to a node that is up, and is closed when that node is down. A drill records all traffic.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use certify::record::Closer;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::RwLock;

use crate::roles::RoleHistory;
use crate::tap::{Direction, Recorder, Tap};
use crate::worker::AsyncWorker;

/// The interval between two checks that a node is still up.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const BUFFER_BYTES: usize = 16 << 10;

/// Decides where a load balancer sends its clients. Nodes are numbered from 1.
pub trait NodeChoice: Send + Sync {
    /// The node for a new connection. With `None`, the connection is closed.
    fn choose(&self) -> Option<usize>;

    /// The connections to a node are closed when this is false.
    fn is_up(&self, number: usize) -> bool;
}

/// All connections go to one node for as long as it responds, and then to the next.
struct RespondingNode {
    count: usize,
    roles: Option<RoleHistory>,
    current: AtomicUsize,
}

impl NodeChoice for RespondingNode {
    fn choose(&self) -> Option<usize> {
        let current = self.current.load(Ordering::Relaxed);
        let number = (current..=self.count).chain(1..current).find(|number| self.is_up(*number))?;
        self.current.store(number, Ordering::Relaxed);
        Some(number)
    }

    fn is_up(&self, number: usize) -> bool {
        self.roles.as_ref().is_none_or(|roles| roles.is_up(number))
    }
}

struct Upstream {
    address: SocketAddr,
    /// Each connection holds it for reading.
    connections: RwLock<()>,
}

pub struct LoadBalancer {
    pub address: SocketAddr,
    upstreams: Vec<Arc<Upstream>>,
    _thread: AsyncWorker,
}

impl LoadBalancer {
    /// `nodes` are the addresses at which the nodes serve clients. Without `roles` it only forwards to the
    /// first, whether that responds or not.
    pub(super) fn open(
        nodes: Vec<SocketAddr>,
        roles: Option<RoleHistory>,
        recorder: Recorder,
    ) -> Result<LoadBalancer> {
        let choice = RespondingNode { count: nodes.len(), roles, current: AtomicUsize::new(1) };
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        LoadBalancer::start(any_port, nodes, Arc::new(choice), Some(recorder))
    }

    /// A load balancer that records nothing, and so serves any protocol.
    pub fn listen(
        address: SocketAddr,
        nodes: Vec<SocketAddr>,
        choice: Arc<dyn NodeChoice>,
    ) -> Result<LoadBalancer> {
        LoadBalancer::start(address, nodes, choice, None)
    }

    fn start(
        address: SocketAddr,
        nodes: Vec<SocketAddr>,
        choice: Arc<dyn NodeChoice>,
        recorder: Option<Recorder>,
    ) -> Result<LoadBalancer> {
        let listener = std::net::TcpListener::bind(address)
            .with_context(|| format!("the load balancer cannot listen on {address}"))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let upstream = |address| Arc::new(Upstream { address, connections: RwLock::new(()) });
        let upstreams = Vec::from_iter(nodes.into_iter().map(upstream));
        let task = serve(listener, upstreams.clone(), choice, recorder);
        Ok(LoadBalancer {
            address,
            upstreams,
            _thread: AsyncWorker::spawn("load balancer", [task])?,
        })
    }

    /// Waits until it has no connection to this node, which must not be up.
    pub fn wait_until_closed(&self, number: usize) {
        drop(self.upstreams[number - 1].connections.blocking_write());
    }
}

async fn serve(
    listener: std::net::TcpListener,
    upstreams: Vec<Arc<Upstream>>,
    choice: Arc<dyn NodeChoice>,
    recorder: Option<Recorder>,
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    while let Ok((near, _)) = listener.accept().await {
        let tap = recorder.as_ref().map(Recorder::tap);
        let Some(number) = choice.choose() else {
            tap.into_iter().for_each(Tap::refuse);
            continue;
        };
        let upstream = Arc::clone(&upstreams[number - 1]);
        let choice = Arc::clone(&choice);
        tokio::spawn(async move {
            let _connection = upstream.connections.read().await;
            relay(near, upstream.address, move || choice.is_up(number), tap).await;
        });
    }
}

async fn relay(
    mut near: TcpStream,
    address: SocketAddr,
    is_up: impl Fn() -> bool,
    tap: Option<Tap>,
) {
    let Ok(mut far) = TcpStream::connect(address).await else {
        return tap.into_iter().for_each(Tap::refuse);
    };
    let _ = (near.set_nodelay(true), far.set_nodelay(true));
    let node_down = async {
        while is_up() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let ((from_bot, to_bot), (from_node, to_node)) = (near.split(), far.split());
    let tap = tap.map(Mutex::new);
    // A bot that has given up must be noticed before a late response counts as delivered.
    let by = tokio::select! {
        biased;
        by = copy(from_bot, to_node, Direction::FromBot, tap.as_ref()) => by,
        by = copy(from_node, to_bot, Direction::ToBot, tap.as_ref()) => by,
        () = node_down => Closer::Exchange,
    };
    if let Some(tap) = tap {
        tap.into_inner().close(by);
    }
}

/// Copies one direction until either side closes, and returns that side.
async fn copy(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    direction: Direction,
    tap: Option<&Mutex<Tap>>,
) -> Closer {
    let (sender, receiver) = match direction {
        Direction::FromBot => (Closer::Client, Closer::Exchange),
        Direction::ToBot => (Closer::Exchange, Closer::Client),
    };
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let Ok(length @ 1..) = from.read(&mut buffer).await else { return sender };
        if let Some(tap) = tap {
            tap.lock().read(direction, &buffer[..length]);
        }
        if to.write_all(&buffer[..length]).await.is_err() {
            return receiver;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::roles::Role;
    use std::io::{Read, Write};
    use std::net;

    #[test]
    fn a_connection_ends_with_its_node_and_the_next_one_goes_elsewhere() {
        let nodes: Vec<_> =
            (0..2).map(|_| net::TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let roles = RoleHistory::of(&[Role::Leader, Role::Follower]);
        let addresses = nodes.iter().map(|it| it.local_addr().unwrap()).collect();
        let load_balancer =
            LoadBalancer::open(addresses, Some(roles.clone()), Recorder::default()).unwrap();
        let mut received = [0; 1];
        let mut near = net::TcpStream::connect(load_balancer.address).unwrap();
        nodes[0].accept().unwrap().0.write_all(&[1]).unwrap();
        near.read_exact(&mut received).unwrap();
        let mut near = net::TcpStream::connect(load_balancer.address).unwrap();
        let (_far, _) = nodes[0].accept().unwrap();
        roles.note(1, 7, Role::Unreachable);
        assert_eq!(near.read(&mut received).unwrap_or(0), 0, "it ends");
        let mut near = net::TcpStream::connect(load_balancer.address).unwrap();
        nodes[1].accept().unwrap().0.write_all(&[2]).unwrap();
        near.read_exact(&mut received).unwrap();
        assert_eq!(received, [2]);
    }
}
