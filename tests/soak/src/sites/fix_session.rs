//! A standard FIX session that keeps its sequence numbers across connections and sites.

use anyhow::{Context, Result};
use fix::{msg_type, tag};

use crate::client::{Client, SYMBOL};
use crate::fix_trader::Session;

const LOGON: &str = "98=0|108=30|553=fix|554=fix";

pub(super) struct FixSession {
    client: Client,
    /// The last number that it has sent; 0 if the next Logon resets the numbers.
    last_number: u32,
}

impl FixSession {
    pub(super) fn new(client: Client) -> FixSession {
        FixSession { client, last_number: 0 }
    }

    pub(super) fn place(&mut self, node: usize) -> Result<()> {
        let client = self.client.clone();
        let mut session = self.log_on(&client, node)?.context("the FIX Logon is rejected")?;
        let order = format!("11=f{}|55={SYMBOL}|54=1|38=1|40=2|44=10|59=3", client.unique());
        session.send(msg_type::NEW_ORDER_SINGLE, &[order]);
        session.find(|message| message.get(tag::ORDER_ID).map(drop)).context("no FIX report")?;
        self.log_out(session);
        Ok(())
    }

    pub(super) fn reset(&mut self) {
        self.last_number = 0;
    }

    /// Whether a Logon with its next number succeeds.
    pub(super) fn can_continue(&mut self, node: usize) -> Result<bool> {
        let client = self.client.clone();
        let Some(session) = self.log_on(&client, node)? else { return Ok(false) };
        self.log_out(session);
        Ok(true)
    }

    fn log_on<'a>(&self, client: &'a Client, node: usize) -> Result<Option<Session<'a>>> {
        let mut session =
            Session::connect(client, node, self.last_number).context("no FIX port")?;
        let reset = if self.last_number == 0 { "141=Y|" } else { "" };
        session.send(msg_type::LOGON, &[format!("{reset}{LOGON}")]);
        let is_accepted = session.find(|message| Some(message.msg_type() == msg_type::LOGON));
        Ok((is_accepted == Some(true)).then_some(session))
    }

    fn log_out(&mut self, mut session: Session<'_>) {
        session.send(msg_type::LOGOUT, &[String::new()]);
        session.find(|message| (message.msg_type() == msg_type::LOGOUT).then_some(()));
        self.last_number = session.last_number;
    }
}
