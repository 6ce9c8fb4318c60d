//! The message boundaries of a protocol that is not HTTP, as far as TLS needs them.

/// Functions that recognize a protocol's messages.
#[derive(Debug, Clone, Copy)]
pub struct Framing {
    /// Whether a connection's first bytes are plain text although they may look like TLS; `None` if more bytes
    /// are needed.
    pub is_plain: fn(&[u8]) -> Option<bool>,
    /// Returns the length of the outgoing message that begins here; `None` if its header is incomplete.
    pub message_length: fn(&[u8]) -> Option<usize>,
    /// A TLS record holds whole messages of at most this many bytes together, or one longer message.
    pub record_bytes_max: usize,
}

impl Framing {
    /// Returns the length of the next record; 0 if the first message is incomplete.
    pub(super) fn record_length(&self, bytes: &[u8]) -> usize {
        let mut length = 0;
        while let Some(end) = (self.message_length)(&bytes[length..]).map(|it| length + it)
            && end <= bytes.len()
            && (length == 0 || end <= self.record_bytes_max)
        {
            length = end;
        }
        length
    }
}
