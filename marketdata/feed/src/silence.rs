//! The idle timer of one book: the pauses between its updates, and when it is next compared with
//! the venue's.

/// So often the wait between two looks is doubled.
const DOUBLED_MAX: u32 = 5;
/// The second look comes after this part of the silence.
const SECOND_LOOK: u64 = 5;

/// A book is silent when it says nothing for so many times its longest pause of late.
const PAUSES: u64 = 4;
/// With each update so much of the longest pause is forgotten: one part of this many.
const FORGOTTEN: u64 = 256;

/// How long the pauses between the updates of a book are.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Pace {
    heard_ns: u64,
    longest_ns: u64,
}

impl Pace {
    /// An update is in the book. Gives after what silence it is looked at: `quiet_ns`, or sooner.
    #[inline]
    pub(crate) fn heard(&mut self, now: u64, quiet_ns: u64) -> u64 {
        // Before the first there was as good as an endless one.
        let pause = now.saturating_sub(self.heard_ns).min(quiet_ns);
        self.heard_ns = now;
        self.longest_ns = pause.max(self.longest_ns - self.longest_ns / FORGOTTEN);
        (PAUSES * self.longest_ns).clamp(quiet_ns / SECOND_LOOK, quiet_ns)
    }
}

/// What is known of a source's silence.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Quiet {
    /// When the book is looked at, unless something comes before; 0: never.
    pub(crate) due_ns: u64,
    /// A snapshot that is on its way to be compared.
    pub(crate) request: Option<u64>,
    /// Looks in a row that found the book right.
    pub(crate) agreed: u32,
    /// The last look found it wrong, or brought nothing.
    pub(crate) is_suspected: bool,
    /// The stream says nothing of what happens.
    pub(crate) is_dead: bool,
    /// It said nothing on the connection before, and not yet anything on this one.
    pub(crate) is_doubted: bool,
}

impl Quiet {
    /// An update or a snapshot has come, and so many looks in a row have found nothing wrong.
    #[inline]
    pub(crate) fn heard(&mut self, now: u64, quiet_ns: u64, agreed: u32) {
        let wait_ns = quiet_ns << agreed.min(DOUBLED_MAX);
        let due_ns = if quiet_ns == 0 { 0 } else { now.saturating_add(wait_ns) };
        *self = Quiet { due_ns, agreed, ..Quiet::default() };
    }

    /// The connection is another.
    pub(crate) fn go_over(&mut self, now: u64, quiet_ns: u64) {
        self.is_doubted |= std::mem::take(&mut self.is_dead);
        self.hurry(now, quiet_ns);
    }

    /// The next look comes soon.
    pub(crate) fn hurry(&mut self, now: u64, quiet_ns: u64) {
        if quiet_ns > 0 {
            self.due_ns = now.saturating_add(quiet_ns / SECOND_LOOK);
        }
    }

    pub(crate) fn is_asked(&self, id: u64) -> bool {
        self.request == Some(id)
    }
}
