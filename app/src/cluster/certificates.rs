//! TLS of the demo cluster's gateways. Each node has a local CA, and one file holds them all.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use toml::{Table, Value};

use super::nodes::Nodes;
use crate::arguments::Settings;
use crate::commands::load;
use crate::serve::certificate::{BINANCE_NAMES, apply_demo_defaults};
use crate::serve::demo_tls;

/// Whether the nodes have TLS. Only environment variables, which they inherit, can switch it off.
pub(super) fn is_wanted() -> Result<bool> {
    let mut config = load(&Settings::default())?;
    apply_demo_defaults(&mut config);
    Ok(config.local.tls.mode != tls::Mode::Off)
}

/// The section `[tls]` of each node.
pub(super) fn section(has_tls: bool) -> (String, Value) {
    let mode = ("mode".to_owned(), if has_tls { "both" } else { "off" }.into());
    let names = ("names".to_owned(), BINANCE_NAMES.to_vec().into());
    ("tls".to_owned(), Table::from_iter([mode, names]).into())
}

/// Writes the CAs of the running nodes into one file in `folder`. Returns the variables for `demo.env`.
pub(super) fn variables(
    folder: &Path,
    nodes: &Nodes,
    addresses: &[String],
) -> Result<Vec<(String, String)>> {
    // With the operator's certificate, a node has no CA.
    let cas = nodes.all.iter().filter_map(|it| fs::read_to_string(tls::ca_file(&it.data)).ok());
    let (cas, path) = (cas.collect::<String>(), folder.join("ca.pem"));
    fs::write(&path, &cas).with_context(|| format!("cannot write {}", path.display()))?;
    let ca_file = (!cas.is_empty()).then_some(path.as_path());
    demo_tls::variables(addresses, ca_file)
}
