//! The ITCH 5.0 messages that the feed uses, and their bytes.
//!
//! ```text
//!   0      1        3            5                      11
//!   | type | locate | tracking 0 | nanoseconds of a day | body |
//! ```
//! Big endian. In packets and files a length of two bytes precedes each message; the pair is a *block*.

use std::fmt;

use protocol::Side;

/// The codes of [`Body::SystemEvent`].
pub mod system_event {
    /// Start of messages, of system hours and of market hours.
    pub const START: [u8; 3] = *b"OSQ";
    /// End of market hours, of system hours and of messages.
    pub const END: [u8; 3] = *b"MEC";
}

/// The states of [`Body::TradingAction`].
pub mod trading_state {
    pub const TRADING: u8 = b'T';
    /// "Quotation only".
    pub const AUCTION: u8 = b'Q';
    pub const HALTED: u8 = b'H';
}

/// A symbol's name in ITCH: 8 ASCII characters, padded with spaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stock(pub [u8; 8]);

impl Stock {
    /// A name that does not fit becomes three characters, `~`, and the locate code in hexadecimal.
    pub fn of(symbol: &str, locate: u16) -> Stock {
        let fits =
            symbol.len() <= 8 && symbol.bytes().all(|it| it.is_ascii_graphic() && it != b'~');
        let start: String = symbol.chars().filter(char::is_ascii_alphanumeric).take(3).collect();
        let name = if fits { symbol.to_owned() } else { format!("{start}~{locate:04X}") };
        Stock(std::array::from_fn(|at| name.as_bytes().get(at).copied().unwrap_or(b' ')))
    }
}

impl fmt::Display for Stock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0.trim_ascii_end().escape_ascii().to_string())
    }
}

/// One message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Message {
    /// The instrument's id; 0 in system events.
    pub locate: u16,
    /// Nanoseconds since midnight UTC.
    pub time_ns: u64,
    pub body: Body,
}

/// A message without its header. Quantities and prices are in the symbol's [`Scale`](crate::Scale).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Body {
    /// `S`
    SystemEvent { code: u8 },
    /// `R`. The scale is in the fields Round Lot Size and ETP Leverage Factor.
    Directory { stock: Stock, shares_per_base: u32, price_decimals: u32 },
    /// `H`
    TradingAction { stock: Stock, state: u8 },
    /// `A`
    Add { reference: u64, side: Side, shares: u32, stock: Stock, price: u32 },
    /// `E`, or with a price `C`: the order was not the first one at the best price.
    Executed { reference: u64, shares: u32, match_number: u64, price: Option<u32> },
    /// `X`
    Cancel { reference: u64, shares: u32 },
    /// `D`
    Delete { reference: u64 },
    /// `P`: a trade of an order that is not displayed. The side is the maker's.
    Trade { side: Side, shares: u32, stock: Stock, price: u32, match_number: u64 },
    /// `Q`: all trades of an auction.
    Cross { shares: u64, stock: Stock, price: u32, match_number: u64, kind: u8 },
    /// `I`: the indicative result of an auction.
    Imbalance { paired: u64, surplus: u64, direction: u8, stock: Stock, price: u32, kind: u8 },
}

/// Bytes that are not what the protocol allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Malformed(pub &'static str);

fn side_code(side: Side) -> [u8; 1] {
    if side == Side::Buy { *b"B" } else { *b"S" }
}

impl Message {
    /// Appends the message with its length.
    pub fn encode_block(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend([0, 0]);
        self.encode(out);
        // No message has more than 50 bytes.
        out[start + 1] = (out.len() - start - 2) as u8;
    }

