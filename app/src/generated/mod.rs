//! Markets with generated prices (docs/concepts/generated-market.md): which symbols have them, and the commands that
//! set them up. The gateway plays them on the real clock, and the player of recordings on recorded time.

pub(crate) mod plan;
pub(crate) mod symbols;

use bot_runner::generated::is_generated;
use certify::Certify;
use marketdata::names::Pair;

/// Lets the exchange of `certify` have the symbol that the bot trades. A recording brings its own.
pub fn add_traded_symbol(options: &mut Certify) {
    let traded = options.symbol.as_deref().and_then(|symbol| Pair::parse(symbol).ok());
    let has_files = !options.market.is_empty() && !is_generated(&options.market);
    if let Some(mut pair) = traded.filter(|_| !has_files) {
        pair.is_contract = options.futures;
        let suffix = if pair.is_contract { ".P" } else { "" };
        let named = format!("{}/{}{suffix}", pair.base, pair.quote);
        if !options.symbols.contains(&named) {
            options.symbols.push(named);
        }
    }
}
