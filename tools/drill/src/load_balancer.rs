//! A TCP load balancer in front of all nodes, for clients that know only one address.
//!
//! A connection goes to a node that responds, and is closed when that node stops responding. All
//! traffic is recorded.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result};
use certify::record::Closer;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};

use crate::roles::RoleHistory;
use crate::tap::{Direction, Recorder, Tap};
use crate::worker::AsyncWorker;

/// The interval between two checks that a node is still up.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const BUFFER_BYTES: usize = 16 << 10;

pub(super) struct LoadBalancer {
    pub(super) address: SocketAddr,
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
        let listener = std::net::TcpListener::bind("127.0.0.1:0").context("no port is free")?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let task = serve(listener, nodes, roles, recorder);
        Ok(LoadBalancer { address, _thread: AsyncWorker::spawn("load balancer", [task])? })
    }
}

/// All connections go to one node for as long as it is up, and then to the next.
async fn serve(
    listener: std::net::TcpListener,
    nodes: Vec<SocketAddr>,
    roles: Option<RoleHistory>,
    recorder: Recorder,
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    let is_up = move |node: usize| roles.as_ref().is_none_or(|it| it.is_up(node + 1));
    let mut at = 0;
    while let Ok((near, _)) = listener.accept().await {
        let order = (0..nodes.len()).map(|step| (at + step) % nodes.len());
        let Some(node) = order.into_iter().find(|node| is_up(*node)) else {
            recorder.tap().refuse();
            continue;
        };
        at = node;
        let is_up = is_up.clone();
        tokio::spawn(relay(near, nodes[node], move || is_up(node), recorder.tap()));
    }
}

async fn relay(mut near: TcpStream, address: SocketAddr, is_up: impl Fn() -> bool, tap: Tap) {
    let Ok(mut far) = TcpStream::connect(address).await else { return tap.refuse() };
    let _ = (near.set_nodelay(true), far.set_nodelay(true));
    let node_down = async {
        while is_up() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let ((from_bot, to_bot), (from_node, to_node)) = (near.split(), far.split());
    let tap = Mutex::new(tap);
    // A bot that has given up must be noticed before a late response counts as delivered.
    let by = tokio::select! {
        biased;
        by = copy(from_bot, to_node, Direction::FromBot, &tap) => by,
        by = copy(from_node, to_bot, Direction::ToBot, &tap) => by,
        () = node_down => Closer::Exchange,
    };
    tap.into_inner().close(by);
}

/// Copies one direction until either side closes, and returns that side.
async fn copy(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    direction: Direction,
    tap: &Mutex<Tap>,
) -> Closer {
    let (sender, receiver) = match direction {
        Direction::FromBot => (Closer::Client, Closer::Exchange),
        Direction::ToBot => (Closer::Exchange, Closer::Client),
    };
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let Ok(length @ 1..) = from.read(&mut buffer).await else { return sender };
        tap.lock().read(direction, &buffer[..length]);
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
