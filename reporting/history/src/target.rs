//! The database that a report is written to.

use std::path::{Path, PathBuf};

use crate::database::Database;
use crate::error::Error;
use crate::postgres::{Address, Postgres, is_connection_string};
use crate::sqlite::{self, Sqlite};
use crate::tables::Table;
use crate::value::Value;

/// A database, and its name for messages, which has no passwords.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    name: String,
    location: DatabaseLocation,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DatabaseLocation {
    Sqlite(PathBuf),
    Postgres { address: Box<Address>, certificates: Option<PathBuf> },
}

impl Target {
    /// Parses `sqlite:PATH` or a PostgreSQL connection string. An empty `url` selects the file in the data
    /// folder. `certificates` is a PEM file of certificates to trust in addition to the public roots.
    pub fn parse(url: &str, data: &Path, certificates: Option<&Path>) -> Result<Target, Error> {
        if is_connection_string(url) {
            let address = Box::new(Address::parse(url)?);
            let certificates = certificates.map(Path::to_owned);
            return Ok(Target {
                name: address.name(),
                location: DatabaseLocation::Postgres { address, certificates },
            });
        }
        let path = match url {
            "" => sqlite::path_in(data),
            url => match url.strip_prefix("sqlite:") {
                Some("") | None => {
                    let forms = "write sqlite:PATH, postgres://… or `host=… dbname=…`";
                    return Err(Error::Url(forms.to_owned()));
                }
                Some(path) => PathBuf::from(path),
            },
        };
        // An absolute path names the same file from any working directory.
        let path = std::path::absolute(&path).unwrap_or(path);
        Ok(Target { name: path.display().to_string(), location: DatabaseLocation::Sqlite(path) })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub(crate) fn location(&self) -> &DatabaseLocation {
        &self.location
    }

    pub(crate) fn open(&self) -> Result<Box<dyn Database>, Error> {
        Ok(match &self.location {
            DatabaseLocation::Sqlite(path) => Box::new(Sqlite::open(path)?),
            DatabaseLocation::Postgres { address, certificates } => {
                Box::new(Postgres::open(address, certificates.as_deref())?)
            }
        })
    }

    /// Passes the rows of a table to the callback, sorted by key, with their values in column order.
    pub fn read(
        &self,
        table: &'static Table,
        callback: &mut dyn FnMut(&[Value<'_>]),
    ) -> Result<(), Error> {
        self.open()?.read(table, "", &mut |row| {
            callback(row.values);
            Some(())
        })
    }
}
