//! The tables of short sales.

use super::definition::{
    ACCOUNT, Column, Index, SEQUENCE, SYMBOL, Table, amount, integer, number, text, time,
};

const ASSET: Column = text("asset", "shares or cash");
const LINE: Column = integer("line", "counts the changes of one command");
const TIME: Column = time("time", "of the change");
const ENDED_DAY: Column = text("day", "that has ended");

pub const LOANS: Table = Table {
    name: "loans",
    since: 5,
    about: "What an account owes now. Its position is its balance less this.",
    columns: &[
        ACCOUNT,
        ASSET,
        amount("borrowed", "0 once it is repaid"),
        time("updated", "when it changed last"),
    ],
    key: &["account", "asset"],
    is_append_only: false,
    indexes: &[],
};

pub const LOAN_CHANGES: Table = Table {
    name: "loan_changes",
    since: 5,
    about: "A change of a debt.",
    columns: &[
        ACCOUNT,
        ASSET,
        SEQUENCE,
        LINE,
        text("cause", "BORROWED, REPAID; SET, which changes no balance"),
        amount("change", "negative if it fell"),
        amount("borrowed", "afterwards"),
        TIME,
    ],
    key: &["account", "asset", "sequence", "line"],
    is_append_only: true,
    indexes: &[],
};

pub const BORROW_FEES: Table = Table {
    name: "borrow_fees",
    since: 5,
    about: "The fee for a short position.",
    columns: &[
        ENDED_DAY,
        ACCOUNT,
        SYMBOL,
        SEQUENCE,
        LINE,
        integer("days", "calendar days that it pays for"),
        amount("quantity", "shares short"),
        number("price", "of one share"),
        amount("fee", "paid to the exchange"),
        text("asset", "of the fee"),
        TIME,
    ],
    key: &["day", "account", "symbol", "sequence", "line"],
    is_append_only: true,
    indexes: &[Index { name: "borrow_fees_by_account", columns: &["account", "day"], only: None }],
};

pub const MARGIN_CALLS: Table = Table {
    name: "margin_calls",
    since: 5,
    about: "A day's end with too little equity.",
    columns: &[
        ENDED_DAY,
        ACCOUNT,
        text("asset", "the currency"),
        SEQUENCE,
        amount("equity", "cash and positions"),
        amount("required", "the maintenance margin"),
        TIME,
    ],
    key: &["day", "account", "asset", "sequence"],
    is_append_only: true,
    indexes: &[],
};

pub const BUY_INS: Table = Table {
    name: "buy_ins",
    since: 5,
    about: "An order with which the exchange buys back a short position.",
    columns: &[
        text("day", "as in `daily`"),
        integer("order_id", "the order"),
        ACCOUNT,
        SYMBOL,
        text("cause", "MARGIN_CALL, RECALL"),
        amount("quantity", "of the order"),
        TIME,
        SEQUENCE,
    ],
    key: &["day", "order_id"],
    is_append_only: true,
    indexes: &[],
};
