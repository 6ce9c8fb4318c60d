//! The tables of futures. Amounts are in the contract's wallet, and quantities in its base asset.

use super::definition::{
    ACCOUNT, Column, Index, SEQUENCE, SYMBOL, Table, amount, flag, integer, number, text, time,
};

const POSITION_SIDE: Column = text("position_side", "BOTH, or in hedge mode LONG, SHORT");
const LINE: Column = integer("line", "counts the changes of one command");
const QUANTITY: Column = amount("quantity", "of the position; negative if it is short");
const COST: Column = amount("cost", "the notional at which it was opened, with the same sign");
const BY_ACCOUNT: &[&str] = &["account", "symbol", "sequence", "line"];

pub const POSITIONS: Table = Table {
    name: "positions",
    since: 2,
    about: "A futures position now. A closed one stays, with quantity 0.",
    columns: &[
        ACCOUNT,
        SYMBOL,
        POSITION_SIDE,
        QUANTITY,
        COST,
        amount("entry_price", "cost / quantity, cut to 8 decimals"),
        amount("isolated_wallet", "0 with cross margin"),
        amount("realized_profit", "of all time, before commission"),
        time("updated", "when it changed last"),
    ],
    key: &["account", "symbol", "position_side"],
    is_append_only: false,
    indexes: &[],
};

pub const POSITION_CHANGES: Table = Table {
    name: "position_changes",
    since: 2,
    about: "A change of a position or a payment for it, with the position afterwards.",
    columns: &[
        ACCOUNT,
        SYMBOL,
        SEQUENCE,
        LINE,
        POSITION_SIDE,
        text(
            "cause",
            "fill, funding, margin, insurance, takeover, delisting; operator, also for a position from \
             before the first command",
        ),
        QUANTITY,
        COST,
        amount("realized_profit", "of this change"),
        amount("payment", "commission, funding or insurance; negative if the account has paid"),
        integer("trade_id", "of a fill or a takeover").nullable(),
        number("mark_price", "at that moment"),
        time("time", "of the change"),
    ],
    key: BY_ACCOUNT,
    is_append_only: true,
    indexes: &[],
};

pub const FUNDING: Table = Table {
    name: "funding",
    since: 2,
    about: "A funding payment of one position.",
    columns: &[
        ACCOUNT,
        SYMBOL,
        SEQUENCE,
        LINE,
        POSITION_SIDE,
        QUANTITY,
        number("mark_price", "at which the position was valued"),
        amount("rate", "0.0001 is 0.01 %; if it is positive, long positions pay"),
        amount("amount", "received; negative if the account has paid"),
        time("funding_time", "for which it was due"),
        time("time", "of the payment"),
    ],
    key: BY_ACCOUNT,
    is_append_only: true,
    indexes: &[],
};

pub const LIQUIDATIONS: Table = Table {
    name: "liquidations",
    since: 2,
    about: "The liquidation of one position.",
    columns: &[
        ACCOUNT,
        SYMBOL,
        SEQUENCE,
        LINE,
        POSITION_SIDE,
        text("margin_type", "CROSSED, ISOLATED"),
        QUANTITY,
        number("mark_price", "at that moment"),
        number("bankruptcy_price", "the limit of the liquidation order"),
        amount("equity", "of the isolated position, or of all cross positions together"),
        amount("maintenance_margin", "of the same; the equity was below it"),
        integer("order_id", "the liquidation order").nullable(),
        amount("taken_over", "the quantity that the insurance account took"),
        amount("fee", "paid to the insurance account"),
        amount("insurance_cover", "paid by the insurance account for a loss beyond the wallet"),
        time("time", "of the liquidation"),
    ],
    key: BY_ACCOUNT,
    is_append_only: true,
    indexes: &[],
};

/// Holds for algo orders that may still change.
pub const IS_ALGO_OPEN: &str = "status IN ('NEW', 'TRIGGERED')";

pub const ALGO_ORDERS: Table = Table {
    name: "algo_orders",
    since: 2,
    about: "A conditional order on a contract, in its current state.",
    columns: &[
        integer("algo_id", "id of the algo order, over all contracts"),
        ACCOUNT,
        SYMBOL,
        text("client_algo_id", "the id that its owner gave it"),
        text("side", "BUY, SELL"),
        POSITION_SIDE,
        text("type", "STOP, STOP_MARKET, TAKE_PROFIT, TAKE_PROFIT_MARKET, TRAILING_STOP_MARKET"),
        text("working_type", "the price that it watches: CONTRACT_PRICE, MARK_PRICE"),
        text("time_in_force", "GTC, IOC, FOK, GTX"),
        number("quantity", "0 if it closes the position"),
        number("price", "limit price; 0: none"),
        number("trigger_price", "of a trailing stop: its activation price; 0: none"),
        integer("callback_rate", "of a trailing stop, in basis points").nullable(),
        flag("is_reduce_only", "as requested"),
        flag("closes_position", "it closes the whole position"),
        text("status", "NEW, TRIGGERED: open; FINISHED, CANCELED, EXPIRED, REJECTED"),
        integer("order_id", "the order that it has placed").nullable(),
        text("refusal", "why its order was rejected, as in `rejections`").nullable(),
        time("created", "when it was accepted"),
        time("updated", "when it changed last"),
    ],
    key: &["algo_id"],
    is_append_only: false,
    indexes: &[Index { name: "algo_orders_open", columns: &["algo_id"], only: Some(IS_ALGO_OPEN) }],
};

pub const MARK_PRICES: Table = Table {
    name: "mark_prices",
    since: 2,
    about: "The last prices of a contract in a minute. A minute without a change has no row.",
    columns: &[
        SYMBOL,
        time("opened", "when the minute begins"),
        number("mark_price", "at which positions are valued"),
        number("index_price", "of the underlying market"),
        amount("funding_rate", "of the next payment"),
        time("updated", "when these were set"),
    ],
    key: &["symbol", "opened"],
    is_append_only: false,
    indexes: &[],
};

pub const MARK_CHANGES: Table = Table {
    name: "mark_changes",
    since: 3,
    about: "Each new mark price of a contract.",
    columns: &[
        SYMBOL,
        SEQUENCE,
        integer("number", "counts the new marks of the command, from 1"),
        number("mark_price", "at which positions are valued"),
        time("time", "when it was set"),
    ],
    key: &["symbol", "time", "sequence", "number"],
    is_append_only: true,
    indexes: &[],
};

pub const CONTRACTS: Table = Table {
    name: "contracts",
    since: 2,
    about: "An instrument that is a futures contract. Instruments without a row here are spot.",
    columns: &[
        SYMBOL,
        text("api_symbol", "its name on `/fapi`"),
        text("wallet", "the asset of its margin and profit"),
    ],
    key: &["symbol"],
    is_append_only: false,
    indexes: &[],
};
