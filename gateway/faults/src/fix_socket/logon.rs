//! The facts about a FIX connection that its port and its Logon give.

use fix::{Message, tag};
use gateway_core::state::OrderState;
use protocol::ApiKey;

use super::fields::text;
use crate::lane::FixPort;

/// The value of ResponseMode that turns off all reports but the responses.
const ONLY_ACKS: &str = "2";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    Text,
    Sbe,
}

#[derive(Debug, Clone)]
pub(super) struct Logon {
    pub(super) is_standard: bool,
    pub(super) key: Option<ApiKey>,
    pub(super) client_comp_id: String,
    pub(super) server_comp_id: String,
    /// The session gets all reports of its account.
    pub(super) has_reports: bool,
    /// The encoding of what the server sends.
    pub(super) encoding: Encoding,
    /// The client gets the previous version of FIX SBE.
    pub(super) is_deprecated: bool,
    /// In FIX SBE, the RecvWindow of the Logon applies to all orders.
    pub(super) recv_window: String,
}

impl Logon {
    /// The session ends the connection if the Logon is wrong, so nothing is checked here.
    pub(super) fn read(
        message: &Message<'_>,
        encoding: Encoding,
        port: FixPort,
        standard_comp_id: &str,
    ) -> Logon {
        let server_comp_id = text(message, tag::TARGET_COMP_ID);
        let version = message.number(tag::SBE_SCHEMA_VERSION).ok().flatten();
        let wants_sbe = message.get(tag::SBE_SCHEMA_ID).is_some();
        Logon {
            is_standard: server_comp_id == standard_comp_id,
            key: ApiKey::new(text(message, tag::USERNAME)).ok(),
            client_comp_id: text(message, tag::SENDER_COMP_ID).to_owned(),
            server_comp_id: server_comp_id.to_owned(),
            has_reports: port != FixPort::MarketData
                && text(message, tag::RESPONSE_MODE) != ONLY_ACKS,
            encoding: if wants_sbe { Encoding::Sbe } else { encoding },
            is_deprecated: version.is_some_and(|it| it < sbe::SchemaId::FIX.version.into()),
            recv_window: match encoding {
                Encoding::Sbe => text(message, tag::RECV_WINDOW).chars().take(20).collect(),
                Encoding::Text => String::new(),
            },
        }
    }

    /// In standard FIX, the SenderCompID can take the place of the Username.
    pub(super) fn find_key(&mut self, state: &OrderState) {
        if self.is_standard
            && self.key.is_none_or(|key| !state.accounts.keys.contains_key(&key))
            && let [key] = state.verifiers.keys_of_fix_sender(&self.client_comp_id)[..]
        {
            self.key = Some(key);
        }
    }

    /// Returns the `path` of the connection in a lane's record, such as `fix:standard/orderEntry`.
    pub(super) fn path(&self, port: FixPort) -> String {
        format!("fix:{}/{}", if self.is_standard { "standard" } else { "binance" }, port.as_str())
    }
}
