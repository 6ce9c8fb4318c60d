//! Client order ids and strategy types: validation, and generation of ids for orders that have none.

use protocol::command::ClientOrderId;

/// Lower strategy types are reserved for the venue.
pub const STRATEGY_TYPE_MIN: u64 = 1_000_000;

/// Whether a new id has only the characters that Binance Spot allows.
pub fn is_allowed(id: &ClientOrderId) -> bool {
    id.as_bytes().iter().copied().all(is_spot_character)
}

/// Whether an existing order may have this id. Releases up to `5ab5ab2` also accepted `.`, `:` and `/`.
pub fn may_exist(id: &ClientOrderId) -> bool {
    id.as_bytes().iter().all(|byte| is_spot_character(*byte) || b".:/".contains(byte))
}

fn is_spot_character(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_')
}

/// The length and the alphabet of generated ids.
const ID_LENGTH: usize = 22;
const ID_CHARACTERS: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The number of values of four characters.
const GROUP: u64 = 62u64.pow(4);

/// Returns an id of 22 letters and digits, derived from two numbers.
pub fn id_from(first: u64, second: u64) -> ClientOrderId {
    let mut text = [0u8; ID_LENGTH];
    let generate =
        |seed: u64, half| mix(seed.wrapping_add(mix(first ^ second.rotate_left(32) ^ half)));
    for (half, digits) in [generate(first, 0), generate(second, 1)]
        .into_iter()
        .zip(text.chunks_exact_mut(ID_LENGTH / 2))
    {
        // Each division depends on the one before it, so groups of four digits are split off first.
        let groups = [half % GROUP, half / GROUP % GROUP, half / (GROUP * GROUP)];
        for (group, digits) in groups.into_iter().zip(digits.chunks_mut(4)) {
            let mut rest = group as u32;
            for digit in digits {
                *digit = ID_CHARACTERS[(rest % 62) as usize];
                rest /= 62;
            }
        }
    }
    ClientOrderId::from_ascii(&text).unwrap_or(ClientOrderId::EMPTY)
}

/// The finaliser of SplitMix64.
fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}
