//! The reasons for which the server closes a WebSocket or a FIX connection.

/// The reason why the server closes a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Close {
    /// It did not read fast enough: its queue was full.
    TooSlow,
    /// It sent more messages a second than it may.
    TooManyMessages,
    /// It subscribed to more streams than it may.
    TooManyStreams,
    /// No pong came.
    NoPong,
    /// A pong matched no ping.
    WrongPong,
    /// It reached the maximum age of a connection.
    TooOld,
    /// Its API key or listen key was deleted or has expired.
    KeyRevoked,
    /// It sent an invalid WebSocket frame, or a message above the size limit.
    Unreadable,
    /// It did not complete a message in time.
    Unfinished,
    /// All connections together have too much input in incomplete messages.
    NoRoom,
    /// It sent only unparsable or unsigned requests.
    OnlyInvalidRequests,
    /// Its client is banned.
    Banned,
    /// Its node cannot follow the others, so its streams would be incomplete.
    CutOff,
    /// Its node follows the others too slowly, so its streams would be late.
    Behind,
    /// Another site has taken over.
    Fenced,
    /// This standby's lag is above its limit, so its streams would be late.
    StandbyBehind,
    /// The exchange stops.
    ShuttingDown,
    /// The exchange stops, and the client has sent its close frame.
    Moved,
    /// Its FIX session has ended.
    LoggedOut,
    /// A fault rule closes it with this code.
    Injected(u16),
}

impl Close {
    /// The most reads while waiting for the client to close, in case it keeps sending. Closing with unread input
    /// resets the connection, and the last responses may be lost. So at a stop only the time is limited.
    pub const fn reads_max(self) -> usize {
        match self {
            Close::ShuttingDown => usize::MAX,
            Close::Moved => 0,
            _ => 64,
        }
    }

    /// Close code (RFC 6455) and reason.
    pub const fn frame(self) -> (u16, &'static str) {
        match self {
            Close::TooSlow => (1008, "too slow: the queue of messages for you is full"),
            Close::TooManyMessages => (1008, "Too many requests"),
            Close::TooManyStreams => (1008, "Too many subscriptions"),
            Close::NoPong => (1008, "Pong timeout"),
            Close::WrongPong => (1008, "Pong payload is of no ping"),
            Close::TooOld => (1001, "connection is older than 24 hours"),
            Close::KeyRevoked => (1008, "the API key or listen key is no longer valid"),
            Close::Unreadable => (1003, "message cannot be read"),
            Close::Unfinished => (1008, "a message was not completed in time"),
            Close::NoRoom => (1013, "too many incomplete messages: try again later"),
            Close::OnlyInvalidRequests => (1008, "too many invalid requests in a row"),
            Close::Banned => (1008, "banned: see the previous response for the end of the ban"),
            Close::CutOff => (1013, "this node is cut off from its cluster: connect to another"),
            Close::Behind => (1013, "this node is too far behind its cluster: connect to another"),
            Close::Fenced => {
                (1013, "this exchange is fenced: connect to the site that has taken over")
            }
            Close::StandbyBehind => {
                (1013, "this standby is too far behind: connect to the primary")
            }
            Close::ShuttingDown => (1001, "server shutdown"),
            Close::Moved => (1000, ""),
            Close::LoggedOut => (1000, "logged out"),
            Close::Injected(code) => (code, ""),
        }
    }
}
