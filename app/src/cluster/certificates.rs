//! TLS of the demo cluster's gateways. Each node has a local CA, and one file holds them all.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use exchange::demo::demo_tls;

use super::nodes::Nodes;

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
