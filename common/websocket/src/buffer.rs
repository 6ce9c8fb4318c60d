//! The bytes that were received from a socket and are not yet parsed.

/// A receive buffer. It grows for a long message, and shrinks again afterwards.
///
/// **Invariants:** `start <= end <= bytes.len()`; bytes `start..end` are unread.
#[derive(Debug)]
pub struct ReadBuffer {
    /// The size of one read, and of the buffer unless a longer message arrives.
    read_size: usize,
    bytes: Vec<u8>,
    start: usize,
    end: usize,
}

impl ReadBuffer {
    pub fn new(read_size: usize) -> ReadBuffer {
        assert!(read_size >= 4, "a quarter of the buffer is the smallest read");
        ReadBuffer { read_size, bytes: vec![0; read_size], start: 0, end: 0 }
    }

    /// Returns the free space for the next read, which is never empty. Report the number of bytes read with
    /// [`ReadBuffer::advance`].
    pub fn free_space(&mut self) -> &mut [u8] {
        if self.start == self.end {
            self.start = 0;
            self.end = 0;
            if self.bytes.len() > self.read_size {
                // Release the memory that a long message needed.
                self.bytes = vec![0; self.read_size];
            }
        }
        let space_min = self.read_size / 4;
        if self.bytes.len() - self.end < space_min {
            self.bytes.copy_within(self.start..self.end, 0);
            self.end -= self.start;
            self.start = 0;
        }
        if self.bytes.len() - self.end < space_min {
            self.bytes.resize(self.bytes.len() * 2, 0);
        }
        &mut self.bytes[self.end..]
    }

    /// Records that this many bytes were read into the free space.
    #[inline]
    pub fn advance(&mut self, count: usize) {
        self.end = self.bytes.len().min(self.end + count);
    }

    #[inline]
    pub fn unread(&self) -> &[u8] {
        &self.bytes[self.start..self.end]
    }

    /// Marks the first `count` unread bytes as read, and returns them.
    ///
    /// # Panics
    /// If fewer bytes are unread.
    #[inline]
    pub fn take(&mut self, count: usize) -> &mut [u8] {
        let taken = &mut self.bytes[self.start..self.end][..count];
        self.start += count;
        taken
    }

    /// Returns the last `count` bytes that were taken. They stay until the next read.
    #[inline]
    pub(crate) fn last_taken(&self, count: usize) -> &[u8] {
        &self.bytes[self.start - count..self.start]
    }
}
