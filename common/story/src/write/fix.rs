//! Writes the updates of standard FIX sessions.

use protocol::fix_session::FixSessionUpdate;
use std::fmt::{self, Write};

use super::wording::CommandFormatter;
use crate::words::quoted;

impl CommandFormatter<'_> {
    pub(super) fn write_fix_update(
        &self,
        update: &FixSessionUpdate,
        out: &mut impl Write,
    ) -> fmt::Result {
        let (account, comp_id) = (self.account(update.account), self.named(&update.comp_id));
        write!(out, "fix {} {account} {comp_id}", update.action)?;
        if !update.msg_type.is_empty() {
            write!(out, " type={}", self.named(&update.msg_type))?;
        }
        if update.responds_to != 0 {
            write!(out, " responds={}", update.responds_to)?;
        }
        match update.body.as_bytes() {
            [] => Ok(()),
            body => write!(out, " body={}", quoted(&String::from_utf8_lossy(body))),
        }
    }
}
