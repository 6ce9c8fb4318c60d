//! The addresses of a demo's ITCH feed, and their variables in `demo.env`.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::Path;
use std::str::FromStr;

use anyhow::{Context, Result};
use cli_support::open::Variables;
use itch::receiver::Addresses;

use crate::addresses::with_suffixes;

const GROUP_VARIABLES: [&str; 2] = ["ITCH_GROUP", "ITCH_GROUP_B"];
const REQUEST_VARIABLE: &str = "ITCH_REQUEST";
const SNAPSHOT_VARIABLE: &str = "ITCH_SNAPSHOT";

/// The demo's groups and servers on loopback, with ports that are yet to be chosen.
pub fn of_demo() -> Addresses {
    let free = vec![SocketAddr::from((Ipv4Addr::LOCALHOST, 0))];
    Addresses {
        groups: [1, 2].map(|line| SocketAddrV4::new(Ipv4Addr::new(239, 255, 77, line), 0)).to_vec(),
        interface: Ipv4Addr::LOCALHOST,
        requests: free.clone(),
        snapshots: free,
    }
}

/// The addresses in a folder's `demo.env`, if they are ones that a demo has chosen itself.
pub fn of_last_demo(data: &Path) -> Option<Addresses> {
    let variables = Variables::read(&data.join("demo.env")).ok()?;
    let last = read(|name| variables.get(name).map(str::to_owned)).ok()??;
    let has_own_groups =
        last.groups.iter().map(SocketAddrV4::ip).eq(of_demo().groups.iter().map(SocketAddrV4::ip));
    let servers = [&last.requests, &last.snapshots];
    let has_own_servers =
        servers.iter().all(|all| !all.is_empty() && all.iter().all(|it| it.ip().is_loopback()));
    (has_own_groups && has_own_servers).then_some(last)
}

/// Returns the lines for `demo.env`. With several nodes, the unnumbered variables refer to the first.
pub fn variables(addresses: &Addresses) -> Vec<(String, String)> {
    let groups = GROUP_VARIABLES.iter().zip(&addresses.groups);
    let mut lines: Vec<_> =
        groups.map(|(name, group)| ((*name).to_owned(), group.to_string())).collect();
    for (name, servers) in
        [(REQUEST_VARIABLE, &addresses.requests), (SNAPSHOT_VARIABLE, &addresses.snapshots)]
    {
        for (server, suffix) in with_suffixes(servers) {
            lines.push((format!("{name}{suffix}"), server.to_string()));
        }
    }
    lines
}

/// Reads what [`variables`] wrote. `None` if no group is set.
pub fn read(get: impl Fn(&str) -> Option<String>) -> Result<Option<Addresses>> {
    let servers = |name: &str| {
        let numbered: Vec<_> =
            (1..).map(|it| format!("{name}_{it}")).take_while(|it| get(it).is_some()).collect();
        parse(&get, if numbered.is_empty() { vec![name.to_owned()] } else { numbered })
    };
    let addresses = Addresses {
        groups: parse(&get, GROUP_VARIABLES.map(str::to_owned).to_vec())?,
        interface: Ipv4Addr::LOCALHOST,
        requests: servers(REQUEST_VARIABLE)?,
        snapshots: servers(SNAPSHOT_VARIABLE)?,
    };
    Ok(Some(addresses).filter(|it| !it.groups.is_empty()))
}

fn parse<T: FromStr>(get: impl Fn(&str) -> Option<String>, names: Vec<String>) -> Result<Vec<T>> {
    let value = |name: &String| {
        Some(get(name)?.parse().ok().with_context(|| format!("{name} is not an ADDRESS:PORT")))
    };
    names.iter().filter_map(value).collect()
}
