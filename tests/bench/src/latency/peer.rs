//! A connection whose frames are read without waiting, each with the time at which the kernel received it.

use std::io::{IoSliceMut, Write};
use std::net::TcpStream;
use std::os::fd::AsRawFd;
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg, setsockopt, sockopt};
use nix::sys::time::{TimeSpec, TimeValLike};
use websocket::frame::{push_masked, split_frame};

use crate::Result;

pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
const BUFFER_BYTES: usize = 1 << 20;
/// The first byte of a complete frame.
const TEXT: u8 = 0x81;
const PING: u8 = 0x89;
const PONG: u8 = 0x8A;
/// It leaves the payload as it is, so the echo server need not unmask it.
const MASK: [u8; 4] = [0; 4];

/// Appends a client's text frame.
pub(super) fn push_request(out: &mut Vec<u8>, text: &[u8]) {
    push_masked(out, TEXT, text, MASK);
}

pub(super) struct Peer {
    pub(super) stream: TcpStream,
    buffer: Vec<u8>,
    /// The bytes of an incomplete frame at the start of `buffer`.
    held: usize,
    control: Vec<u8>,
}

impl Peer {
    pub(super) fn new(stream: TcpStream) -> Result<Peer> {
        stream.set_nodelay(true)?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        setsockopt(&stream, sockopt::ReceiveTimestampns, &true)?;
        Ok(Peer {
            stream,
            buffer: vec![0; BUFFER_BYTES],
            held: 0,
            control: nix::cmsg_space!(TimeSpec),
        })
    }

    /// Reads once, and passes on each complete text with its arrival. The texts of one read all get the time of the last.
    pub(super) fn receive(
        &mut self,
        mut on_text: impl FnMut(&str, u64) -> Result<()>,
    ) -> Result<()> {
        let mut room = [IoSliceMut::new(&mut self.buffer[self.held..])];
        let socket = self.stream.as_raw_fd();
        let received =
            match recvmsg::<()>(socket, &mut room, Some(&mut self.control), MsgFlags::MSG_DONTWAIT)
            {
                Err(Errno::EAGAIN | Errno::EINTR) => return Ok(()),
                received => received?,
            };
        if received.bytes == 0 {
            return Err("the server closed a connection".into());
        }
        let stamp = received.cmsgs()?.find_map(|message| match message {
            ControlMessageOwned::ScmTimestampns(time) => Some(time.num_nanoseconds() as u64),
            _ => None,
        });
        // The kernel switches its timestamps on during the warm-up. The present is never too early.
        let arrived_ns = stamp.unwrap_or_else(platform::now_ns);
        let end = self.held + received.bytes;
        let mut unread = &self.buffer[..end];
        while let Some((first, payload, rest)) = split_frame(unread) {
            match first {
                TEXT => on_text(str::from_utf8(payload)?, arrived_ns)?,
                PING => {
                    let mut pong = Vec::new();
                    push_masked(&mut pong, PONG, payload, MASK);
                    self.stream.write_all(&pong)?;
                }
                _ => return Err(format!("the server sent {}", payload.escape_ascii()).into()),
            }
            unread = rest;
        }
        self.held = unread.len();
        self.buffer.copy_within(end - self.held..end, 0);
        Ok(())
    }
}
