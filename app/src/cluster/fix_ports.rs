//! The FIX ports of nodes on this machine.

use std::path::Path;

use anyhow::Result;
use exchange::gateway::fix_ports::{FixAddresses, of_last_demo};
use gateway_fix::Role;
use sdk::ReservedPort;

/// The default has no ports, so FIX is off.
#[derive(Debug, Default)]
pub(crate) struct FixPorts {
    /// Listed by node number.
    pub(crate) addresses: Vec<FixAddresses>,
    _reserved: Vec<ReservedPort>,
}

impl FixPorts {
    /// Takes the ports in the `demo.env` of `folder` again, or else free ones.
    pub(crate) fn take(folder: &Path, nodes: usize) -> Result<FixPorts> {
        let (mut addresses, mut reserved) = (Vec::new(), Vec::new());
        for number in 1..=nodes {
            let mut of_node = FixAddresses::new();
            for role in Role::ALL {
                let last = of_last_demo(folder, role, (nodes > 1).then_some(number));
                let again = last.and_then(|address| ReservedPort::at(address).ok());
                let port = again.map_or_else(ReservedPort::take, Ok)?;
                of_node.push((role, port.address));
                reserved.push(port);
            }
            addresses.push(of_node);
        }
        Ok(FixPorts { addresses, _reserved: reserved })
    }
}
