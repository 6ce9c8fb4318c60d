//! The messages of a standby's link. Each is a byte for its kind, then numbers as u64, then bytes if it has any.
//! A reader ignores what follows the numbers that it knows.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::epoch::{Epochs, Fenced, PROMOTIONS_MAX, Promoted};
use protocol::{Sequence, Stamp};
use status::FollowState;
use store::{Fields, Tail};

const STATUS: u8 = 1;
const COMPARE: u8 = 2;
const FOLLOW: u8 = 3;
const COMPARED: u8 = 4;
const FRAMES: u8 = 5;
const FENCE: u8 = 6;
const FETCH_SNAPSHOT: u8 = 7;
const SNAPSHOT_PART: u8 = 8;

/// These are sent as their index.
const COMPARISONS: [Comparison; 4] =
    [Comparison::Same, Comparison::Other, Comparison::Missing, Comparison::Ahead];
const FOLLOW_STATES: [FollowState; 5] = [
    FollowState::Disconnected,
    FollowState::Following,
    FollowState::FetchingSnapshot,
    FollowState::Diverged,
    FollowState::TooOld,
];

/// The end of a frame. Stamps are in nanoseconds, so logs that have diverged share no later point.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct LogPoint {
    pub(super) index: u64,
    pub(super) position: u64,
    pub(super) sequence: u64,
    pub(super) stamp: u64,
}

impl LogPoint {
    pub(super) fn of(tail: &Tail) -> LogPoint {
        let Tail { index, position, sequence, stamp, .. } = *tail;
        LogPoint { index, position, sequence, stamp }
    }

    pub(super) fn of_status(status: &replication::Status) -> LogPoint {
        let replication::FrameEnd { index, position, sequence } = status.tail;
        LogPoint { index, position, sequence, stamp: status.tail_stamp }
    }
}

/// How a point relates to the primary's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Comparison {
    Same,
    Other,
    /// Retention has removed that part.
    Missing,
    /// The same, but this node remembers that it has sent that point. It is encoded as `Missing` and a further 1.
    Removed,
    /// This node has not got that far yet.
    Ahead,
}

/// What each end sends several times a second.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct PeerStatus {
    /// 0 unless it is a standby.
    pub(super) standby_id: u64,
    /// False on a node that has no leader, or is catching up.
    pub(super) is_current: bool,
    pub(super) is_leader: bool,
    /// It has links to two sites that were promoted independently.
    pub(super) sees_split: bool,
    pub(super) rules: u64,
    /// The committed end of its log.
    pub(super) position: u64,
    pub(super) sequence: u64,
    /// The sender's clock; the newest such value that it has received, and how long ago that was.
    pub(super) sent_at: Duration,
    pub(super) echo: Duration,
    pub(super) echo_held: Duration,
    /// Of a standby.
    pub(super) state: FollowState,
    pub(super) lag: Duration,
    /// A recent command, and the hash of all events up to it.
    pub(super) hash: (u64, u64),
    pub(super) epochs: Epochs,
    /// The sender's wall clock at `sent_at`, in milliseconds.
    pub(super) wall_ms: u64,
    /// The port of its `standby.listen`, or 0.
    pub(super) listen_port: u64,
    /// The settings that sites compare. Only the first status of a connection has them.
    pub(super) settings: BTreeMap<String, String>,
}

impl PeerStatus {
    pub(super) fn is_standby(&self) -> bool {
        self.standby_id != 0
    }

    pub(super) fn is_trading(&self) -> bool {
        !self.is_standby() && self.epochs.fence.is_none()
    }

    fn numbers(&self) -> Vec<u64> {
        let micros = |duration: Duration| duration.as_micros() as u64;
        let mut numbers = vec![
            self.standby_id,
            self.is_current.into(),
            self.is_leader.into(),
            self.sees_split.into(),
            self.rules,
            self.position,
            self.sequence,
            micros(self.sent_at),
            micros(self.echo),
            micros(self.echo_held),
            index_of(&FOLLOW_STATES, &self.state),
            micros(self.lag),
            self.hash.0,
            self.hash.1,
            self.epochs.fence.map_or(0, |fence| fence.sequence.0),
            self.epochs.fence.map_or(0, |fence| fence.successor),
            self.epochs.promotions.len() as u64,
        ];
        for Promoted { sequence, epoch, complete_until, id_gap } in &self.epochs.promotions {
            numbers.extend([sequence.0, *epoch, complete_until.0, *id_gap]);
        }
        numbers.extend([self.wall_ms, self.listen_port]);
        numbers
    }

