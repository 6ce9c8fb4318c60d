//! The reporter's errors, each with its next step.

use bus::LogMatch;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The database does not respond, is full or is busy. Retrying may help.
    #[error("{database}: {cause}")]
    Unavailable { database: String, cause: String },
    /// The database rejects the operation for a permanent reason.
    #[error("{database}: {cause}")]
    Rejected { database: String, cause: String },
    /// A query of a user would write.
    #[error("{database}: {cause}")]
    ReadOnly { database: String, cause: String },
    /// The login or a permission is denied. At first that is a mistake, but after a success it is often
    /// transient.
    #[error("{database}: {cause}")]
    Denied { database: String, cause: String },
    /// A newer build has written the tables.
    #[error(
        "{database} has tables of version {found}, and this build knows versions up to {known}: \
         run the build that wrote them, or report into another database"
    )]
    NewerSchema { database: String, found: u64, known: u32 },
    /// The tables do not belong to the log.
    #[error("{database} {}. Move it away, or set report.url to an empty database; the log \
         fills it again", .found.mismatch().unwrap_or_default())]
    Mismatch { database: String, found: LogMatch },
    /// The next commands are no longer in the log.
    #[error(
        "{database} ends with command {sequence}, and the log begins with command {first}: what \
         lies between was removed. Report into an empty database; it begins with what the log \
         still has"
    )]
    Gap { database: String, sequence: u64, first: u64 },
    /// `run report --forget` was used while this process wrote the tables.
    #[error(
        "{database} was given up with --forget, so the log is no longer kept for it. The next start waits for it again, \
         unless you set report.enabled = false or another report.url"
    )]
    Forgotten { database: String },
    /// Another process writes the tables, too.
    #[error("{database}: another process writes the same tables; end one of them")]
    Overtaken { database: String },
    /// A row that no build writes.
    #[error(
        "{database}: a row of the table {table} is not as it was written: restore the database \
         from a backup, or report into an empty one"
    )]
    Row { database: String, table: &'static str },
    /// The exchange's log cannot be read.
    #[error("the exchange's log: {}", with_causes(.0.as_ref()))]
    Log(Box<dyn std::error::Error + Send + Sync>),
    /// A URL that names no database.
    #[error("invalid database URL: {0}")]
    Url(String),
}

impl Error {
    /// Fails if the comparison of a database with the log has found a mismatch.
    pub fn check(found: LogMatch, database: &str) -> Result<(), Error> {
        match found.mismatch() {
            Some(_) => Err(Error::Mismatch { database: database.to_owned(), found }),
            None => Ok(()),
        }
    }

    /// Whether the error may clear up without any action here.
    pub fn is_transient(&self) -> bool {
        matches!(self, Error::Unavailable { .. } | Error::Overtaken { .. })
    }
}

fn with_causes(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| cause.source());
    causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

impl From<store::Error> for Error {
    fn from(error: store::Error) -> Error {
        Error::Log(error.into())
    }
}
