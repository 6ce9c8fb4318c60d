//! The buffered reader through which every opened file is read.

use std::io::BufRead;

pub(super) const BUFFER_LENGTH: usize = 1 << 16;

/// A file on its way in, unpacked.
pub type Stream = Box<dyn BufRead + Send>;
