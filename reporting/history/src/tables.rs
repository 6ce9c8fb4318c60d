//! The definitions of all tables. The statements that create them in SQLite and PostgreSQL (`crate::ddl`) and
//! the lists in docs/reference/sql-tables.md are generated from here.
//!
//! Ids, sequences and stamps increase together. Of two orders, two lists or two trades of an instrument, the
//! one with the higher id came later.

mod definition;
mod futures;
mod short_sales;

use definition::{ACCOUNT, SEQUENCE, SYMBOL, amount, flag, integer, number, text, time};
pub use definition::{Column, Index, Kind, Table};
pub use futures::*;
pub use short_sales::*;

/// The version of these definitions. A new version may add tables, and nullable columns at the end of
/// a table; `crate::migrate` derives the migration from their field `since`.
pub const SCHEMA_VERSION: u32 = 5;

/// The name under which the tables know the exchange's own account: it collects commissions, is the other
/// side of deposits and withdrawals, and so makes every asset's changes sum to zero.
pub const EXCHANGE: &str = "";

/// The table with this name.
pub fn table(name: &str) -> Option<&'static Table> {
    TABLES.iter().copied().find(|table| table.name == name)
}

pub const TABLES: &[&Table] = &[
    &ORDERS,
    &EXECUTIONS,
    &TRADES,
    &LEDGER,
    &TRANSFERS,
    &BALANCES,
    &CANDLES,
    &DAILY,
    &DAILY_REJECTIONS,
    &TRADING_DAYS,
    &REJECTIONS,
    &ORDER_LISTS,
    &PREVENTED_MATCHES,
    &AMENDMENTS,
    &LOANS,
    &LOAN_CHANGES,
    &BORROW_FEES,
    &MARGIN_CALLS,
    &BUY_INS,
    &POSITIONS,
    &POSITION_CHANGES,
    &FUNDING,
    &LIQUIDATIONS,
    &ALGO_ORDERS,
    &MARK_PRICES,
    &MARK_CHANGES,
    &CONTRACTS,
    &INSTRUMENTS,
    &ASSETS,
    &ACCOUNTS,
    &PROGRESS,
];

pub const ORDERS: Table = Table {
    name: "orders",
    since: 1,
    about: "An accepted order, in its current state.",
    columns: &[
        integer("order_id", "id of the order, over all symbols"),
        ACCOUNT,
        SYMBOL,
        text("client_order_id", "the id that its owner gave it"),
        text("side", "BUY, SELL"),
        text("type", "LIMIT, MARKET …"),
        text("time_in_force", "GTC, IOC, FOK, DAY, GTD, OPG, CLS"),
        text(
            "status",
            "NEW, PARTIALLY_FILLED or PENDING_NEW while the order is open; then FILLED, CANCELED, \
            EXPIRED, EXPIRED_IN_MATCH or REJECTED",
        ),
        number("price", "limit price; 0: none"),
        number("stop_price", "0: none"),
        number("quantity", "of the base asset; 0 for an order by quote quantity"),
        number("quote_quantity", "of the quote asset; 0 for an order by base quantity"),
        number("executed_quantity", "filled so far, of the base asset"),
        amount("executed_quote", "filled so far, of the quote asset"),
        number("prevented_quantity", "what self-trade prevention took off, of the base asset"),
        integer("prevented_match_id", "the latest match that self-trade prevention stopped")
            .nullable(),
        text(
            "self_trade_prevention",
            "NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH, DECREMENT, TRANSFER",
        ),
        time("created", "when it was accepted"),
        time("updated", "when it changed last"),
        time("working_since", "since when it trades or rests; NULL while it waits").nullable(),
        text("close_reason", "why it was closed without being filled").nullable(),
        text("refusal", "why it was rejected on activation, as in `rejections`").nullable(),
        integer("order_list_id", "the order list that it belongs to").nullable(),
        integer("strategy_id", "a label that the client sent with the order").nullable(),
        integer("strategy_type", "a label that the client sent with the order").nullable(),
        number("iceberg_quantity", "the part that the book shows; 0: all"),
        integer("trailing_delta", "basis points").nullable(),
        time("trailing_since", "since when a trailing stop follows the price").nullable(),
        text("peg", "PRIMARY_PEG, MARKET_PEG").nullable(),
        integer("peg_level", "price levels deeper into the book than the best").nullable(),
        number("pegged_price", "the price that its peg gave; 0: not pegged, or not yet"),
        text("position_side", "on a contract: BOTH, LONG, SHORT").of_contracts(),
        flag("is_reduce_only", "on a contract: it can only reduce the position").of_contracts(),
        text("source", "on a contract: client, algo, liquidation, delisting, deleveraging")
            .of_contracts(),
        integer("algo_id", "the algo order that placed it").of_contracts(),
        text("expire_date", "the last trading date of a GTD order").added_in(4),
        text("short_sale", "SHORT, SHORT_EXEMPT").added_in(4),
        text("customer_account", "its owner's name for a customer: Account (1) in FIX").added_in(4),
    ],
    key: &["order_id"],
    is_append_only: false,
    indexes: &[
        Index {
            name: "orders_by_account",
            columns: &["account", "symbol", "order_id"],
            only: None,
        },
        Index { name: "orders_open", columns: &["order_id"], only: Some(IS_OPEN) },
    ],
};

