//! Frames: the unit of writing, checksum, replication and commit.
//!
//! A frame is a 64-byte header and a payload of records. Its checksum is **seeded with the checksum of the
//! previous frame** (or of the segment header, for the first frame of a segment). So a frame is valid only
//! after exactly the frames that preceded it when it was written: a truncated frame cannot become valid again
//! once its predecessors have been replaced.

use protocol::RollingHash;

use crate::bytes::{Fields, FieldsMut};

/// Bytes of a frame's header.
pub const FRAME_HEADER_LENGTH: usize = 64;
/// Frames and records begin at multiples of this.
pub const FRAME_ALIGNMENT: usize = 16;
/// The default maximum length of a frame.
pub const FRAME_LENGTH_MAX: usize = 1 << 20;

/// What a frame carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u16)]
pub enum FrameKind {
    Commands = 1,
    /// No records: a new leader's first frame.
    Empty = 2,
    /// A change of the cluster's members.
    Configuration = 3,
    Events = 4,
    /// A frame of a feed log. Here `ENDS_COMMAND` means that the frame ends at the end of a venue message.
    Feed = 5,
}

impl FrameKind {
    #[inline]
    fn from_u16(value: u16) -> Option<FrameKind> {
        match value {
            1 => Some(FrameKind::Commands),
            2 => Some(FrameKind::Empty),
            3 => Some(FrameKind::Configuration),
            4 => Some(FrameKind::Events),
            5 => Some(FrameKind::Feed),
            _ => None,
        }
    }
}

/// Bits about a frame. Unknown bits are kept as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FrameFlags(pub u16);

impl FrameFlags {
    /// The frame ends where a command's events end. A frame of the command log always has it.
    pub const ENDS_COMMAND: FrameFlags = FrameFlags(1);
    /// The checksum covers only the header, whose hash covers the payload. Used only in event logs.
    pub const HASHED: FrameFlags = FrameFlags(2);

    pub fn is_hashed(self) -> bool {
        self.0 & Self::HASHED.0 != 0
    }

    pub fn ends_command(self) -> bool {
        self.0 & Self::ENDS_COMMAND.0 != 0
    }
}

/// The header fields that the caller supplies. The store adds length, checksum and index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FrameMeta {
    pub kind: FrameKind,
    pub flags: FrameFlags,
    /// Records in the payload.
    pub count: u32,
    pub term: u64,
    /// The first command that the frame carries, or whose events it carries.
    pub first_sequence: u64,
    /// The last command that is complete at the end of the frame. Never decreases from frame to frame.
    pub last_sequence: u64,
    /// Nanoseconds UTC.
    pub stamp: u64,
    /// The rolling hash of events after this frame; 0 in the command log.
    pub hash: u64,
}

impl FrameMeta {
    /// A frame of the `count` commands that follow command `sequence`.
    #[inline]
    pub fn commands_after(sequence: u64, count: u32, term: u64, stamp: u64) -> FrameMeta {
        FrameMeta {
            kind: FrameKind::Commands,
            flags: FrameFlags::ENDS_COMMAND,
            count,
            term,
            first_sequence: sequence + 1,
            last_sequence: sequence + u64::from(count),
            stamp,
            hash: 0,
        }
    }
}

/// Starts every frame. Little endian.
///
/// ```text
///   0          4          8      10      12        16
///   | length   | crc32c   | kind | flags | count   |
///   16                    24                       32
///   | term                | index                  |
///   32                    40                       48
///   | first sequence      | last sequence          |
///   48                    56                       64
///   | stamp               | hash                   | records, each padded to 16 …
/// ```
///
/// `length` counts header and payload and is a multiple of 16; 0 marks the end of the segment. `crc32c`
/// covers the entire frame except itself, or only the header if [`FrameFlags::HASHED`] is set. It is seeded
/// with the previous frame's checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub struct FrameHeader {
    pub length: u32,
    pub checksum: u32,
    pub kind: FrameKind,
    pub flags: FrameFlags,
    pub count: u32,
    pub term: u64,
    pub index: u64,
    pub first_sequence: u64,
    pub last_sequence: u64,
    pub stamp: u64,
    pub hash: u64,
}

const _: () = assert!(size_of::<FrameHeader>() == FRAME_HEADER_LENGTH);
const _: () = assert!(FRAME_HEADER_LENGTH.is_multiple_of(FRAME_ALIGNMENT));

impl FrameHeader {
    pub(crate) fn new(meta: &FrameMeta, length: u32, index: u64) -> FrameHeader {
        FrameHeader {
            length,
            checksum: 0,
            kind: meta.kind,
            flags: meta.flags,
            count: meta.count,
            term: meta.term,
            index,
            first_sequence: meta.first_sequence,
            last_sequence: meta.last_sequence,
            stamp: meta.stamp,
            hash: meta.hash,
        }
    }

