//! The Logon of a standard session.

use std::time::Duration;

use fix::{Message, Reject, msg_type, tag};
use protocol::Stamp;
use protocol::fix_session::CompId;

use crate::session::{Clocks, sequence_number};
use crate::store::DROP_COPY_SUFFIX;

/// The longest SenderCompID. It leaves room for [`DROP_COPY_SUFFIX`].
const COMP_ID_LENGTH_MAX: usize = 48;
/// The longest HeartBtInt, in seconds.
const HEARTBEAT_S_MAX: u64 = 3_600;

/// A well-formed Logon. Its credentials are not checked yet. It has no `Debug`, because it holds a secret.
#[derive(Clone, Copy)]
pub struct Logon<'a> {
    pub comp_id: CompId,
    pub number: u32,
    /// Its SendingTime.
    pub sent: Stamp,
    /// Zero if the session has no heartbeats.
    pub heartbeat: Duration,
    pub resets: bool,
    pub username: Option<&'a str>,
    pub password: Option<&'a [u8]>,
    pub cancels_on_disconnect: bool,
}

impl<'a> Logon<'a> {
    /// Parses the first message of a connection.
    pub fn parse(message: &Message<'a>, clocks: Clocks) -> Result<Logon<'a>, Reject> {
        if let Some(error) = &message.error {
            return Err(error.clone());
        }
        if message.msg_type() != msg_type::LOGON {
            return Err(Reject::value(tag::MSG_TYPE, "A: the first message is a Logon"));
        }
        let comp_id = Some(message.required(tag::SENDER_COMP_ID)?)
            .filter(|it| {
                it.len() <= COMP_ID_LENGTH_MAX && it.bytes().all(|it| it.is_ascii_graphic())
            })
            .and_then(|it| CompId::new(it).ok())
            .ok_or_else(|| {
                let expected = format!("1 to {COMP_ID_LENGTH_MAX} ASCII characters without spaces");
                Reject::value(tag::SENDER_COMP_ID, &expected)
            })?;
        let number = sequence_number(message, tag::MSG_SEQ_NUM)?;
        clocks.check_sending_time(message)?;
        let sent = message.time(tag::SENDING_TIME)?.unwrap_or_default();
        if message.number(tag::ENCRYPT_METHOD)? != Some(0) {
            return Err(Reject::value(tag::ENCRYPT_METHOD, "0"));
        }
        let heartbeat = message.number(tag::HEART_BT_INT)?.filter(|it| *it <= HEARTBEAT_S_MAX);
        let heartbeat = heartbeat.ok_or_else(|| {
            Reject::value(tag::HEART_BT_INT, &format!("0 to {HEARTBEAT_S_MAX} seconds"))
        })?;
        let resets = message.flag(tag::RESET_SEQ_NUM_FLAG)?.unwrap_or(false);
        if resets && number != 1 {
            return Err(Reject::value(tag::MSG_SEQ_NUM, "1 with ResetSeqNumFlag (141)"));
        }
        Ok(Logon {
            comp_id,
            number,
            sent,
            heartbeat: Duration::from_secs(heartbeat),
            resets,
            username: message.text(tag::USERNAME)?,
            password: message.get(tag::PASSWORD),
            cancels_on_disconnect: message.flag(tag::CANCEL_ON_DISCONNECT)?.unwrap_or(false),
        })
    }

    /// Returns the name of its session in the log.
    pub fn session_name(&self, is_drop_copy: bool) -> CompId {
        let suffix = if is_drop_copy { DROP_COPY_SUFFIX } else { "" };
        CompId::new(&format!("{}{suffix}", self.comp_id)).unwrap_or(self.comp_id)
    }
}
