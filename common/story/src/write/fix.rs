//! Writes the updates of standard FIX sessions.

use protocol::fix_session::FixSessionUpdate;
use std::fmt::{self, Write};

use super::values::write_nonzero;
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
        self.write_name("type", &update.msg_type, out)?;
        write_nonzero(" responds=", update.responds_to, out)?;
        match update.body.as_bytes() {
            [] => Ok(()),
            body => write!(out, " body={}", quoted(&String::from_utf8_lossy(body))),
        }
    }
}
