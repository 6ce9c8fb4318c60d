//! Advice for a test whose bot waits for a silent stream.

use binance_futures::streams::Category;
use binance_streams::name::{MarketTopic, Name, Stream, Topic, VenueTopic};
use marketdata::{Instrument, Market};
use protocol::instrument::Symbol;

use super::language::Language;
use super::subscriptions::{Subscription, USER};

const FUTURES_BASES: [&str; 2] = ["/public", "/market"];

pub(crate) struct StreamAdvice<'a> {
    pub(crate) market: &'a Market,
    /// The symbols that a recording plays.
    pub(crate) recorded: &'a [Symbol],
    pub(crate) language: Language,
}

impl StreamAdvice<'_> {
    pub(crate) fn line(&self, subscription: &Subscription) -> String {
        let name = if subscription.name == USER { "user data" } else { &subscription.name };
        let advice = self.advice(subscription);
        match subscription.base {
            "" => format!("  {name}: {advice}"),
            base => format!("  {name} on {base}: {advice}"),
        }
    }

    fn advice(&self, subscription: &Subscription) -> String {
        if let Some(rule) = &subscription.withheld_by {
            return format!("the rule {rule} has withheld its events");
        }
        let advice = match subscription.name.as_str() {
            "expired" => "its listen key is not valid: the bot must get a new one",
            USER if FUTURES_BASES.contains(&subscription.base) => {
                "user data is sent only on /private"
            }
            USER => {
                "it sends when the account's orders or balances change, as by fill() or deposit()"
            }
            _ => return self.of_market_data(subscription),
        };
        advice.to_owned()
    }

    fn of_market_data(&self, subscription: &Subscription) -> String {
        let streams =
            Name::parse(&subscription.name).map(|name| streams_named(&name)).unwrap_or_default();
        if streams.is_empty() {
            return "the exchange sends no stream of this name: `outcry docs reference/binance` lists them".to_owned();
        }
        let own = streams.iter().find(|(base, _)| *base == subscription.base);
        // Over HTTP, each path also has the streams of futures.
        let of_futures = streams.iter().find(|(base, _)| FUTURES_BASES.contains(base));
        let Some((base, stream)) = own.or(of_futures.filter(|_| subscription.is_over_http)) else {
            let paths = Vec::from_iter(streams.iter().map(|(base, _)| format!("{base}/ws")));
            return format!("it is sent only on {}", paths.join(" or "));
        };
        let symbol = match stream {
            Stream::Of { symbol, .. } | Stream::Venues { symbol, .. } => &**symbol,
            Stream::Market(_) => "",
        };
        if symbol != symbol.to_lowercase() {
            return "write its symbol in lower case".to_owned();
        }
        let is_futures = FUTURES_BASES.contains(base);
        let Some(instrument) = self.find(symbol, is_futures) else {
            let kind = if is_futures { "contract" } else { "spot symbol" };
            return format!("the exchange has no {kind} {}", symbol.to_uppercase())
                .trim_end()
                .to_owned();
        };
        let is_recorded = self
            .recorded
            .iter()
            .any(|recorded| symbol.is_empty() || *recorded == instrument.definition.symbol);
        self.cause(stream, instrument.symbol(), is_recorded)
    }

    /// For a stream of all symbols, any symbol of its market will do.
    fn find(&self, symbol: &str, is_futures: bool) -> Option<&Instrument> {
        self.market.all_instruments().find(|instrument| {
            let contract = instrument.contract.as_ref();
            let shown = contract.map_or(instrument.symbol(), |contract| contract.symbol());
            contract.is_some() == is_futures
                && (symbol.is_empty() || symbol == shown.to_lowercase())
        })
    }

    fn cause(&self, stream: &Stream, symbol: &str, is_recorded: bool) -> String {
        const BY_ITSELF: &str = "it sends by itself within 3 seconds: wait longer";
        let call = |function, rest| self.language.call(function, symbol, rest);
        match stream {
            Stream::Market(MarketTopic::State | MarketTopic::Latency) => BY_ITSELF.to_owned(),
            Stream::Market(MarketTopic::MarkPrices(_)) | Stream::Of { topic: Topic::MarkPrice(_), .. }
                if !is_recorded =>
            {
                BY_ITSELF.to_owned()
            }
            Stream::Market(MarketTopic::ContractInfo) => {
                format!("it sends when a contract changes, as by {}", call("halt", ""))
            }
            Stream::Market(MarketTopic::Liquidations) | Stream::Of { topic: Topic::Liquidation, .. } => {
                let step = if is_recorded { "exchange.clock.run()".to_owned() } else { call("mark", ", PRICE") };
                format!("it sends when {step} reaches the liquidation price of a position")
            }
            Stream::Venues { topic: VenueTopic::Mirror, .. } => {
                "it sends only for a symbol that the option `market` plays".to_owned()
            }
            Stream::Of { topic: Topic::Auction, .. } if is_recorded => {
                "it sends when exchange.clock.run() reaches an auction of a stock".to_owned()
            }
            Stream::Of { topic: Topic::Auction, .. } => {
                let begin = format!(
                    r#"server.admin("PUT", "instruments/{symbol}/status", {{"status": "OPENING_AUCTION"}})"#
                );
                format!("it sends in an auction: begin one with {begin}, and end it with {}", call("resume", ""))
            }
            Stream::Of { topic: Topic::ReferencePrice, .. } if is_recorded => {
                "it sends when the symbol's reference price changes, and a recording sets none".to_owned()
            }
            _ if is_recorded => {
                "it sends when the recording moves: call exchange.clock.run() after the bot has subscribed".to_owned()
            }
            _ => format!(
                "it sends when the market moves: call {} after the bot has subscribed",
                call("set_price", ", PRICE")
            ),
        }
    }
}

/// Returns each base that has a stream of this name, with that stream.
fn streams_named(name: &Name) -> Vec<(&'static str, Stream)> {
    let streams = [
        ("", name.stream.clone()),
        ("/public", Category::Public.stream_of()(name)),
        ("/market", Category::Market.stream_of()(name)),
        ("/sbe", name.sbe_stream()),
    ];
    streams.into_iter().filter_map(|(base, stream)| Some((base, stream?))).collect()
}