/// Holds for open orders.
pub const IS_OPEN: &str = "status IN ('NEW', 'PARTIALLY_FILLED', 'PENDING_NEW')";

/// Holds for open order lists.
pub const IS_LIST_OPEN: &str = "NOT is_done";

pub const EXECUTIONS: Table = Table {
    name: "executions",
    since: 1,
    about: "One account's side of a trade, so each trade has two rows. When the insurance \
            account takes over a liquidated position, the takeover has one row here and none in \
            `trades`.",
    columns: &[
        ACCOUNT,
        SYMBOL,
        integer("trade_id", "id of the trade; each symbol has its own ids"),
        flag("is_maker", "its order rested in the book"),
        integer("order_id", "the owner's order"),
        integer("order_list_id", "the order list that the order belongs to").nullable(),
        integer("execution_id", "id of this order update; each symbol has its own ids"),
        text("side", "BUY, SELL"),
        number("price", "of one unit of the base asset"),
        number("quantity", "of the base asset"),
        amount("quote_quantity", "price × quantity, cut to 8 decimals"),
        amount("commission", "paid to the exchange"),
        text(
            "commission_asset",
            "the asset that was received, the quote asset, or BNB; on a contract its wallet",
        ),
        time("time", "of the trade"),
        SEQUENCE,
        text("position_side", "on a contract: BOTH, LONG, SHORT").of_contracts(),
        amount("realized_profit", "on a contract, before commission").of_contracts(),
    ],
    // Both sides of a trade may be one account's, and in an auction both can be makers.
    key: &["account", "symbol", "trade_id", "execution_id"],
    is_append_only: true,
    indexes: &[Index { name: "executions_by_order", columns: &["order_id"], only: None }],
};

pub const TRADES: Table = Table {
    name: "trades",
    since: 1,
    about: "A trade, as everybody may see it.",
    columns: &[
        SYMBOL,
        integer("trade_id", "increases for each symbol, and may have gaps"),
        integer("aggregate_trade_id", "one for trades in a row of one taker at one price"),
        number("price", "of one unit of the base asset"),
        number("quantity", "of the base asset"),
        amount("quote_quantity", "price × quantity, cut to 8 decimals"),
        text("taker_side", "BUY, SELL"),
        integer("maker_order_id", "the order that rested"),
        integer("taker_order_id", "the order that matched it"),
        time("time", "of the trade"),
        SEQUENCE,
    ],
    key: &["symbol", "trade_id"],
    is_append_only: true,
    indexes: &[],
};