    /// Appends the message.
    pub fn encode(&self, out: &mut Vec<u8>) {
        let mut put = |kind: u8, fields: &[&[u8]]| {
            out.push(kind);
            out.extend(self.locate.to_be_bytes());
            out.extend((self.time_ns & ((1 << 48) - 1)).to_be_bytes());
            fields.iter().for_each(|field| out.extend_from_slice(field));
        };
        let (long, short) = (u64::to_be_bytes, u32::to_be_bytes);
        match self.body {
            Body::SystemEvent { code } => put(b'S', &[&[code]]),
            // Not round lots only, common stock, a test issue, no exchange-traded product.
            Body::Directory { stock, shares_per_base, price_decimals } => put(
                b'R',
                &[
                    &stock.0,
                    b"  ",
                    &short(shares_per_base),
                    b"NCZ T   N",
                    &short(price_decimals),
                    b"N",
                ],
            ),
            Body::TradingAction { stock, state } => put(b'H', &[&stock.0, &[state], b"     "]),
            Body::Add { reference, side, shares, stock, price } => {
                put(
                    b'A',
                    &[&long(reference), &side_code(side), &short(shares), &stock.0, &short(price)],
                );
            }
            Body::Executed { reference, shares, match_number, price: None } => {
                put(b'E', &[&long(reference), &short(shares), &long(match_number)]);
            }
            Body::Executed { reference, shares, match_number, price: Some(price) } => {
                put(
                    b'C',
                    &[&long(reference), &short(shares), &long(match_number), b"Y", &short(price)],
                );
            }
            Body::Cancel { reference, shares } => put(b'X', &[&long(reference), &short(shares)]),
            Body::Delete { reference } => put(b'D', &[&long(reference)]),
            Body::Trade { side, shares, stock, price, match_number } => put(
                b'P',
                &[
                    &long(0),
                    &side_code(side),
                    &short(shares),
                    &stock.0,
                    &short(price),
                    &long(match_number),
                ],
            ),
            Body::Cross { shares, stock, price, match_number, kind } => {
                put(b'Q', &[&long(shares), &stock.0, &short(price), &long(match_number), &[kind]]);
            }
            Body::Imbalance { paired, surplus, direction, stock, price, kind } => {
                let price = &short(price);
                put(
                    b'I',
                    &[
                        &long(paired),
                        &long(surplus),
                        &[direction],
                        &stock.0,
                        price,
                        price,
                        price,
                        &[kind, b' '],
                    ],
                );
            }
        }
    }

    /// Reads one message, without its length.
    pub fn decode(bytes: &[u8]) -> Result<Message, Malformed> {
        let mut fields = Fields(bytes);
        let (kind, locate) = (fields.byte()?, u16::from_be_bytes(fields.take()?));
        let time_ns = fields.long()? & ((1 << 48) - 1);
        let body = fields.body(kind)?;
        match fields.0.is_empty() {
            true => Ok(Message { locate, time_ns, body }),
            false => Err(Malformed("an ITCH message is too long for its type")),
        }
    }
}

/// The unread bytes of a message.
struct Fields<'a>(&'a [u8]);

impl Fields<'_> {
    fn body(&mut self, kind: u8) -> Result<Body, Malformed> {
        Ok(match kind {
            b'S' => Body::SystemEvent { code: self.byte()? },
            b'R' => Body::Directory {
                stock: self.stock()?,
                shares_per_base: self.skip::<2>()?.short()?,
                price_decimals: self
                    .skip::<9>()?
                    .short()
                    .and_then(|it| self.skip::<1>().map(|_| it))?,
            },
            b'H' => Body::TradingAction { stock: self.stock()?, state: self.take::<6>()?[0] },
            b'A' => Body::Add {
                reference: self.long()?,
                side: self.side()?,
                shares: self.short()?,
                stock: self.stock()?,
                price: self.short()?,
            },
            b'E' | b'C' => Body::Executed {
                reference: self.long()?,
                shares: self.short()?,
                match_number: self.long()?,
                price: if kind == b'C' { Some(self.skip::<1>()?.short()?) } else { None },
            },
            b'X' => Body::Cancel { reference: self.long()?, shares: self.short()? },
            b'D' => Body::Delete { reference: self.long()? },
            b'P' => Body::Trade {
                side: self.skip::<8>()?.side()?,
                shares: self.short()?,
                stock: self.stock()?,
                price: self.short()?,
                match_number: self.long()?,
            },
            b'Q' => Body::Cross {
                shares: self.long()?,
                stock: self.stock()?,
                price: self.short()?,
                match_number: self.long()?,
                kind: self.byte()?,
            },
            b'I' => Body::Imbalance {
                paired: self.long()?,
                surplus: self.long()?,
                direction: self.byte()?,
                stock: self.stock()?,
                price: self.skip::<8>()?.short()?,
                kind: self.take::<2>()?[0],
            },
            _ => return Err(Malformed("an ITCH message has a type that this feed does not use")),
        })
    }

    fn take<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let too_short = Malformed("an ITCH message is too short for its type");
        let (field, rest) = self.0.split_first_chunk().ok_or(too_short)?;
        self.0 = rest;
        Ok(*field)
    }

    fn skip<const N: usize>(&mut self) -> Result<&mut Self, Malformed> {
        self.take::<N>()?;
        Ok(self)
    }

    fn byte(&mut self) -> Result<u8, Malformed> {
        self.take().map(u8::from_be_bytes)
    }

    fn short(&mut self) -> Result<u32, Malformed> {
        self.take().map(u32::from_be_bytes)
    }

    fn long(&mut self) -> Result<u64, Malformed> {
        self.take().map(u64::from_be_bytes)
    }

    fn stock(&mut self) -> Result<Stock, Malformed> {
        self.take().map(Stock)
    }

    fn side(&mut self) -> Result<Side, Malformed> {
        match self.byte()? {
            b'B' => Ok(Side::Buy),
            b'S' => Ok(Side::Sell),
            _ => Err(Malformed("an ITCH message has a side other than B and S")),
        }
    }
}

