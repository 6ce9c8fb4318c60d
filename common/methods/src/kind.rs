//! The kinds of requests, such as placing or canceling an order. Fault rules, `certify` and the drills use them.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Places one order, or a batch of them.
    Place,
    /// Places orders that depend on each other, such as an OCO.
    PlaceList,
    /// Places a conditional order of futures, which has its own ids.
    PlaceConditional,
    /// Cancels an order and places another one.
    Replace,
    /// Changes an order, which keeps its id.
    Amend,
    Cancel,
    CancelConditional,
    /// Checks an order without placing it.
    Test,
    /// Changes a setting of an account, or moves its money.
    Setting,
    /// Asks for the state of an account's orders, or for its fills.
    OrderQuery,
    /// Asks for anything else of an account.
    AccountQuery,
    /// Asks for prices that a client could also get from a stream.
    PriceQuery,
    /// Asks for anything else that needs no key.
    PublicQuery,
    ListenKey,
    /// Is about the connection of the WebSocket API that sends it.
    Session,
}

impl Kind {
    /// Whether it creates an order of any kind.
    pub const fn creates_orders(self) -> bool {
        matches!(self, Kind::Place | Kind::PlaceList | Kind::PlaceConditional | Kind::Replace)
    }

    /// Whether it places, changes or cancels orders.
    pub const fn changes_orders(self) -> bool {
        self.creates_orders()
            || matches!(self, Kind::Amend | Kind::Cancel | Kind::CancelConditional)
    }
}
