//! The operations of a workload, and the outcome of replaying them.

pub use engine::OperationKind as Kind;

/// Bytes of a file's header and of each operation in it.
pub(super) const RECORD_LENGTH: usize = 32;

pub const BUY: u8 = 0;
pub const SELL: u8 = 1;

/// One operation, as it is stored in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    pub kind: Kind,
    pub side: u8,
    pub id: u64,
    /// Ticks.
    pub price: i64,
    /// Lots.
    pub quantity: u64,
}

impl Operation {
    /// Whether the operation creates an order.
    pub fn is_new(&self) -> bool {
        matches!(self.kind, Kind::Limit | Kind::ImmediateOrCancel)
    }
}

/// The outcome of some operations, by which engines are compared.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Outcome {
    pub trades: u64,
    /// Lots.
    pub volume: u64,
    /// A hash over the makers and quantities of the trades, in order.
    pub hash: u64,
}

impl Outcome {
    /// Adds one trade.
    pub fn add(&mut self, maker: u64, quantity: u64) {
        self.trades += 1;
        self.volume += quantity;
        let mixed = self.hash.rotate_left(5) ^ maker;
        self.hash = mixed.wrapping_add(quantity.wrapping_mul(0x9E37_79B9_7F4A_7C15));
    }
}

impl std::fmt::Display for Outcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Outcome { trades, volume, hash } = self;
        write!(f, "trades {trades} volume {volume} hash {hash:016x}")
    }
}
