//! Access to the web UI: its token, and the sign-in link.

use std::net::SocketAddr;

use anyhow::Result;
use config::Config;

use crate::addresses::reachable;
use crate::demo::generate_token;

/// The token of the web UI: the configured one or, in a demo, a new one at each start.
pub(crate) fn token(config: &Config, is_demo: bool) -> Result<Option<String>> {
    match &config.local.gateway.web_ui_token {
        None if is_demo => generate_token().map(Some),
        configured => Ok(configured.clone()),
    }
}

/// A link that signs in. The token is in the fragment, which reaches no server and no log.
pub fn link(address: SocketAddr, token: &str) -> String {
    format!("page  http://{}/#token={token}", reachable(address))
}