    /// Returns the caller-supplied fields, with which a follower can append an identical frame.
    pub fn meta(&self) -> FrameMeta {
        FrameMeta {
            kind: self.kind,
            flags: self.flags,
            count: self.count,
            term: self.term,
            first_sequence: self.first_sequence,
            last_sequence: self.last_sequence,
            stamp: self.stamp,
            hash: self.hash,
        }
    }

    /// Encodes the header. The checksum field is copied, not computed.
    #[inline]
    pub fn to_bytes(&self) -> [u8; FRAME_HEADER_LENGTH] {
        let mut bytes = [0; FRAME_HEADER_LENGTH];
        FieldsMut::new(&mut bytes)
            .u32(self.length)
            .u32(self.checksum)
            .u16(self.kind as u16)
            .u16(self.flags.0)
            .u32(self.count)
            .u64(self.term)
            .u64(self.index)
            .u64(self.first_sequence)
            .u64(self.last_sequence)
            .u64(self.stamp)
            .u64(self.hash);
        bytes
    }

    #[inline]
    fn from_bytes(bytes: &[u8; FRAME_HEADER_LENGTH]) -> Option<FrameHeader> {
        let mut fields = Fields::new(bytes);
        Some(FrameHeader {
            length: fields.u32()?,
            checksum: fields.u32()?,
            kind: FrameKind::from_u16(fields.u16()?)?,
            flags: FrameFlags(fields.u16()?),
            count: fields.u32()?,
            term: fields.u64()?,
            index: fields.u64()?,
            first_sequence: fields.u64()?,
            last_sequence: fields.u64()?,
            stamp: fields.u64()?,
            hash: fields.u64()?,
        })
    }
}

/// A frame as a reader gets it.
#[derive(Clone, Copy, Debug)]
pub struct Frame<'a> {
    pub header: FrameHeader,
    /// Where the frame begins in the log.
    pub position: u64,
    /// Records, each padded to 16 bytes by its writer.
    pub payload: &'a [u8],
}

impl Frame<'_> {
    /// Where the frame ends and the next begins.
    pub fn end(&self) -> u64 {
        self.position.saturating_add(u64::from(self.header.length))
    }
}

/// The result of parsing the start of a segment's bytes.
#[derive(Clone, Copy, Debug)]
pub enum ParseOutcome<'a> {
    /// A good frame and its payload.
    Frame(FrameHeader, &'a [u8]),
    /// Zeros or no room for a frame: the segment ends here.
    End,
    /// The bytes are not a valid successor of the previous frame, for this reason.
    Bad(&'static str),
}

/// The previous frame's checksum and hash, which seed those of the next frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seed {
    pub checksum: u32,
    pub hash: u64,
}

/// Reads the frame at the start of `bytes`, which end at the segment's end or at a cursor.
///
/// If `seed` is given, the frame is verified as the successor of that frame; otherwise it is not verified.
#[inline]
pub fn parse(bytes: &[u8], seed: Option<Seed>) -> ParseOutcome<'_> {
    let Some(head) = bytes.first_chunk::<FRAME_HEADER_LENGTH>() else { return ParseOutcome::End };
    let Some(length) = Fields::new(head).u32() else { return ParseOutcome::End };
    if length == 0 {
        return ParseOutcome::End;
    }
    let length = length as usize;
    if length < FRAME_HEADER_LENGTH || !length.is_multiple_of(FRAME_ALIGNMENT) {
        return ParseOutcome::Bad("the length of the frame is impossible");
    }
    let Some(frame) = bytes.get(..length) else {
        return ParseOutcome::Bad("the frame extends past the end of the data");
    };
    let Some(header) = FrameHeader::from_bytes(head) else {
        return ParseOutcome::Bad("the kind of the frame is unknown");
    };
    let payload = frame.get(FRAME_HEADER_LENGTH..).unwrap_or_default();
    let Some(seed) = seed else { return ParseOutcome::Frame(header, payload) };
    if checksum(seed.checksum, header.flags, frame) != header.checksum {
        return ParseOutcome::Bad("the checksum of the frame does not follow from the one before");
    }
    if header.flags.is_hashed() {
        let mut hash = RollingHash(seed.hash);
        hash.add(payload);
        if hash.0 != header.hash {
            return ParseOutcome::Bad("the events of the frame do not match its checksum");
        }
    }
    ParseOutcome::Frame(header, payload)
}

/// Computes the checksum of a complete frame whose predecessor has the checksum `seed`.
#[inline]
pub(crate) fn checksum(seed: u32, flags: FrameFlags, frame: &[u8]) -> u32 {
    let header = frame.get(..FRAME_HEADER_LENGTH).filter(|_| flags.is_hashed());
    let frame = header.unwrap_or(frame);
    let (length, rest) = frame.split_at_checked(4).unwrap_or_default();
    let covered = rest.get(4..).unwrap_or_default();
    crc32c::crc32c_append(crc32c::crc32c_append(seed, length), covered)
}