pub const LEDGER: Table = Table {
    name: "ledger",
    since: 1,
    about: "A change of a balance. The changes of an asset sum to zero over all accounts, the exchange's own \
            (named '') included.",
    columns: &[
        ACCOUNT,
        text("asset", "what changed"),
        SEQUENCE,
        integer("line", "counts the changes of one command"),
        text(
            "cause",
            "deposit, withdrawal; trade, commission, prevented match; order, close: what an order holds; \
             opening: what there was before the first command; loan, repayment, borrow fee; for futures: wallet transfer, realized profit, \
             commission, funding, insurance, and margin, which moves between free and locked",
        ),
        amount("change", "of free and locked together"),
        amount("free", "afterwards"),
        amount("locked", "held by open orders or isolated positions afterwards"),
        text("symbol", "of the trade or order").nullable(),
        integer("order_id", "the order that holds or released it").nullable(),
        integer("trade_id", "the trade that moved it").nullable(),
        time("time", "of the change"),
    ],
    key: &["account", "asset", "sequence", "line"],
    is_append_only: true,
    indexes: &[],
};

pub const TRANSFERS: Table = Table {
    name: "transfers",
    since: 1,
    about: "A deposit or withdrawal.",
    columns: &[
        text("transfer_id", "the id that was given with it"),
        ACCOUNT,
        text("asset", "what was moved"),
        text("direction", "DEPOSIT, WITHDRAWAL"),
        amount("amount", "always positive"),
        time("time", "of the transfer"),
        SEQUENCE,
    ],
    key: &["transfer_id"],
    is_append_only: true,
    indexes: &[Index {
        name: "transfers_by_account",
        columns: &["account", "sequence"],
        only: None,
    }],
};

pub const BALANCES: Table = Table {
    name: "balances",
    since: 1,
    about: "What an account has of an asset now.",
    columns: &[
        ACCOUNT,
        text("asset", "the asset"),
        amount(
            "free",
            "may be used, or the cross wallet; below zero for the exchange's own account ('')",
        ),
        amount("locked", "held by open orders or isolated positions"),
        time("updated", "when it changed last"),
    ],
    key: &["account", "asset"],
    is_append_only: false,
    indexes: &[],
};

pub const CANDLES: Table = Table {
    name: "candles",
    since: 1,
    about: "What was traded in a period, in UTC. A period without trades has no row.",
    columns: &[
        SYMBOL,
        text("interval", "1m, 1h, 1d"),
        time("opened", "when the period begins"),
        number("open", "price of the first trade"),
        number("high", "highest price"),
        number("low", "lowest price"),
        number("close", "price of the last trade"),
        amount("volume", "of the base asset"),
        amount("quote_volume", "of the quote asset"),
        amount("taker_buy_volume", "of the base asset, where the taker bought"),
        amount("taker_buy_quote_volume", "of the quote asset, where the taker bought"),
        integer("trades", "how many"),
        integer("first_trade_id", "first trade of the period"),
        integer("last_trade_id", "last trade of the period"),
    ],
    key: &["symbol", "interval", "opened"],
    is_append_only: false,
    indexes: &[],
};

pub const DAILY: Table = Table {
    name: "daily",
    since: 1,
    about: "What an account did on an instrument in one day. The day is the instrument's trading \
            date if it has one, and otherwise the UTC date.",
    columns: &[
        text("day", "as in 2026-12-24"),
        ACCOUNT,
        SYMBOL,
        integer("orders", "accepted"),
        integer("closed", "closed without being filled: canceled, expired"),
        integer("executions", "its sides of trades"),
        amount("bought", "of the base asset"),
        amount("bought_quote", "paid for it, of the quote asset"),
        amount("sold", "of the base asset"),
        amount("sold_quote", "received for it, of the quote asset"),
        amount(
            "commission_base",
            "commission deducted from the base asset that was bought. Commission paid from the \
             BNB balance is in `executions`",
        ),
        amount(
            "commission_quote",
            "commission paid in the quote asset. Sales pay it. Purchases pay it on stocks, on \
             contracts, and with `fees.asset = \"quote\"`",
        ),
        number("bought_lowest", "lowest price of a purchase; 0: none"),
        number("bought_highest", "highest price of a purchase; 0: none"),
        number("sold_lowest", "lowest price of a sale; 0: none"),
        number("sold_highest", "highest price of a sale; 0: none"),
        amount("realized_profit", "on a contract, before commission").of_contracts(),
        amount("funding", "on a contract: funding received minus funding paid").of_contracts(),
        amount("insurance", "on a contract: losses that insurance covered, minus liquidation fees")
            .of_contracts(),
        integer("liquidations", "on a contract: how many").of_contracts(),
    ],
    key: &["day", "account", "symbol"],
    is_append_only: false,
    indexes: &[],
};

