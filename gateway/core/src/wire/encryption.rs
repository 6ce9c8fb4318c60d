//! The TLS records of one connection after its handshake.
//!
//! The two directions share the session under a lock, which is not held while the socket is written.

use std::io::{self, BufRead, IoSlice, Read, Write};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use parking_lot::Mutex;
use tls::rustls::ServerConnection;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;

use crate::wire::framing::Framing;

/// This much is encrypted at a time, so it is also the most that waits here for a slow client.
const PIECE_BYTES: usize = 32 * 1024;
/// The capacity that a connection keeps between writes.
const KEPT_BYTES: usize = 4 * 1024;

type Session = Arc<Mutex<ServerConnection>>;

pub(super) fn split(
    mut connection: ServerConnection,
    framing: Option<Framing>,
) -> (Decryptor, Encryptor) {
    connection.set_buffer_limit(Some(PIECE_BYTES));
    let session = Arc::new(Mutex::new(connection));
    // The first request may have arrived with the end of the handshake.
    let decryptor = Decryptor { session: Arc::clone(&session), may_have_text: true };
    let (records, sent, is_byte_owed, sends_close_notify) = (Vec::new(), 0, false, true);
    let record_rest = 0;
    (
        decryptor,
        Encryptor {
            session,
            records,
            sent,
            is_byte_owed,
            sends_close_notify,
            framing,
            record_rest,
        },
    )
}

/// The reading side.
pub(super) struct Decryptor {
    session: Session,
    /// If it is false, the session has nothing to read, so its lock is needed only for new input.
    may_have_text: bool,
}

impl Decryptor {
    /// Reads as from a plain socket. An end without `close_notify` is an ordinary end, because HTTP and
    /// WebSocket mark the ends of their own messages.
    pub(super) fn poll_read(
        &mut self,
        socket: &mut TcpStream,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if !self.may_have_text {
            ready!(socket.as_ref().poll_read_ready(context))?;
        }
        let (mut session, before) = (self.session.lock(), buffer.filled().len());
        self.may_have_text = true;
        while copy_text(&mut session, buffer) {
            let has_text = buffer.filled().len() > before;
            match session.read_tls(&mut SocketReader { socket, context }) {
                Ok(_) => _ = session.process_new_packets().map_err(io::Error::other)?,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    self.may_have_text = false;
                    return if has_text { Poll::Ready(Ok(())) } else { Poll::Pending };
                }
                // The requests that arrived before a reset are handled, as without TLS.
                Err(_) if has_text => break,
                Err(error) => return Poll::Ready(Err(error)),
            }
        }
        Poll::Ready(Ok(()))
    }
}

/// Moves decrypted bytes into the buffer. Returns `false` if that is full, or if the input has ended.
fn copy_text(session: &mut ServerConnection, buffer: &mut ReadBuf<'_>) -> bool {
    let mut reader = session.reader();
    while buffer.remaining() > 0 {
        let text = match reader.fill_buf() {
            Ok([]) => return false,
            Ok(text) => text.get(..buffer.remaining()).unwrap_or(text),
            Err(error) => return error.kind() == io::ErrorKind::WouldBlock,
        };
        buffer.put_slice(text);
        let count = text.len();
        reader.consume(count);
    }
    false
}

/// A socket as rustls reads it.
struct SocketReader<'a, 'c> {
    socket: &'a mut TcpStream,
    context: &'a mut Context<'c>,
}

impl Read for SocketReader<'_, '_> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let mut buffer = ReadBuf::new(bytes);
        match Pin::new(&mut *self.socket).poll_read(self.context, &mut buffer) {
            Poll::Ready(read) => read.map(|()| buffer.filled().len()),
            Poll::Pending => Err(io::ErrorKind::WouldBlock.into()),
        }
    }
}

/// The writing side. It needs no flush: while records wait for the socket, the last byte in them is reported as
/// not written. The caller sees a partial write, as on a full plain socket, and comes back with that byte.
///
/// **Invariants:** `sent <= records.len()`. Between writes, records wait only if `is_byte_owed`.
#[derive(Debug)]
pub(super) struct Encryptor {
    session: Session,
    records: Vec<u8>,
    /// The number of bytes of `records` that the socket has taken.
    sent: usize,
    /// The first byte of the next write is already in `records`.
    is_byte_owed: bool,
    sends_close_notify: bool,
    /// With it, each record ends where a message ends.
    framing: Option<Framing>,
    /// The number of bytes that are left of a long message.
    record_rest: usize,
}

