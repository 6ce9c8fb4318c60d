//! The sub-ids, location ids and third parties in a request's header, which its responses return reversed.
//!
//! They are not in the log, so a connection knows only those of its own requests. Any other message has those of the
//! Logon.

use fix::{Fields, Message, msg_type, tag};
use rustc_hash::FxHashMap;

use crate::executed::id_hash;
use crate::message::ECHO_LENGTH_MAX;
use crate::reports::exec_type;

/// Each tag is returned as the other one of its pair: the SubID and LocationID of sender and target, and the CompID,
/// SubID and LocationID of OnBehalfOf and DeliverTo.
const PAIRS: [[u32; 2]; 5] = [[50, 57], [142, 143], [115, 128], [116, 129], [144, 145]];

/// The ids that a response repeats of its request, besides the MsgSeqNum. The first one that it has counts.
const ID_TAGS: [u32; 7] = [
    tag::MASS_STATUS_REQ_ID,
    tag::CL_ORD_ID,
    tag::MD_REQ_ID,
    tag::INSTRUMENT_REQ_ID,
    tag::SECURITY_STATUS_REQ_ID,
    tag::TRAD_SES_REQ_ID,
    tag::TEST_REQ_ID,
];

/// The most different routes of one connection. The responses to further ones have none.
const ROUTES_MAX: usize = 1_000;
/// A connection remembers at least this many ids, and at most twice as many. A request has two.
const IDS_MIN: usize = 200_000;

/// A tag, and the hash of its value.
type Id = (u32, u64);

#[derive(Debug, Default)]
pub(crate) struct Routes {
    /// A route is the header fields of a response.
    of_logon: Vec<u8>,
    others: Vec<Vec<u8>>,
    /// The newer ids, and the older ones.
    by_id: [FxHashMap<Id, Noted>; 2],
}

#[derive(Debug, Clone, Copy)]
struct Noted {
    /// The index in `others`. `None` stands for the Logon's route.
    index: Option<u16>,
    /// The id is the ClOrdID of an order that may still trade.
    is_open: bool,
}

/// Whether a request has a route. The other fields of a third party need its CompID.
#[inline]
pub(crate) fn has_route(request: &Message<'_>) -> bool {
    [50, 57, 115, 128, 142, 143].into_iter().any(|tag| request.get(tag).is_some())
}

impl Routes {
    pub(crate) fn note(&mut self, request: &Message<'_>) {
        let route = reversed_route(request);
        if request.msg_type() == msg_type::LOGON {
            self.of_logon = route;
            return;
        }
        let is_usual = route.is_empty() || route == self.of_logon;
        if is_usual && self.others.is_empty() {
            return;
        }
        let index = if is_usual { None } else { Some(self.index_of(route)) };
        if self.by_id[0].len() >= IDS_MIN {
            self.by_id[1] = std::mem::take(&mut self.by_id[0]);
        }
        let is_status = request.msg_type() == msg_type::ORDER_STATUS_REQUEST;
        let noted = Noted { index, is_open: false };
        self.by_id[0].extend(number_id(request, tag::MSG_SEQ_NUM).map(|id| (id, noted)));
        let Some(id) = text_id(request, is_status) else { return };
        // A duplicate is rejected, and must not redirect the fills of the order that has its ClOrdID.
        if self.find(id).is_some_and(|known| known.is_open) {
            self.by_id[0].insert(duplicate_of(id), noted);
            return;
        }
        self.by_id.iter_mut().for_each(|ids| _ = ids.remove(&duplicate_of(id)));
        self.by_id[0].insert(id, Noted { index, is_open: id.0 == tag::CL_ORD_ID });
    }

    fn find(&mut self, id: Id) -> Option<&mut Noted> {
        self.by_id.iter_mut().find_map(|ids| ids.get_mut(&id))
    }

    /// Lets a later order have this ClOrdID with a route of its own.
    fn release(&mut self, id: Option<Id>) {
        if let Some(noted) = id.and_then(|id| self.find(id)) {
            noted.is_open = false;
        }
    }

    fn index_of(&mut self, route: Vec<u8>) -> u16 {
        let index = self.others.iter().position(|known| *known == route);
        let index = index.unwrap_or(self.others.len());
        if index == self.others.len() && index < ROUTES_MAX {
            self.others.push(route);
        }
        index as u16
    }

    /// Returns the header fields that a message gets.
    pub(crate) fn of(&mut self, response: &Message<'_>) -> &[u8] {
        if self.others.is_empty() {
            return &self.of_logon;
        }
        let is_status = response.get(tag::EXEC_TYPE) == Some(&[exec_type::ORDER_STATUS]);
        let is_rejection = response.get(tag::EXEC_TYPE) == Some(&[exec_type::REJECTED])
            || response.msg_type() == msg_type::ORDER_CANCEL_REJECT;
        let of_order = text_id(response, false);
        let is_closed = matches!(response.get(tag::ORD_STATUS), Some(b"2" | b"4" | b"8" | b"C"));
        if is_rejection {
            // The id of a duplicate still belongs to its order.
            let unused = of_order.filter(|id| self.find(duplicate_of(*id)).is_none());
            self.release(unused);
        } else if !is_status {
            // After a cancel or a change, the order's earlier id is free too.
            let earlier = response.get(tag::ORIG_CL_ORD_ID).map(|id| (tag::CL_ORD_ID, id_hash(id)));
            let is_new_id =
                is_closed || response.get(tag::EXEC_TYPE) == Some(&[exec_type::REPLACED]);
            self.release(earlier.filter(|id| is_new_id && Some(*id) != of_order));
            self.release(of_order.filter(|_| is_closed));
        }
        let ids = [
            number_id(response, tag::REF_SEQ_NUM),
            of_order.filter(|_| is_rejection).map(duplicate_of),
            text_id(response, is_status),
            of_order,
        ];
        match ids.into_iter().flatten().find_map(|id| Some(self.find(id)?.index)).flatten() {
            Some(index) => self.others.get(usize::from(index)).map_or(&[], Vec::as_slice),
            None => &self.of_logon,
        }
    }
}

fn reversed_route(request: &Message<'_>) -> Vec<u8> {
    let mut route = Vec::new();
    if has_route(request) {
        for [received, sent] in PAIRS.into_iter().flat_map(|[a, b]| [[a, b], [b, a]]) {
            let value = request.get(received).filter(|value| value.len() <= ECHO_LENGTH_MAX);
            Fields(&mut route).text(sent, value.unwrap_or_default());
        }
    }
    route
}

/// The id under which the rejection of a duplicate ClOrdID finds its route.
const fn duplicate_of((_, hash): Id) -> Id {
    (tag::ORD_REJ_REASON, hash)
}

fn number_id(message: &Message<'_>, tag: u32) -> Option<Id> {
    Some((tag::MSG_SEQ_NUM, message.number(tag).ok()??))
}

/// A status request has the ClOrdID of its order, but must not redirect that order's fills.
fn text_id(message: &Message<'_>, is_status: bool) -> Option<Id> {
    let (tag, value) = ID_TAGS.into_iter().find_map(|tag| Some((tag, message.get(tag)?)))?;
    let tag = if is_status && tag == tag::CL_ORD_ID { tag::ORD_STATUS_REQ_ID } else { tag };
    Some((tag, id_hash(value)))
}
