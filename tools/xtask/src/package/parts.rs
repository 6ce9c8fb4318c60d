//! The input and the result of making one package.

use std::path::Path;

/// All packages have the version of the workspace.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// What packages are made of.
pub(super) struct Parts<'a> {
    pub(super) root: &'a Path,
    pub(super) program: Vec<u8>,
    pub(super) architecture: Architecture,
}

pub(super) struct Package {
    pub(super) name: String,
    pub(super) bytes: Vec<u8>,
}

/// What the world calls the processors on which the program runs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Architecture {
    /// As Rust and Python have it.
    pub(super) machine: &'static str,
    pub(super) node: &'static str,
    /// As Debian and OCI have it.
    pub(super) debian: &'static str,
}
