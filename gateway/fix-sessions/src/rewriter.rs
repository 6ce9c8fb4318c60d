//! The last step before the socket, for a client that speaks FIX 4.2, sends sub-ids, or has the clock of a recording.
//! Other connections have no rewriter, and everything before this step is the same for all.

use fix::time::{self, Precision};
use fix::{Field, Message, Version, frame, tag};
use protocol::Stamp;

use crate::fix_4_2;
use crate::routing::{Routes, has_route};

#[derive(Debug)]
pub struct Rewriter {
    version: Version,
    routes: Routes,
}

impl Rewriter {
    pub fn new(version: Version) -> Rewriter {
        Rewriter { version, routes: Routes::default() }
    }

    /// Whether the responses to this request need a rewriter, also in FIX 4.4.
    #[inline]
    pub fn is_needed_for(request: &Message<'_>) -> bool {
        has_route(request)
    }

    /// Call it for each received message, before its response is rewritten.
    pub fn note(&mut self, request: &Message<'_>) {
        self.routes.note(request);
    }

    /// Rewrites the complete messages of FIX 4.4 in `output` from `start` on. `client_time` is the time on the client's
    /// clock, unless that is the machine's.
    pub fn rewrite(&mut self, output: &mut Vec<u8>, start: usize, client_time: Option<Stamp>) {
        let messages = output.split_off(start);
        let mut rest = messages.as_slice();
        while let Ok(Some(length)) = frame::next(rest, usize::MAX) {
            let (message, following) = rest.split_at(length);
            let message = Message::parse(message);
            match client_time {
                Some(now) => self.write_sent_at(&message, now, output),
                None => self.write(&message, &message.fields, output),
            }
            rest = following;
        }
        // A fault rule may have cut the last message.
        if let Some(cut) = rest.strip_prefix(Version::Fix44.prefix()) {
            output.extend_from_slice(self.version.prefix());
            rest = cut;
        }
        output.extend_from_slice(rest);
    }

    /// Engines reject a SendingTime that is far from their clock, and an OrigSendingTime after it.
    fn write_sent_at(&mut self, message: &Message<'_>, now: Stamp, output: &mut Vec<u8>) {
        let mut text = Vec::new();
        time::write(now, Precision::Microseconds, &mut text);
        let fields = Vec::from_iter(message.fields.iter().map(|&Field { tag, value }| {
            let now = text.get(..value.len()).unwrap_or(&text);
            match tag {
                tag::SENDING_TIME => Field { tag, value: now },
                tag::ORIG_SENDING_TIME => Field { tag, value: value.min(now) },
                _ => Field { tag, value },
            }
        }));
        self.write(message, &fields, output);
    }

    fn write(&mut self, message: &Message<'_>, fields: &[Field<'_>], output: &mut Vec<u8>) {
        let [_begin_string, _body_length, fields @ .., _check_sum] = fields else {
            return;
        };
        // The route belongs in the header, and so does MsgSeqNum.
        let number = fields.iter().position(|field| field.tag == tag::MSG_SEQ_NUM);
        let (before, after) = fields.split_at(number.unwrap_or(0));
        fix::write_message(self.version, output, |out| {
            for (part, added) in [(before, self.routes.of(message)), (after, &[][..])] {
                match self.version {
                    Version::Fix42 => fix_4_2::write(message, part, out),
                    Version::Fix44 => {
                        part.iter().for_each(|field| _ = out.text(field.tag, field.value));
                    }
                }
                out.0.extend_from_slice(added);
            }
        });
    }
}
