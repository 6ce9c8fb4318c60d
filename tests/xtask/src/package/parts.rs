//! The input and the result of making one package.

use std::path::Path;

/// All packages have the version of the workspace.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");

pub(super) const MACOS: &str = "darwin";

/// The inputs of a package.
pub(super) struct Parts<'a> {
    pub(super) root: &'a Path,
    pub(super) program: Vec<u8>,
    pub(super) architecture: Architecture,
}

pub(super) struct Package {
    pub(super) name: String,
    pub(super) bytes: Vec<u8>,
}

/// The names of a processor architecture in each ecosystem.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Architecture {
    /// The name in Rust and Python.
    pub(super) machine: &'static str,
    pub(super) node: &'static str,
    /// The name in Debian and OCI.
    pub(super) debian: &'static str,
    /// The operating system, as Node names it.
    pub(super) system: &'static str,
}
