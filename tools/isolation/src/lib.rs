//! Isolates a bot, so that Binance's host names lead to the exchange and nothing else is reachable: in namespaces
//! ([`exec`]), or in a container of its image ([`image`]).

pub mod exec;
pub mod image;
