//! The messages of a snapshot transfer within a cluster. The receiver requests one part at a time.
//!
//! ```text
//!   0     1           9        17            25
//!   | 129 | snapshot  | offset | first index |             request; snapshot 0: the newest
//!   | 130 | snapshot  | offset | length      | part …      response; length 0: there is none
//! ```
//! `first index` is where the leader's log begins: the snapshot must reach it. A response without a part says that the
//! snapshot is being prepared, and the receiver asks again.

use store::Fields;

/// The first byte of these messages. [`super::health_exchange`] uses 128.
const REQUEST: u8 = 129;
const RESPONSE: u8 = 130;
/// A message can carry at most 2 MiB.
pub(super) const PART_BYTES: usize = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Request {
    /// The sender's number for the transfer.
    pub(super) snapshot: u64,
    pub(super) offset: u64,
    pub(super) first_index: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Response<'a> {
    pub(super) snapshot: u64,
    pub(super) offset: u64,
    /// That of the whole transfer.
    pub(super) length: u64,
    pub(super) part: &'a [u8],
}

impl Request {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode(REQUEST, [self.snapshot, self.offset, self.first_index], &[])
    }

    pub(super) fn decode(message: &[u8]) -> Option<Request> {
        let ([snapshot, offset, first_index], _) = decode(REQUEST, message)?;
        Some(Request { snapshot, offset, first_index })
    }
}

impl<'a> Response<'a> {
    pub(super) const NO_SNAPSHOT: Response<'static> =
        Response { snapshot: 0, offset: 0, length: 0, part: &[] };
    /// The length is not known yet, but 0 would mean that there is no snapshot.
    pub(super) const PREPARING: Response<'static> = Response { length: 1, ..Response::NO_SNAPSHOT };

    pub(super) fn encode(&self) -> Vec<u8> {
        encode(RESPONSE, [self.snapshot, self.offset, self.length], self.part)
    }

    pub(super) fn decode(message: &'a [u8]) -> Option<Response<'a>> {
        let ([snapshot, offset, length], part) = decode(RESPONSE, message)?;
        Some(Response { snapshot, offset, length, part })
    }
}

pub(super) fn is_transfer_message(message: &[u8]) -> bool {
    matches!(message.first(), Some(&(REQUEST | RESPONSE)))
}

fn encode(kind: u8, numbers: [u64; 3], rest: &[u8]) -> Vec<u8> {
    [&[kind], numbers.map(u64::to_le_bytes).as_flattened(), rest].concat()
}

fn decode(kind: u8, message: &[u8]) -> Option<([u64; 3], &[u8])> {
    let mut fields = Fields::new(message.strip_prefix(&[kind])?);
    let numbers = [fields.u64()?, fields.u64()?, fields.u64()?];
    Some((numbers, fields.rest()))
}