    /// A count, and then each name and value with its length.
    fn settings_bytes(&self) -> Vec<u8> {
        let mut bytes = (self.settings.len() as u64).to_le_bytes().to_vec();
        for text in self.settings.iter().flat_map(|(name, value)| [name, value]) {
            bytes.extend((text.len() as u64).to_le_bytes());
            bytes.extend(text.bytes());
        }
        bytes
    }

    fn read(numbers: &mut Numbers<'_>) -> Option<PeerStatus> {
        Some(PeerStatus {
            standby_id: numbers.next()?,
            is_current: numbers.next()? != 0,
            is_leader: numbers.next()? != 0,
            sees_split: numbers.next()? != 0,
            rules: numbers.next()?,
            position: numbers.next()?,
            sequence: numbers.next()?,
            sent_at: Duration::from_micros(numbers.next()?),
            echo: Duration::from_micros(numbers.next()?),
            echo_held: Duration::from_micros(numbers.next()?),
            state: numbers.one_of(&FOLLOW_STATES)?,
            lag: Duration::from_micros(numbers.next()?),
            hash: (numbers.next()?, numbers.next()?),
            epochs: numbers.epochs()?,
            wall_ms: numbers.next()?,
            listen_port: numbers.next()?,
            settings: numbers.settings()?,
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Message {
    Status(Box<PeerStatus>),
    Compare(LogPoint),
    /// As `Compare`. If the point is in the log, the frames after it follow the response.
    Follow(LogPoint),
    Compared(Comparison),
    Frames(Vec<u8>),
    /// Asks the primary to stop trading, for a switchover to this epoch.
    Fence {
        successor: u64,
    },
    FetchSnapshot,
    SnapshotPart {
        total_bytes: u64,
        bytes: Vec<u8>,
    },
}

impl Message {
    pub(super) fn encode(&self) -> Vec<u8> {
        let of_point =
            |point: &LogPoint| vec![point.index, point.position, point.sequence, point.stamp];
        let (kind, numbers, bytes): (u8, Vec<u64>, &[u8]) = match self {
            Message::Status(status) => (STATUS, status.numbers(), &status.settings_bytes()),
            Message::Compare(point) => (COMPARE, of_point(point), &[]),
            Message::Follow(point) => (FOLLOW, of_point(point), &[]),
            Message::Compared(Comparison::Removed) => {
                (COMPARED, vec![index_of(&COMPARISONS, &Comparison::Missing), 1], &[])
            }
            Message::Compared(result) => (COMPARED, vec![index_of(&COMPARISONS, result)], &[]),
            Message::Frames(frames) => (FRAMES, Vec::new(), frames),
            Message::Fence { successor } => (FENCE, vec![*successor], &[]),
            Message::FetchSnapshot => (FETCH_SNAPSHOT, Vec::new(), &[]),
            Message::SnapshotPart { total_bytes, bytes } => {
                (SNAPSHOT_PART, vec![*total_bytes], bytes)
            }
        };
        let mut message = vec![kind];
        message.extend(numbers.into_iter().flat_map(u64::to_le_bytes));
        message.extend_from_slice(bytes);
        message
    }

    pub(super) fn decode(message: &[u8]) -> Option<Message> {
        let (kind, rest) = message.split_first()?;
        let mut numbers = Numbers(Fields::new(rest));
        Some(match *kind {
            STATUS => Message::Status(Box::new(PeerStatus::read(&mut numbers)?)),
            COMPARE => Message::Compare(numbers.point()?),
            FOLLOW => Message::Follow(numbers.point()?),
            COMPARED => match (numbers.one_of(&COMPARISONS)?, numbers.next()) {
                (Comparison::Missing, Some(1)) => Message::Compared(Comparison::Removed),
                (comparison, _) => Message::Compared(comparison),
            },
            FRAMES => Message::Frames(rest.to_vec()),
            FENCE => Message::Fence { successor: numbers.next()? },
            FETCH_SNAPSHOT => Message::FetchSnapshot,
            SNAPSHOT_PART => Message::SnapshotPart {
                total_bytes: numbers.next()?,
                bytes: numbers.0.rest().to_vec(),
            },
            _ => return None,
        })
    }
}

fn index_of<T: PartialEq>(all: &[T], value: &T) -> u64 {
    all.iter().position(|other| other == value).expect("the list has every value") as u64
}

/// The unread part of a message.
struct Numbers<'a>(Fields<'a>);

impl Numbers<'_> {
    fn next(&mut self) -> Option<u64> {
        self.0.u64()
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        all.get(usize::try_from(self.next()?).ok()?).copied()
    }

    fn text(&mut self) -> Option<String> {
        let length = usize::try_from(self.next()?).ok()?;
        String::from_utf8(self.0.bytes(length)?.to_vec()).ok()
    }

    fn settings(&mut self) -> Option<BTreeMap<String, String>> {
        let count = self.next()?;
        (0..count).map(|_| Some((self.text()?, self.text()?))).collect()
    }

    fn point(&mut self) -> Option<LogPoint> {
        Some(LogPoint {
            index: self.next()?,
            position: self.next()?,
            sequence: self.next()?,
            stamp: self.next()?,
        })
    }

    fn epochs(&mut self) -> Option<Epochs> {
        let fence = Fenced { sequence: Sequence(self.next()?), successor: self.next()? };
        let count = self.next().filter(|count| *count <= PROMOTIONS_MAX as u64)?;
        let mut promotions = Vec::new();
        for _ in 0..count {
            promotions.push(Promoted {
                sequence: Sequence(self.next()?),
                epoch: self.next()?,
                complete_until: Stamp(self.next()?),
                id_gap: self.next()?,
            });
        }
        Some(Epochs { promotions, fence: (fence.sequence.0 > 0).then_some(fence) })
    }
}

#[cfg(test)]
mod tests {
    use protocol::random::Random;

    use super::*;

    fn messages() -> Vec<Message> {
        let sequence = Sequence(9);
        let promoted = Promoted { sequence, epoch: 3, complete_until: Stamp(4), id_gap: 5 };
        let status = PeerStatus {
            standby_id: 1,
            is_current: true,
            is_leader: false,
            sees_split: true,
            rules: 2,
            position: 3,
            sequence: 4,
            sent_at: Duration::from_micros(5),
            echo: Duration::from_micros(6),
            echo_held: Duration::from_micros(7),
            state: FollowState::Diverged,
            lag: Duration::from_micros(8),
            hash: (9, 10),
            wall_ms: 11,
            listen_port: 12,
            settings: [("--seed".to_owned(), "8".to_owned())].into(),
            epochs: Epochs {
                promotions: vec![promoted],
                fence: Some(Fenced { sequence, successor: 6 }),
            },
        };
        let point = LogPoint { index: 1, position: 2, sequence: 3, stamp: 4 };
        vec![
            Message::Status(Box::new(status)),
            Message::Compare(point),
            Message::Follow(point),
            Message::Compared(Comparison::Missing),
            Message::Compared(Comparison::Removed),
            Message::Frames(vec![1, 2, 3]),
            Message::Fence { successor: 7 },
            Message::FetchSnapshot,
            Message::SnapshotPart { total_bytes: 9, bytes: vec![4, 5] },
        ]
    }

    #[test]
    fn a_message_is_read_as_written_and_no_damage_causes_a_panic() {
        let mut random = Random::new(1);
        for message in messages() {
            let bytes = message.encode();
            assert_eq!(Message::decode(&bytes).as_ref(), Some(&message));
            for end in 0..bytes.len() {
                assert_ne!(Message::decode(&bytes[..end]).as_ref(), Some(&message));
                let mut damaged = bytes.clone();
                damaged[end] ^= random.number() as u8 | 1;
                let _ = Message::decode(&damaged);
            }
        }
    }
}
