//! The errors of reading a report, each with its next step.

use std::io;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Nobody has written a report yet.
    #[error(
        "{database} is not there: `outcry run report --data DIR` makes it from the exchange's log, \
         and so does `outcry serve` with `report.enabled=true`"
    )]
    Missing { database: String },
    /// The database cannot be read.
    #[error("{database}: {cause}")]
    Unreadable { database: String, cause: String },
    /// The query would change something.
    #[error(
        "a query may only read: one SELECT, WITH, VALUES or EXPLAIN, or a PRAGMA that shows \
         something. Nothing was changed"
    )]
    Writes,
    /// The database does not understand the query.
    #[error("{0}")]
    Query(String),
    /// The caller requested a stop.
    #[error("stopped before the end")]
    Stopped,
    /// The output cannot be written.
    #[error(
        "cannot write{}: {error}",
        .path.as_ref().map(|it| format!(" {it}")).unwrap_or_default()
    )]
    Output {
        path: Option<String>,
        #[source]
        error: io::Error,
    },
    /// There is nothing of that name.
    #[error("{0}")]
    Unknown(String),
    /// Profit and loss cannot be computed.
    #[error(transparent)]
    Performance(pnl::TooLarge),
    /// An error of the reporter's database layer.
    #[error(transparent)]
    Report(#[from] crate::Error),
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::Output { path: None, error }
    }
}
