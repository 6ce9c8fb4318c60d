//! The error for a certificate or key that cannot be used.

use std::path::{Path, PathBuf};

/// A file that cannot be used. The text has the cause and the next step, and nothing of a key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {problem}")]
pub struct Error {
    pub path: PathBuf,
    pub problem: String,
}

impl Error {
    pub(crate) fn new(path: &Path, problem: impl Into<String>) -> Error {
        Error { path: path.to_owned(), problem: problem.into() }
    }
}
