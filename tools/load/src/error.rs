//! The errors of a load run.

use std::io;

use sdk::{SocketError, UrlError};

use crate::session::SessionError;

/// The reason why a run could not be started or finished.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error("{0}")]
    Options(&'static str),
    #[error("{0}")]
    Url(UrlError),
    /// An error of one connection, numbered from 0.
    #[error("connection {connection}: {error}")]
    Session { connection: usize, error: SessionError },
    #[error("the subscriber of the trades: {0}")]
    Subscriber(SocketError),
    /// An error of the recorder's file.
    #[error("recorder: {0}")]
    Recorder(io::Error),
}
