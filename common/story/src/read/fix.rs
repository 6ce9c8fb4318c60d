//! Parses lines about standard FIX sessions. An account may be called `fix`, so the first word alone does not
//! identify these lines.
//!
//! ```text
//! fix logon|logon-with-reset|disconnect ACCOUNT COMP_ID [sent=NANOSECONDS] session=2147483648
//! fix send|order-status|mass-status ACCOUNT COMP_ID [type=0] [responds=7] [body="112=a\u0001"] session=…
//! ```

use protocol::fix_session::*;
use protocol::*;

use super::words::*;
use crate::words::unquoted;

/// Parses the words that follow the account.
pub(super) fn parse_update(
    action: FixSessionAction,
    account: AccountId,
    words: &mut Words<'_>,
) -> ParseResult<Command> {
    let comp_id = next_name(words)?;
    let body = words.option("body").map(unquoted).unwrap_or_default();
    let update = FixSessionUpdate {
        account,
        comp_id,
        action,
        responds_to: words.option("responds").map_or(Ok(0), parse_number)?,
        msg_type: name_or_empty(words, "type")?,
        body: Bytes::new(body.as_bytes()).map_err(|error| format!("body: {error}"))?,
    };
    let plain = UpdateFixSession { envelope: Envelope::INTERNAL, update };
    Ok(match words.option("sent") {
        Some(sent) => TimedFixLogon { plain, sent: Stamp(parse_number(sent)?) }.into(),
        None => plain.into(),
    })
}