pub const DAILY_REJECTIONS: Table = Table {
    name: "daily_rejections",
    since: 1,
    about: "The number of rejections for one reason in one day. The day is the trading date if \
            all instruments have trading days, and otherwise the UTC date.",
    columns: &[
        text("day", "as in 2026-12-24"),
        text("reason", "as in `rejections`"),
        integer("count", "commands and parts of commands"),
    ],
    key: &["day", "reason"],
    is_append_only: false,
    indexes: &[],
};

pub const REJECTIONS: Table = Table {
    name: "rejections",
    since: 1,
    about: "A command, or a part of one, that was rejected and changed nothing.",
    columns: &[
        integer("sequence", "number of the command"),
        text("part", "command, cancel, new order"),
        text("command", "the kind of command, such as NewOrder"),
        text("reason", "why it was rejected, a reason from [rules.md](../internals/rules.md)"),
        text("account", "name of the account, if the command has one").nullable(),
        text("symbol", "the instrument, if the command has one").nullable(),
        text("client_order_id", "of the order that was to be placed, changed or canceled")
            .nullable(),
        integer("order_id", "of the order that was to be changed or canceled").nullable(),
        time("time", "of the refusal"),
    ],
    key: &["sequence", "part"],
    is_append_only: true,
    indexes: &[],
};

pub const ORDER_LISTS: Table = Table {
    name: "order_lists",
    since: 1,
    about: "A group of linked orders. Their client order ids are in `orders`.",
    columns: &[
        integer("order_list_id", "id of the list, over all symbols"),
        ACCOUNT,
        SYMBOL,
        text("type", "OCO, OTO, OTOCO, OPO, OPOCO"),
        text("list_client_order_id", "the id that its owner gave it"),
        flag("is_done", "none of its orders is open any more"),
        integer("order_id_1", "in the order in which they were placed"),
        integer("order_id_2", "the second order"),
        integer("order_id_3", "the third order").nullable(),
        time("created", "when it was accepted"),
        time("updated", "when it changed last"),
    ],
    key: &["order_list_id"],
    is_append_only: false,
    indexes: &[
        Index {
            name: "order_lists_by_account",
            columns: &["account", "order_list_id"],
            only: None,
        },
        Index { name: "order_lists_open", columns: &["order_list_id"], only: Some(IS_LIST_OPEN) },
    ],
};

pub const PREVENTED_MATCHES: Table = Table {
    name: "prevented_matches",
    since: 1,
    about: "Two orders that did not trade because one owner or trade group has both.",
    columns: &[
        SYMBOL,
        integer("prevented_match_id", "id of the match; each symbol counts from 0"),
        text("mode", "the self-trade prevention mode that decided"),
        number("price", "at which they would have traded"),
        integer("maker_order_id", "the order that rested"),
        integer("taker_order_id", "the order that matched it"),
        text("maker_account", "owner of the resting order"),
        text("taker_account", "owner of the other order"),
        integer("trade_group", "of both accounts").nullable(),
        number("maker_prevented_quantity", "taken off the resting order, of the base asset"),
        number("taker_prevented_quantity", "taken off the other order, of the base asset"),
        time("time", "of the match"),
        SEQUENCE,
    ],
    key: &["symbol", "prevented_match_id"],
    is_append_only: true,
    indexes: &[
        Index { name: "prevented_matches_by_maker", columns: &["maker_order_id"], only: None },
        Index { name: "prevented_matches_by_taker", columns: &["taker_order_id"], only: None },
    ],
};

