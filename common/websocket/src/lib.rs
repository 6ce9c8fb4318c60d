//! The WebSocket protocol (RFC 6455) for servers and clients, without I/O: bytes in, messages and bytes out.
//! Messages are parsed in place, and many frames are written into one buffer. It supports no extensions, and
//! leaves the handshake to the caller.

mod buffer;
mod codec;
pub mod frame;
#[cfg(test)]
mod tests;

pub use buffer::ReadBuffer;
pub use codec::{Codec, Decoder, InvalidFrame, Message, Role};
