//! The last step before the socket, for a client that speaks FIX 4.2, sends sub-ids, or has the clock of a recording.
//! Other connections have no rewriter, and everything before this step is the same for all.

use fix::time::{self, Precision};
use fix::{Field, Fields, Message, Version, frame, tag};
use protocol::Stamp;

use crate::fix_4_2::Translator;
use crate::routing::{Routes, has_route};

#[derive(Debug)]
pub struct Rewriter {
    version: Version,
    routes: Routes,
    /// A buffer that is reused for what replaces a field.
    replacement: Vec<u8>,
}

impl Rewriter {
    pub fn new(version: Version) -> Rewriter {
        Rewriter { version, routes: Routes::default(), replacement: Vec::new() }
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
            self.write(message, client_time, output);
            rest = following;
        }
        // A fault rule may have cut the last message.
        if let Some(cut) = rest.strip_prefix(Version::Fix44.prefix()) {
            output.extend_from_slice(self.version.prefix());
            rest = cut;
        }
        output.extend_from_slice(rest);
    }

    /// Most fields stay as they are, so it copies the bytes between those that change.
    fn write(&mut self, bytes: &[u8], client_time: Option<Stamp>, output: &mut Vec<u8>) {
        let message = Message::parse(bytes);
        let [_begin_string, fields @ .., _check_sum] = message.fields.as_slice() else { return };
        let (Some(body_length), Some(last)) = (fields.first(), fields.last()) else { return };
        let end_of =
            |field: &Field<'_>| field.value.as_ptr_range().end.addr() - bytes.as_ptr().addr() + 1;
        let route = self.routes.of(&message);
        let translator = (self.version == Version::Fix42).then(|| Translator::new(&message));
        let replacement = &mut Fields(&mut self.replacement);
        fix::write_message(self.version, output, |out| {
            let mut copied = end_of(body_length);
            for [previous, field] in fields.array_windows() {
                let is_replaced = match (field.tag, client_time) {
                    // The route belongs in the header, and so does MsgSeqNum.
                    (tag::MSG_SEQ_NUM, _) if !route.is_empty() => {
                        replacement.0.extend_from_slice(route);
                        replacement.text(field.tag, field.value);
                        true
                    }
                    (tag::SENDING_TIME | tag::ORIG_SENDING_TIME, Some(now)) => {
                        write_sending_time(field, now, replacement);
                        true
                    }
                    _ => translator
                        .as_ref()
                        .is_some_and(|translator| translator.replace(field, replacement)),
                };
                if is_replaced {
                    out.0.extend_from_slice(&bytes[copied..end_of(previous)]);
                    out.0.append(replacement.0);
                    copied = end_of(field);
                }
            }
            out.0.extend_from_slice(&bytes[copied..end_of(last)]);
        });
    }
}

/// Engines reject a SendingTime that is far from their clock, and an OrigSendingTime after it.
fn write_sending_time(&Field { tag, value }: &Field<'_>, now: Stamp, out: &mut Fields<'_>) {
    let mut text = Vec::new();
    time::write(now, Precision::Microseconds, &mut text);
    text.truncate(value.len());
    out.text(tag, if tag == tag::SENDING_TIME { &text } else { value.min(&text) });
}
