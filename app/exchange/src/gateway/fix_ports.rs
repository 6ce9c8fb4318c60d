//! The listening ports of the FIX API, and their variables in `demo.env`.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;

use anyhow::{Context, Result};
use cli_support::open::Variables;
use gateway_fix::Role;

use crate::addresses::with_suffixes;
use crate::logging::banner;
use crate::start::Startup;

/// The addresses of one gateway's ports.
pub type FixAddresses = Vec<(Role, SocketAddr)>;

const fn variable(role: Role) -> &'static str {
    match role {
        Role::OrderEntry => "FIX_OE",
        Role::DropCopy => "FIX_DC",
        Role::MarketData => "FIX_MD",
    }
}

/// Binds the ports that are on, and that belong to this gateway's role.
pub(crate) fn bind(start: &Startup<'_>) -> Result<Vec<(Role, TcpListener)>> {
    let (mut ports, options) = (Vec::new(), &start.config.local.gateway);
    for role in Role::ALL.into_iter().filter(|it| it.belongs_to(options.role)) {
        let key = format!("fix.{}", role.as_str());
        let is_default = start.demo.is_some() && !start.config.is_given(&key);
        let listener = match role.address(&options.fix) {
            Some(address) => {
                start.check_demo_is_local(address)?;
                let failed = || format!("cannot listen on {address}; choose another {key}");
                TcpListener::bind(address).with_context(failed)?
            }
            None if is_default && start.config.local.demo_extras.fix => {
                let last = of_last_demo(start.data(), role, None);
                let again = last.and_then(|address| TcpListener::bind(address).ok());
                again.map_or_else(|| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)), Ok)?
            }
            None => continue,
        };
        listener.set_nonblocking(true)?;
        ports.push((role, listener));
    }
    Ok(ports)
}

/// Returns a port's loopback address in a folder's `demo.env`. `node` is a number in a demo cluster.
pub fn of_last_demo(folder: &Path, role: Role, node: Option<usize>) -> Option<SocketAddr> {
    let suffix = node.map(|number| format!("_{number}")).unwrap_or_default();
    let variables = Variables::read(&folder.join("demo.env")).ok()?;
    let address: SocketAddr =
        variables.get(&format!("{}{suffix}", variable(role)))?.parse().ok()?;
    address.ip().is_loopback().then_some(address)
}

/// Returns the lines for `demo.env`. With several nodes, the unnumbered variables refer to the first.
pub fn variables(nodes: &[FixAddresses]) -> Vec<(String, String)> {
    let mut lines = Vec::new();
    for (ports, suffix) in with_suffixes(nodes) {
        for (role, address) in ports {
            lines.push((format!("{}{suffix}", variable(*role)), address.to_string()));
        }
    }
    lines
}

/// Prints the line of the banner, if a port is on.
pub(crate) fn announce(addresses: &FixAddresses) {
    let part = |(role, address): &(Role, SocketAddr)| {
        format!("{} {address}", role.as_str().replace('_', " "))
    };
    if !addresses.is_empty() {
        banner!("  FIX            {}", addresses.iter().map(part).collect::<Vec<_>>().join(", "));
    }
}