impl Encryptor {
    /// Encrypts and writes as much as the socket takes, with `send`. Returns the number of plain bytes.
    pub(super) fn write(
        &mut self,
        slices: &[IoSlice<'_>],
        mut send: impl FnMut(&[u8]) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let length: usize = slices.iter().map(|it| it.len()).sum();
        if length == 0 {
            return Poll::Ready(Ok(0));
        }
        let mut encrypted = usize::from(self.is_byte_owed);
        while self.send_records(&mut send)?.is_ready() {
            self.is_byte_owed = false;
            if encrypted == length {
                return Poll::Ready(Ok(length));
            }
            let count = match (self.framing, slices) {
                (Some(framing), [bytes]) => self.encrypt_messages(framing, bytes, encrypted)?,
                _ => self.encrypt(slices, encrypted)?,
            };
            if count == 0 {
                return Poll::Ready(Ok(encrypted));
            }
            encrypted += count;
            self.is_byte_owed = true;
        }
        if encrypted > 1 { Poll::Ready(Ok(encrypted - 1)) } else { Poll::Pending }
    }

    /// Like `encrypt`, in records of whole messages. It leaves an incomplete last message for the next write,
    /// unless `bytes` begins with it.
    fn encrypt_messages(
        &mut self,
        framing: Framing,
        bytes: &[u8],
        offset: usize,
    ) -> io::Result<usize> {
        let mut end = offset;
        while end < bytes.len() && end - offset < PIECE_BYTES {
            let rest = &bytes[end..];
            if self.record_rest == 0 {
                self.record_rest = match framing.record_length(rest) {
                    0 if end > 0 => break,
                    0 => (framing.message_length)(rest).unwrap_or(rest.len()),
                    length => length,
                };
            }
            let record = IoSlice::new(rest.get(..self.record_rest).unwrap_or(rest));
            let count = self.encrypt(&[record], 0)?;
            self.record_rest -= count;
            end += count;
        }
        Ok(end - offset)
    }

    /// Encrypts one piece, which begins `offset` bytes into the slices. Returns its length.
    fn encrypt(&mut self, slices: &[IoSlice<'_>], offset: usize) -> io::Result<usize> {
        let mut session = self.session.lock();
        // Its own messages, such as alerts, go first and must not count against the size of the piece.
        take_records(&mut session, &mut self.records)?;
        let count = match offset {
            0 => session.writer().write_vectored(slices)?,
            _ => {
                let mut copy = slices.to_vec();
                let mut rest = copy.as_mut_slice();
                IoSlice::advance_slices(&mut rest, offset);
                session.writer().write_vectored(rest)?
            }
        };
        take_records(&mut session, &mut self.records)?;
        if count == 0 { Err(io::ErrorKind::WriteZero.into()) } else { Ok(count) }
    }

    fn send_records(
        &mut self,
        send: &mut impl FnMut(&[u8]) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<()>> {
        while let Some(rest) = self.records.get(self.sent..).filter(|it| !it.is_empty()) {
            match ready!(send(rest))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.sent += count,
            }
        }
        self.records.clear();
        self.records.shrink_to(KEPT_BYTES);
        self.sent = 0;
        Poll::Ready(Ok(()))
    }

    /// Sends `close_notify`, once. Nothing may be written afterwards.
    pub(super) fn close(
        &mut self,
        mut send: impl FnMut(&[u8]) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<()>> {
        if std::mem::take(&mut self.sends_close_notify) {
            let mut session = self.session.lock();
            session.send_close_notify();
            take_records(&mut session, &mut self.records)?;
        }
        self.send_records(&mut send)
    }

    /// For a connection that is to end with a TCP reset, which the client must see as an error.
    pub(super) fn omit_close_notify(&mut self) {
        self.sends_close_notify = false;
    }
}

fn take_records(session: &mut ServerConnection, records: &mut Vec<u8>) -> io::Result<()> {
    while session.wants_write() {
        session.write_tls(records)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use protocol::random::Random;
    use tls::rustls::ClientConnection;
    use tls::{Acceptor, Certificates, HANDSHAKE_TIMEOUT, Mode, Source};
    use tokio::net::TcpListener;

    use super::*;

    /// Both ends of a session after its handshake.
    async fn sessions() -> (ClientConnection, ServerConnection) {
        let folder = tempfile::tempdir().unwrap();
        let source = Source::LocalCa { data: folder.path().to_owned(), names: Vec::new() };
        let identity = Certificates::open(source).unwrap().load(SystemTime::now()).unwrap();
        let config = tls::client::config_trusting(&[tls::ca_file(folder.path())]).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut socket = std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let client = tokio::task::spawn_blocking(move || {
            let mut client =
                ClientConnection::new(config, "localhost".try_into().unwrap()).unwrap();
            while client.is_handshaking() || client.wants_write() {
                client.complete_io(&mut socket).unwrap();
            }
            client
        });
        let (acceptor, (stream, _)) =
            (Acceptor::new(Mode::Both, identity), listener.accept().await.unwrap());
        let (server, _) =
            acceptor.handshake(stream, 100 * HANDSHAKE_TIMEOUT, async {}).await.unwrap();
        (client.await.unwrap(), server.into_inner().1)
    }

    #[tokio::test]
    async fn what_is_reported_as_written_has_reached_the_socket_once_and_in_order() {
        let ((mut client, server), mut random) =
            (sessions().await, Random::new(test_support::seed()));
        let (_, mut encryptor) = split(server, None);
        for _ in 0..200 {
            let length_max = [2, 300, 3 * PIECE_BYTES as u64][random.below(3) as usize];
            let message: Vec<u8> =
                (0..=random.below(length_max)).map(|it| (it % 251) as u8).collect();
            let (mut rest, mut socket) = (&message[..], Vec::new());
            while !rest.is_empty() {
                let (head, tail) = rest.split_at(random.below(rest.len() as u64) as usize);
                let mut room = random.below(2 * length_max + 30) as usize;
                let send = |bytes: &[u8]| {
                    let count = bytes.len().min(room);
                    room -= count;
                    socket.extend_from_slice(&bytes[..count]);
                    if count > 0 { Poll::Ready(Ok(count)) } else { Poll::Pending }
                };
                if let Poll::Ready(count) = encryptor.write(&[head, tail].map(IoSlice::new), send) {
                    rest = &rest[count.unwrap()..];
                }
            }
            let (mut records, mut received) = (&socket[..], Vec::new());
            while !records.is_empty() {
                client.read_tls(&mut records).unwrap();
                client.process_new_packets().unwrap();
                let end = client.reader().read_to_end(&mut received).unwrap_err();
                assert_eq!(end.kind(), io::ErrorKind::WouldBlock);
            }
            assert!(received == message, "{} of {} bytes", received.len(), message.len());
        }
    }
}
