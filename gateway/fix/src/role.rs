//! The three FIX ports.

use std::net::SocketAddr;

use accounts::Key;
use gateway_core::options::FixOptions;
use gateway_faults::FixPort;
use protocol::command::key_permission;

protocol::text_enum! {
    /// The purpose of a port.
    ///
    /// The texts are the names in settings and metrics.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
    pub enum Role {
        OrderEntry = "order_entry",
        DropCopy = "drop_copy",
        MarketData = "market_data",
    }
}

impl Role {
    /// Returns the configured address of its port.
    pub const fn address(self, options: &FixOptions) -> Option<SocketAddr> {
        match self {
            Role::OrderEntry => options.order_entry,
            Role::DropCopy => options.drop_copy,
            Role::MarketData => options.market_data,
        }
    }

    /// Whether a key has the permission that its port requires.
    pub(crate) fn admits(self, key: &Key) -> bool {
        match self {
            Role::OrderEntry => key.may(key_permission::TRADE),
            Role::DropCopy => key.may(key_permission::USER_DATA),
            Role::MarketData => {
                key.may(key_permission::USER_DATA) || key.may(key_permission::TRADE)
            }
        }
    }

    /// Returns its counterpart in fault injection.
    pub const fn port(self) -> FixPort {
        match self {
            Role::OrderEntry => FixPort::OrderEntry,
            Role::DropCopy => FixPort::DropCopy,
            Role::MarketData => FixPort::MarketData,
        }
    }

    /// Whether a gateway with this role serves the port.
    pub fn belongs_to(self, gateway: gateway_core::Role) -> bool {
        match gateway {
            gateway_core::Role::All => true,
            gateway_core::Role::Api => self != Role::MarketData,
            gateway_core::Role::Streams => self == Role::MarketData,
        }
    }
}
