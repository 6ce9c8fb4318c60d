//! The states of a query.

/// What a query holds, and what waits for it.
///
/// | state | its place | its permit | its connection's later requests |
/// |---|---|---|---|
/// | `Running` | reserved | kept | wait, unless an earlier state has let them run |
/// | `OnOtherThread` | reserved | kept | run |
/// | `AwaitsPermit`, `AwaitsPrices`, `Indexing` | released | none yet | as in `Running` |
/// | `AwaitsDatabase` | released | kept | run |
/// | `AwaitsOthers` | released | released | run |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// It is queued for the view thread, or runs there.
    Running,
    /// A thread that may block builds its response.
    OnOtherThread,
    /// Other long queries run first.
    AwaitsPermit,
    /// It waits until generated prices are played.
    AwaitsPrices,
    /// It has added a slice of rows to an index, and must add more.
    Indexing,
    /// It waits for the history database, or for a permit to read it.
    AwaitsDatabase,
    /// It waits for a mirror's candles or for the order-by-order books.
    AwaitsOthers,
}
