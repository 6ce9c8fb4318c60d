//! The last step before the socket, for a client that speaks FIX 4.2 or sends sub-ids. Other connections have no
//! rewriter, and everything before this step is the same for all.

use fix::{Message, Version, frame, tag};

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

    /// Rewrites the complete messages of FIX 4.4 in `output` from `start` on.
    pub fn rewrite(&self, output: &mut Vec<u8>, start: usize) {
        let messages = output.split_off(start);
        let mut rest = messages.as_slice();
        while let Ok(Some(length)) = frame::next(rest, usize::MAX) {
            let (message, following) = rest.split_at(length);
            self.write(&Message::parse(message), output);
            rest = following;
        }
        output.extend_from_slice(rest);
    }

    fn write(&self, message: &Message<'_>, output: &mut Vec<u8>) {
        let [_begin_string, _body_length, fields @ .., _check_sum] = message.fields.as_slice()
        else {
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
