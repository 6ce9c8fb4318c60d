//! A TCP socket, with TLS if the client has chosen it.

use std::io;
use std::os::fd::AsFd;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use super::encryption::{Decryptor, Encryptor};
use super::threads::Placement;

pub(super) struct TcpTransport {
    /// `None` if it could not be moved to another thread.
    stream: Option<TcpStream>,
    /// `None` for plain text.
    tls: Option<(Decryptor, Encryptor)>,
    placement: Arc<Placement>,
    /// The moves of the connection that the socket has followed.
    moves: u32,
}

type Parts<'a> = (&'a mut TcpStream, &'a mut Option<(Decryptor, Encryptor)>);

impl TcpTransport {
    pub(super) fn new(
        stream: TcpStream,
        tls: Option<(Decryptor, Encryptor)>,
        placement: Arc<Placement>,
    ) -> TcpTransport {
        TcpTransport { stream: Some(stream), tls, placement, moves: 0 }
    }

    /// After a move it registers the socket with this thread, which otherwise would be woken by the one before.
    fn parts(&mut self) -> io::Result<Parts<'_>> {
        if self.moves != self.placement.moves()
            && let Some(stream) = self.stream.take()
        {
            self.moves = self.placement.moves();
            self.stream = Some(TcpStream::from_std(stream.into_std()?)?);
        }
        Ok((self.stream.as_mut().ok_or(io::ErrorKind::NotConnected)?, &mut self.tls))
    }

    pub(super) fn poll_read(
        &mut self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.parts()? {
            (stream, Some((decryptor, _))) => decryptor.poll_read(stream, context, buffer),
            (stream, None) => Pin::new(stream).poll_read(context, buffer),
        }
    }

    pub(super) fn poll_write(
        &mut self,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.parts()? {
            (stream, Some((_, encryptor))) => {
                encryptor.write(slices, |bytes| Pin::new(&mut *stream).poll_write(context, bytes))
            }
            // `send` takes a shorter way through the kernel than `writev`.
            (stream, None) if slices.len() == 1 => Pin::new(stream).poll_write(context, &slices[0]),
            (stream, None) => Pin::new(stream).poll_write_vectored(context, slices),
        }
    }

    pub(super) fn poll_shutdown(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let (stream, tls) = self.parts()?;
        if let Some((_, encryptor)) = tls {
            ready!(encryptor.close(|bytes| Pin::new(&mut *stream).poll_write(context, bytes)))?;
        }
        Pin::new(stream).poll_shutdown(context)
    }

    /// Returns the number of written bytes that the client has yet to read.
    pub(super) fn unread_output(&self) -> usize {
        let Some(stream) = &self.stream else { return 0 };
        let Ok(local) = stream.local_addr() else { return 0 };
        let Ok(peer) = stream.peer_addr() else { return 0 };
        platform::process::tcp::unread_output(stream.as_fd(), local, peer)
    }

    /// Makes the socket send a TCP reset when it closes.
    pub(super) fn reset_on_close(&mut self) {
        self.tls.iter_mut().for_each(|(_, encryptor)| encryptor.omit_close_notify());
        // If this fails, the connection closes normally.
        let _ = self.stream.as_ref().map(TcpStream::set_zero_linger);
    }
}

impl Drop for TcpTransport {
    fn drop(&mut self) {
        if let (Some(stream), Some((_, encryptor))) = (&self.stream, &mut self.tls) {
            // A client that does not read gets no `close_notify`.
            let _ = encryptor.close(|bytes| Poll::Ready(stream.try_write(bytes)));
        }
    }
}
