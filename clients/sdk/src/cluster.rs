//! The setup of a cluster on one machine, and the search for its leader. Nodes are numbered from 1.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use serde_json::Value;

use crate::port::ReservedPort;

/// The file in a data folder with the secret that all nodes of a cluster share.
pub const SECRET_FILE: &str = "secret.key";

/// The setting `cluster.nodes` of one node. `links` are the ports on which the nodes listen for each other.
/// `dialed` returns the address at which this node reaches another, which may be that of a proxy.
pub fn peers(node: usize, links: &[ReservedPort], dialed: impl Fn(usize) -> String) -> Vec<String> {
    let address =
        |peer: usize| if peer == node { links[peer - 1].address.to_string() } else { dialed(peer) };
    (1..=links.len()).map(address).collect()
}

/// Copies the cluster's secret from one data folder to another, so that a node there can join. Creates that
/// folder if needed.
pub fn copy_secret(from: &Path, to: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(to)?;
    // The copy keeps the mode, so only the owner can read it.
    fs::copy(from.join(SECRET_FILE), to.join(SECRET_FILE)).map(drop)
}

/// The leader according to responses to `GET /admin/v1/cluster`. The response with the newest term decides.
pub fn leader<'a>(statuses: impl IntoIterator<Item = &'a Value>) -> Option<usize> {
    let claims = statuses.into_iter().map(|it| (it["term"].as_u64(), it["leader"].as_u64()));
    claims.max()?.1?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_leader_of_an_older_term_does_not_count() {
        let (old, new) = (json!({ "term": 4, "leader": 3 }), json!({ "term": 5, "leader": 1 }));
        let electing = json!({ "term": 5, "leader": null });
        assert_eq!(leader([&old, &new, &electing]), Some(1));
        assert_eq!(leader([&old, &electing]), None);
    }
}
