//! The connections that have cancel on disconnect.
//!
//! A client may close one, connect again and order at once. The old connection's thread may not have noticed the close
//! by then, and its cancel would hit the new order. So a new connection waits for the closed ones.

use std::collections::BTreeMap;
use std::os::fd::RawFd;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::timeout;

/// A closed connection first runs the requests that it has received, which takes long if the node is stalled.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub struct ProtectedConnections {
    /// By socket. The channel closes when the connection has sent its cancel.
    open: Mutex<BTreeMap<RawFd, watch::Receiver<()>>>,
}

/// Must be dropped after the connection has sent its cancel, and before its socket is closed.
#[derive(Debug)]
pub struct ProtectedConnection {
    all: Arc<ProtectedConnections>,
    socket: RawFd,
    _until_dropped: watch::Sender<()>,
}

impl ProtectedConnections {
    pub(super) fn add(self: &Arc<Self>, socket: RawFd) -> ProtectedConnection {
        let (sender, receiver) = watch::channel(());
        self.open.lock().insert(socket, receiver);
        ProtectedConnection { all: Arc::clone(self), socket, _until_dropped: sender }
    }

    /// Waits until every connection that its client has closed by now has sent its cancel.
    pub(super) async fn wait_for_closed(&self) {
        for mut connection in self.closed() {
            let _ = timeout(CANCEL_TIMEOUT, connection.changed()).await;
        }
    }

    fn closed(&self) -> Vec<watch::Receiver<()>> {
        let open = self.open.lock();
        if open.is_empty() {
            return Vec::new();
        }
        let sockets = platform::closed_by_peer(open.keys().copied());
        sockets.iter().map(|socket| open[socket].clone()).collect()
    }
}

impl Drop for ProtectedConnection {
    fn drop(&mut self) {
        self.all.open.lock().remove(&self.socket);
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::os::fd::AsRawFd;

    use super::*;

    #[test]
    fn a_connection_is_awaited_from_its_close_until_its_cancel() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut socket, _) = listener.accept().unwrap();
        let all = Arc::new(ProtectedConnections::default());
        let connection = all.add(socket.as_raw_fd());
        client.write_all(b"an order").unwrap();
        assert!(all.closed().is_empty());

        drop(client);
        socket.read_to_end(&mut Vec::new()).unwrap();
        let awaited = all.closed();
        assert_eq!(awaited.len(), 1);
        drop(connection);
        assert!(awaited[0].has_changed().is_err() && all.closed().is_empty());
    }
}
