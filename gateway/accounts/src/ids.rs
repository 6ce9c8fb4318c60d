//! Client order ids and strategy types: validation, and generation of ids for orders that have none.

use protocol::command::ClientOrderId;

/// Lower strategy types are reserved for the venue.
pub const STRATEGY_TYPE_MIN: u64 = 1_000_000;

/// Whether a new id has only the characters that Binance Spot allows.
pub fn is_allowed(id: &ClientOrderId) -> bool {
    has_spot_characters(id.as_bytes())
}

/// Whether a text has only letters, digits, `-` and `_`.
pub fn has_spot_characters(text: &[u8]) -> bool {
    static ALLOWED: [bool; 256] = letters_and_digits_with(b"-_");
    text.iter().all(|byte| ALLOWED[usize::from(*byte)])
}

/// Whether an existing order may have this id. Standard FIX also accepts `.`, `:` and `/`.
pub fn may_exist(id: &ClientOrderId) -> bool {
    static ALLOWED: [bool; 256] = letters_and_digits_with(b"-_.:/");
    id.as_bytes().iter().all(|byte| ALLOWED[usize::from(*byte)])
}

/// Whether reports can repeat this name. A control character could end a field of FIX.
pub fn is_customer_account(name: &protocol::command::CustomerAccount) -> bool {
    !name.as_str().contains(protocol::text::is_hidden)
}

/// A table by byte. One lookup takes half the time of comparisons with ranges.
const fn letters_and_digits_with(mut others: &[u8]) -> [bool; 256] {
    let mut table = [false; 256];
    let mut byte = 0;
    while byte < table.len() {
        table[byte] = (byte as u8).is_ascii_alphanumeric();
        byte += 1;
    }
    while let [other, rest @ ..] = others {
        table[*other as usize] = true;
        others = rest;
    }
    table
}

/// The length and the alphabet of generated ids.
const ID_LENGTH: usize = 22;
const ID_CHARACTERS: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The numbers of values of two characters, and of four.
const PAIR: u32 = 62 * 62;
const GROUP: u64 = 62u64.pow(4);

/// The two characters of each number below [`PAIR`], the lower digit first.
static PAIRS: [[u8; 2]; PAIR as usize] = {
    let mut pairs = [[0; 2]; PAIR as usize];
    let mut number = 0;
    while number < pairs.len() {
        pairs[number] = [ID_CHARACTERS[number % 62], ID_CHARACTERS[number / 62]];
        number += 1;
    }
    pairs
};

/// Returns an id of 22 letters and digits, derived from two numbers.
pub fn id_from(first: u64, second: u64) -> ClientOrderId {
    let half = |seed: u64, number: u64| {
        characters_of(mix(seed.wrapping_add(mix(first ^ second.rotate_left(32) ^ number))))
    };
    let mut text = [0; ID_LENGTH];
    text[..ID_LENGTH / 2].copy_from_slice(&half(first, 0).as_flattened()[..ID_LENGTH / 2]);
    text[ID_LENGTH / 2..].copy_from_slice(&half(second, 1).as_flattened()[..ID_LENGTH / 2]);
    ClientOrderId::from_ascii(&text).unwrap_or(ClientOrderId::EMPTY)
}

/// Returns a number in base 62, the lowest digit first.
#[inline(always)]
fn characters_of(number: u64) -> [[u8; 2]; 6] {
    // Each division depends on the one before it, so groups of four digits are split off first.
    let low = (number % GROUP) as u32;
    let middle = (number / GROUP % GROUP) as u32;
    let high = (number / (GROUP * GROUP)) as u32;
    let pairs = [low % PAIR, low / PAIR, middle % PAIR, middle / PAIR, high % PAIR, high / PAIR];
    pairs.map(|pair| PAIRS[pair as usize])
}

/// The finaliser of SplitMix64.
pub(crate) fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}
