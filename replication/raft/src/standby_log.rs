//! Replication for a standby: it appends the frames of its primary, with their sequences, stamps and positions.

use store::Error;
use store::frame::{ParseOutcome, parse};

use crate::clock::ClockReading;
use crate::single_node::{SingleNode, TERM};
use crate::{NodeId, ProposeError, Replication, Status};

const DOES_NOT_FOLLOW: &str = "the primary has sent a frame that does not continue this log: this is a bug; \
                               the data folder is intact";
const TOO_LONG: &str =
    "a frame of the primary does not fit into a segment: set log.segment_bytes as on the primary";

/// The log of a single node that writes no ticks, and gets its frames through `step`.
pub struct StandbyLog {
    node: SingleNode,
    wall_time: u64,
    /// False after a command of its own, because the primary's frames no longer continue the log then.
    is_following: bool,
}

impl StandbyLog {
    pub fn new(node: SingleNode) -> StandbyLog {
        StandbyLog { node, wall_time: 0, is_following: true }
    }
}

impl Replication for StandbyLog {
    fn payload_length_max(&self) -> usize {
        self.node.payload_length_max()
    }

    fn is_lossless(&self) -> bool {
        true
    }

    fn is_low_on_space(&self) -> bool {
        self.node.is_low_on_space()
    }

    fn tick(&mut self, now: ClockReading) -> Result<(), Error> {
        self.wall_time = now.wall;
        self.node.log.set_time(now)
    }

    /// Only an operator's decision is proposed on a standby.
    fn propose(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError> {
        let log = &mut self.node.log;
        if log.is_stopped() {
            return Err(ProposeError::Failed(Error::Stopped));
        }
        self.is_following = false;
        log.append_commands(records, count, TERM, self.wall_time.max(log.tail().stamp));
        Ok(())
    }

    /// `frames` are whole frames, as the primary's log has them.
    fn step(&mut self, _: NodeId, mut frames: &[u8]) -> Result<(), Error> {
        let log = &mut self.node.log;
        while self.is_following && !frames.is_empty() {
            let ParseOutcome::Frame(header, payload) = parse(frames, None) else {
                return Err(Error::Cluster { what: DOES_NOT_FOLLOW });
            };
            let tail = log.tail();
            if header.index != tail.index + 1
                || header.first_sequence != tail.sequence + 1
                || header.stamp < tail.stamp
            {
                return Err(Error::Cluster { what: DOES_NOT_FOLLOW });
            }
            if payload.len() > log.frame_payload_max() {
                return Err(Error::Options { what: TOO_LONG });
            }
            // The terms of a cluster mean nothing in the folder of a single node.
            log.append(&store::FrameMeta { term: TERM, ..header.meta() }, payload);
            frames = &frames[header.length as usize..];
        }
        Ok(())
    }

    fn advance(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error> {
        self.node.advance(send)
    }

    fn status(&self) -> Status {
        self.node.status()
    }

    fn durable_position(&self) -> u64 {
        self.node.durable_position()
    }

    fn close(&mut self) -> Result<(), Error> {
        self.node.close()
    }
}
