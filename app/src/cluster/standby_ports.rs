//! The ports on which the nodes of a drill listen for standbys, and the proxies in front of them.

use anyhow::Result;
use drill::Links;
use sdk::ReservedPort;

pub(super) struct StandbyPorts {
    ports: Vec<ReservedPort>,
    pub(super) links: Links,
}

impl StandbyPorts {
    pub(super) fn take(count: usize) -> Result<StandbyPorts> {
        let ports: Vec<_> = (0..count).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
        let links = Links::open(&Vec::from_iter(ports.iter().map(|port| port.address)))?;
        Ok(StandbyPorts { ports, links })
    }

    /// The address that no fault of the links affects.
    pub(super) fn direct_address(&self, node: usize) -> String {
        self.ports[node - 1].address.to_string()
    }

    /// The arguments of `serve` for a node, counted from 1, that is a standby of these others.
    pub(super) fn arguments(&self, node: usize, of: &[usize]) -> Vec<String> {
        let mut settings = vec![format!("standby.listen={}", self.direct_address(node))];
        if !of.is_empty() {
            settings.push(format!("standby.of={}", self.addresses(node, of).join(",")));
            // A standby is a single node, also if its folder was in a cluster.
            settings.extend(
                ["cluster.node=0", "cluster.nodes=", "cluster.addresses="].map(str::to_owned),
            );
        }
        settings.into_iter().flat_map(|setting| ["--set".to_owned(), setting]).collect()
    }

    /// The addresses at which a node reaches these others.
    pub(super) fn addresses(&self, node: usize, others: &[usize]) -> Vec<String> {
        others.iter().map(|other| self.links.proxy_address(node, *other)).collect()
    }
}