/// Returns the content of each block. It ends after an error.
pub fn blocks(mut bytes: &[u8]) -> impl Iterator<Item = Result<&[u8], Malformed>> {
    std::iter::from_fn(move || {
        let all = Some(std::mem::take(&mut bytes)).filter(|it| !it.is_empty())?;
        let split = all
            .split_first_chunk()
            .and_then(|(length, rest)| rest.split_at_checked(u16::from_be_bytes(*length).into()));
        let Some((block, rest)) = split else {
            return Some(Err(Malformed("a message is cut off")));
        };
        bytes = rest;
        Some(Ok(block))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_the_lengths_of_the_specification_and_are_read_back() {
        let (stock, side, reference, shares, price) =
            (Stock::of("AB", 1), Side::Sell, 1 << 62, 7, 9);
        let (match_number, kind) = (3, b'O');
        for (body, letter, length) in [
            (Body::SystemEvent { code: b'O' }, 'S', 12),
            (Body::Directory { stock, shares_per_base: 100, price_decimals: 4 }, 'R', 39),
            (Body::TradingAction { stock, state: b'T' }, 'H', 25),
            (Body::Add { reference, side, shares, stock, price }, 'A', 36),
            (Body::Executed { reference, shares, match_number, price: None }, 'E', 31),
            (Body::Executed { reference, shares, match_number, price: Some(price) }, 'C', 36),
            (Body::Cancel { reference, shares }, 'X', 23),
            (Body::Delete { reference }, 'D', 19),
            (Body::Trade { side, shares, stock, price, match_number }, 'P', 44),
            (Body::Cross { shares: 5, stock, price, match_number, kind }, 'Q', 40),
            (
                Body::Imbalance { paired: 1, surplus: 2, direction: b'B', stock, price, kind },
                'I',
                50,
            ),
        ] {
            let (message, mut bytes) =
                (Message { locate: 258, time_ns: 86_399 << 30, body }, Vec::new());
            message.encode_block(&mut bytes);
            assert_eq!(bytes[..7], [0, length, letter as u8, 1, 2, 0, 0]);
            assert_eq!(Message::decode(&bytes[2..]), Ok(message));
            assert!(Message::decode(&bytes[2..bytes.len() - 1]).is_err(), "{letter}");
            assert!(Message::decode(&[&bytes[2..], &[0]].concat()).is_err(), "{letter}");
        }
    }

    #[test]
    fn names_that_do_not_fit_stay_distinct() {
        let name = |symbol| Stock::of(symbol, 0x1a).to_string();
        assert_eq!(
            ["DOGEUSDT", "1000SATSUSDT", "币安人生USDT", "１２３", "ABC~001B"].map(name),
            ["DOGEUSDT", "100~001A", "USD~001A", "~001A", "ABC~001A"]
        );
    }
}
