//! Local ports that lead to the nodes of a user's cluster. The drill records a bot's traffic as plain text, so a relay
//! adds TLS for a node that needs it. It also resolves the node's host name.

use std::io;
use std::net::SocketAddr;

use anyhow::{Context, Result};
use sdk::Endpoint;
use tls::Stream;
use tokio::net::{TcpListener, TcpStream};

use crate::worker::AsyncWorker;

pub(super) struct NodeRelays {
    /// By node.
    pub(super) addresses: Vec<SocketAddr>,
    _thread: AsyncWorker,
}

impl NodeRelays {
    /// `nodes` are `ws://` or `wss://` addresses.
    pub(super) fn open(nodes: &[String]) -> Result<NodeRelays> {
        let mut addresses = Vec::new();
        let mut tasks = Vec::new();
        for node in nodes {
            let listener = std::net::TcpListener::bind("127.0.0.1:0").context("no port is free")?;
            listener.set_nonblocking(true)?;
            addresses.push(listener.local_addr()?);
            tasks.push(serve(listener, Endpoint::parse(node)?));
        }
        Ok(NodeRelays { addresses, _thread: AsyncWorker::spawn("relays", tasks)? })
    }
}

async fn serve(listener: std::net::TcpListener, node: Endpoint) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    while let Ok((client, _)) = listener.accept().await {
        // An error closes the client's connection, as the failure of the node would.
        tokio::spawn(relay(client, node.clone()));
    }
}

async fn relay(mut client: TcpStream, node: Endpoint) -> io::Result<()> {
    let socket = TcpStream::connect(node.address()).await?;
    client.set_nodelay(true)?;
    socket.set_nodelay(true)?;
    let mut stream = if node.is_tls {
        tls::client::connect(&node.host, socket).await?
    } else {
        Stream::Plain(socket)
    };
    tokio::io::copy_bidirectional(&mut client, &mut stream).await.map(drop)
}
