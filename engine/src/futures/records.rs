//! The snapshot records of futures. An order on a contract also has an `OrderExtraState` and a `ContractTermsSet`.

use protocol::futures::*;
use protocol::*;

record! { 0x0320, length 545,
    pub struct ContractState {
        pub defined: ContractDefined,
        pub prices: ContractPricesSet,
        pub funded_until: Stamp,
        pub mark_target: Price,
        pub follows_trades: bool,
        pub realised: Amount,
    }
}

record! { 0x0321, length 6,
    /// Present if either is set.
    pub struct FuturesAccountState {
        pub account: AccountId,
        pub is_hedged: bool,
        pub is_house: bool,
    }
}

record! { 0x0322, length 259,
    /// An account's positions and settings on a contract. Present unless they are those of a new account.
    pub struct PositionsState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// 0 until the account chooses one.
        pub leverage: u16,
        pub margin_type: MarginType,
        pub countdown: Stamp,
        /// BOTH, LONG and SHORT.
        pub positions: [Position; 3],
    }
}

record! { 0x0323, length 8,
    /// Present once an algo order was accepted.
    pub struct AlgoCountState {
        pub accepted: u64,
    }
}

record! { 0x0324, length 100,
    /// An open algo order. Those that are due come last, in the order of their queue.
    pub struct AlgoState {
        pub accepted: AlgoAccepted,
        pub is_due: bool,
        /// The extreme of a trailing stop that trails; otherwise 0.
        pub extreme: Price,
    }
}