pub const AMENDMENTS: Table = Table {
    name: "amendments",
    since: 1,
    about: "A reduction of an order's quantity in place.",
    columns: &[
        integer("order_id", "the order"),
        integer("execution_id", "id of this order update; each symbol has its own ids"),
        ACCOUNT,
        SYMBOL,
        number("quantity_before", "of the base asset"),
        number("quantity", "of the base asset"),
        text("client_order_id_before", "the client order id before the amendment"),
        text("client_order_id", "the client order id after the amendment"),
        time("time", "of the change"),
        SEQUENCE,
    ],
    key: &["order_id", "execution_id"],
    is_append_only: true,
    indexes: &[],
};

pub const INSTRUMENTS: Table = Table {
    name: "instruments",
    since: 1,
    about: "An instrument.",
    columns: &[
        SYMBOL,
        integer("instrument_id", "in the order of definition"),
        text("base_asset", "what is traded"),
        text("quote_asset", "what it is paid with"),
        text("status", "TRADING, HALT …"),
        number("tick_size", "grid of its prices; 0: none"),
        number("step_size", "grid of its quantities; 0: none"),
        time("updated", "when it changed last"),
    ],
    key: &["symbol"],
    is_append_only: false,
    indexes: &[],
};

pub const TRADING_DAYS: Table = Table {
    name: "trading_days",
    since: 4,
    about: "One trading date of an instrument whose calendar has trading days.",
    columns: &[
        text("day", "the trading date, as in 2026-12-18"),
        SYMBOL,
        flag("is_current", "it runs now, or opens next"),
        time("began", "when the previous trading day ended"),
        time("ended", "when the exchange ended it").nullable(),
        number("open", "the official open").nullable(),
        number("close", "the official close").nullable(),
        integer("trades", "number of trades"),
        amount("volume", "of the base asset"),
        amount("quote_volume", "of the quote asset"),
        integer("first_trade_id", "0 without trades"),
        integer("last_trade_id", "0 without trades"),
    ],
    key: &["day", "symbol"],
    is_append_only: false,
    indexes: &[],
};

pub const ASSETS: Table = Table {
    name: "assets",
    since: 1,
    about: "An asset.",
    columns: &[text("asset", "its name"), integer("asset_id", "in the order of definition")],
    key: &["asset"],
    is_append_only: false,
    indexes: &[],
};

pub const ACCOUNTS: Table = Table {
    name: "accounts",
    since: 1,
    about: "An account.",
    columns: &[
        ACCOUNT,
        integer("account_id", "its number, `uid` in the API"),
        integer("trade_group", "accounts of one group do not trade with one another").nullable(),
        flag("may_trade", "may place orders"),
        flag("may_deposit", "may receive deposits"),
        flag("may_withdraw", "may withdraw"),
        time("created", "when it was opened"),
        time("updated", "when its settings changed last"),
        flag("may_sell_short", "may borrow shares").added_in(5),
    ],
    key: &["account"],
    is_append_only: false,
    indexes: &[],
};

pub const PROGRESS: Table = Table {
    name: "progress",
    since: 1,
    about: "A single row that says how much of the log the tables contain. It is updated in the \
            same transaction as the other tables.",
    columns: &[
        text("log_id", "id of the exchange's log, 32 hexadecimal digits"),
        integer("schema_version", "version of these tables"),
        integer("first_sequence", "the first command that is in the tables; 1: all are"),
        integer("sequence", "the last command that is in the tables"),
        text("hash", "over all events up to there, as `outcry replay` prints it"),
        time("time", "of that command"),
    ],
    key: &["log_id"],
    is_append_only: false,
    indexes: &[],
};
