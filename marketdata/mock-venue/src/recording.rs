//! The messages of a market step by step, for a connection or for a recording that is written without waiting.

use marketdata::steering::Book;
use serde_json::Value;

use crate::market::{Api, Market, changes_since};
use crate::{binance, bitget};

/// One symbol of a connection.
pub(crate) struct Subscription {
    pub(crate) market: Market,
    /// The step of the last update, and its book.
    step: u64,
    book: Book,
}

impl Subscription {
    /// Its first messages are those after this step.
    pub(crate) fn after(market: Market, step: u64) -> Subscription {
        Subscription { step, book: market.book(step), market }
    }

    /// The update has all changes since the last call.
    pub(crate) fn messages(&mut self, step: u64) -> impl Iterator<Item = Value> + use<> {
        let market = &self.market;
        let before = std::mem::replace(&mut self.book, market.book(step));
        let previous = std::mem::replace(&mut self.step, step);
        let changes = changes_since(&self.book, &before);
        let trade = market.trade(step);
        let (trade, update) = match market.api {
            Api::Binance => (
                trade.map(|trade| binance::trade(market, step, trade)),
                binance::update(market, previous, step, &changes),
            ),
            Api::Bitget => (
                trade.map(|trade| bitget::trade(market, step, trade)),
                bitget::update(market, previous, step, &changes),
            ),
        };
        trade.into_iter().chain([update])
    }
}

/// What a client receives.
pub enum Recorded {
    Response { path: String, body: String },
    Message(String),
}

/// Returns an endless iterator over what a client receives in each step, from this one on.
pub fn recorded(market: Market, first_step: u64) -> impl Iterator<Item = Vec<Recorded>> {
    let response = |path: &str, body: Value| Recorded::Response {
        path: path.to_owned(),
        body: body.to_string(),
    };
    let first = match market.api {
        Api::Binance => {
            let path = format!("{}?symbol={}", binance::SNAPSHOT_PATH, market.symbol());
            vec![
                response(binance::DESCRIPTION_PATH, binance::description(&market)),
                response(&path, binance::snapshot(&market, first_step, usize::MAX)),
            ]
        }
        Api::Bitget => vec![
            response(bitget::DESCRIPTION_PATH, bitget::description(&market)),
            Recorded::Message(bitget::snapshot(&market, first_step).to_string()),
        ],
    };
    let mut subscription = Subscription::after(market, first_step);
    let later = (first_step + 1..).map(move |step| {
        subscription.messages(step).map(|message| Recorded::Message(message.to_string())).collect()
    });
    [first].into_iter().chain(later)
}
