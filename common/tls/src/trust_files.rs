//! A folder of files with which clients trust a CA without a change to their code or to their system.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{env, fs, io};

use crate::java;
use crate::pem::PemFile;

pub const CA: &str = "ca.pem";
pub const JAVA_CA: &str = "ca.jks";
pub const CA_VARIABLES: [&str; 4] =
    ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];
/// Every Java program reads options from this variable.
const JAVA_VARIABLE: &str = "JAVA_TOOL_OPTIONS";
const PYTHON_VARIABLE: &str = "PYTHONPATH";
/// ccxt trusts only the file that the package certifi names.
const CERTIFI: (&str, &str) = (
    "certifi.py",
    r#""""Takes the place of the package certifi, so that Python trusts the CA in this folder."""

import os
import sys

__version__ = "9999.1.1"
core = sys.modules["certifi.core"] = sys.modules[__name__]


def where() -> str:
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), "ca.pem")


def contents() -> str:
    with open(where(), encoding="ascii") as file:
        return file.read()
"#,
);

/// Writes the files for these certificates. They hold no secret, and a client may be of another user.
pub fn write(folder: &Path, pem: &str) -> io::Result<()> {
    let write = |name: &str, content: &[u8]| write_readable(&folder.join(name), content);
    fs::create_dir_all(folder)?;
    write(CA, pem.as_bytes())?;
    let certificates = PemFile::read(&folder.join(CA)).and_then(|file| file.certificates());
    write(JAVA_CA, &java::trust_store(&certificates.map_err(io::Error::other)?))?;
    write(CERTIFI.0, CERTIFI.1.as_bytes())
}

/// The variables that name the files.
pub fn variables(folder: &Path) -> Vec<(&'static str, OsString)> {
    let mut variables = Vec::from(CA_VARIABLES.map(|name| (name, folder.join(CA).into())));
    // Of two options with one name, the last counts.
    let mut java_options = env::var_os(JAVA_VARIABLE).unwrap_or_default();
    java_options
        .push(format!(" \"-Djavax.net.ssl.trustStore={}\"", folder.join(JAVA_CA).display()));
    variables.push((JAVA_VARIABLE, java_options));
    variables
}

/// The variable with which Python finds the folder's `certifi` first.
pub fn python_variable(folder: &Path) -> (&'static str, OsString) {
    let mut path = OsString::from(folder);
    if let Some(others) = env::var_os(PYTHON_VARIABLE).filter(|others| !others.is_empty()) {
        path.extend([":".as_ref(), others.as_os_str()]);
    }
    (PYTHON_VARIABLE, path)
}

/// Writes a file that every user may read, whatever the umask is.
pub fn write_readable(path: &Path, content: &[u8]) -> io::Result<()> {
    fs::write(path, content)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o644))
}
