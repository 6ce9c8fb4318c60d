//! Errors of PostgreSQL and of its poolers: the next step for each, and whether waiting can help.

use tokio::time::error::Elapsed;
use tokio_postgres::error::SqlState;

use crate::error::Error;

pub(super) type Cause = tokio_postgres::Error;

enum Class {
    Unavailable,
    Denied,
    Rejected,
}

const LOGIN: &str = "check user, password and database in report.url, PGPASSWORD or ~/.pgpass";

/// Causes that have no SQLSTATE of their own, matched by their text. PgBouncer sends 08P01 for everything.
const BY_WORDS: &[(&str, &str, Class)] = &[
    ("password missing", LOGIN, Class::Denied),
    ("authentication failed", LOGIN, Class::Denied),
    ("no such user", LOGIN, Class::Denied),
    ("no such database", LOGIN, Class::Denied),
    ("statement pooling", "set the pooler's pool_mode to transaction or session", Class::Denied),
    (
        "not valid for name",
        "use a host name that the certificate has, or sslmode=verify-ca with sslrootcert",
        Class::Unavailable,
    ),
    (
        "UnsupportedCertVersion",
        "give the server an X.509 v3 certificate, or encrypt without verifying it: sslmode=prefer",
        Class::Unavailable,
    ),
    ("certificate expired", "renew the server's certificate", Class::Unavailable),
    ("certificate: Expired", "renew the server's certificate", Class::Unavailable),
    (
        "invalid peer certificate",
        "name the certificate of its issuer with sslrootcert=FILE in the URL (`serve` and `run report` \
         also read report.certificates), or encrypt without verifying it: sslmode=prefer",
        Class::Unavailable,
    ),
    (
        "server does not support TLS",
        "switch TLS on at the server, or set sslmode=disable in report.url",
        Class::Unavailable,
    ),
];

pub(super) fn check_response<T>(
    database: &str,
    outcome: Result<Result<T, Cause>, Elapsed>,
) -> Result<T, Error> {
    match outcome {
        Ok(Ok(response)) => Ok(response),
        Ok(Err(error)) => Err(failure(database, &error)),
        Err(_) => {
            let cause = "the server does not respond: check it and the network".to_owned();
            Err(Error::Unavailable { database: database.to_owned(), cause })
        }
    }
}

pub(super) fn describe(error: &Cause) -> String {
    match (error.as_db_error(), std::error::Error::source(error)) {
        (Some(cause), _) => cause.message().to_owned(),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}

fn failure(database: &str, error: &Cause) -> Error {
    let text = describe(error);
    let (next, class) = match BY_WORDS.iter().find(|(words, ..)| text.contains(words)) {
        Some((_, next, class)) => (*next, class),
        None => by_state(error.code()),
    };
    let (database, cause) = (database.to_owned(), format!("{text}: {next}"));
    match class {
        Class::Unavailable => Error::Unavailable { database, cause },
        Class::Denied => Error::Denied { database, cause },
        Class::Rejected => Error::Rejected { database, cause },
    }
}

fn by_state(state: Option<&SqlState>) -> (&'static str, &'static Class) {
    match (state, state.and_then(|it| it.code().get(..2)).unwrap_or_default()) {
        (Some(&SqlState::DISK_FULL), _) => {
            ("make room; the exchange's log keeps what is missing", &Class::Unavailable)
        }
        (Some(&SqlState::READ_ONLY_SQL_TRANSACTION), _) => {
            ("name the server that may be written", &Class::Unavailable)
        }
        (Some(&SqlState::DUPLICATE_TABLE), _) => (
            "tables of another program are there: report into a database of its own",
            &Class::Rejected,
        ),
        (Some(&SqlState::INSUFFICIENT_PRIVILEGE), _) => {
            ("let the user connect, and create and write tables", &Class::Denied)
        }
        // Resources, shutdown, conflicts, locks, its disk, the connection, timeouts of transactions, and
        // internal errors, which is what the proxies of hosted servers send.
        (_, "53" | "57" | "40" | "55" | "58" | "08" | "25" | "XX") => {
            ("look at the server", &Class::Unavailable)
        }
        (_, "28" | "3D") => (LOGIN, &Class::Denied),
        (None, _) => ("look at the server and at report.url", &Class::Unavailable),
        _ => ("this is a bug, or the tables were changed by hand", &Class::Rejected),
    }
}