/// The next multiple of 16.
#[inline]
pub(crate) fn padded(length: usize) -> usize {
    length.next_multiple_of(FRAME_ALIGNMENT)
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    fn meta() -> FrameMeta {
        FrameMeta {
            kind: FrameKind::Events,
            flags: FrameFlags::ENDS_COMMAND,
            count: 0x0C0B_0A09,
            term: 0x1716_1514_1312_1110,
            first_sequence: 0x2726_2524_2322_2120,
            last_sequence: 0x2F2E_2D2C_2B2A_2928,
            stamp: 0x3736_3534_3332_3130,
            hash: 0x3F3E_3D3C_3B3A_3938,
        }
    }

    fn behind(checksum: u32) -> Option<Seed> {
        Some(Seed { checksum, hash: 5 })
    }

    /// A complete frame with one record, chained to `seed`.
    fn frame(seed: u32) -> Vec<u8> {
        frame_of(&meta(), seed)
    }

    fn frame_of(meta: &FrameMeta, seed: u32) -> Vec<u8> {
        let header = FrameHeader::new(meta, 80, 0x1F1E_1D1C_1B1A_1918);
        let mut bytes = [&header.to_bytes()[..], &[0xEE; 16]].concat();
        let sum = checksum(seed, meta.flags, &bytes);
        bytes[4..8].copy_from_slice(&sum.to_le_bytes());
        bytes
    }

    #[test]
    fn the_header_lies_as_in_the_picture() {
        let mut expected: Vec<u8> = (0..64).collect();
        expected[0..8].copy_from_slice(&[80, 0, 0, 0, 0, 0, 0, 0]);
        expected[8..12].copy_from_slice(&[4, 0, 1, 0]);
        expected[12..16].copy_from_slice(&[0x09, 0x0A, 0x0B, 0x0C]);
        let header = FrameHeader::new(&meta(), 80, 0x1F1E_1D1C_1B1A_1918);
        assert_eq!(header.to_bytes().to_vec(), expected);
        assert_eq!(header.meta(), meta());
    }

    #[test]
    fn a_frame_is_good_behind_its_predecessor_only() {
        let bytes = frame(7);
        let ParseOutcome::Frame(header, payload) = parse(&bytes, behind(7)) else {
            panic!("refused")
        };
        assert_eq!((header.meta(), payload), (meta(), &[0xEE; 16][..]));
        assert!(matches!(parse(&bytes, behind(8)), ParseOutcome::Bad(_)));
        assert!(matches!(parse(&bytes, None), ParseOutcome::Frame(..)));
    }

    #[test]
    fn any_flipped_bit_is_found_whichever_checksum_covers_the_payload() {
        let mut hash = RollingHash(5);
        hash.add(&[0xEE; 16]);
        let hashed = frame_of(&FrameMeta { flags: FrameFlags::HASHED, hash: hash.0, ..meta() }, 7);
        assert!(matches!(
            parse(&hashed, Some(Seed { checksum: 7, hash: 6 })),
            ParseOutcome::Bad(_)
        ));
        for mut bytes in [frame(7), hashed] {
            assert!(matches!(parse(&bytes, behind(7)), ParseOutcome::Frame(..)));
            for bit in 0..bytes.len() * 8 {
                bytes[bit / 8] ^= 1 << (bit % 8);
                assert!(matches!(parse(&bytes, behind(7)), ParseOutcome::Bad(_)), "{bit}");
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
        }
    }

    #[test]
    fn lengths_that_cannot_be_are_rejected() {
        for length in [1, 16, 48, 63, 65, 79, 96, u32::MAX, u32::MAX - 15] {
            let mut bytes = frame(7);
            bytes[..4].copy_from_slice(&u32::to_le_bytes(length));
            assert!(matches!(parse(&bytes, None), ParseOutcome::Bad(_)), "{length}");
        }
    }

    #[test]
    fn zeros_and_too_few_bytes_are_the_end() {
        for bytes in [&[][..], &[0; 63], &[0; 64], &[0; 1000], &frame(7)[..63]] {
            assert!(matches!(parse(bytes, behind(7)), ParseOutcome::End), "{} bytes", bytes.len());
        }
    }

    #[test]
    fn no_bytes_make_the_parser_panic() {
        let mut random = protocol::random::Random::new(11);
        for _ in 0..20_000 {
            let mut bytes = frame(7);
            for _ in 0..=random.below(3) {
                let at = random.below(80) as usize;
                bytes[at] = random.number() as u8;
            }
            bytes.truncate(random.below(81) as usize);
            let _ = (parse(&bytes, behind(7)), parse(&bytes, None));
        }
    }
}
