//! The flags of synthetic books.

use clap::Args;
use config::synthetic::{depth, rate};
use protocol::Quantity;
use protocol::synthetic::BookShape;

#[derive(Debug, Clone, Default, Args)]
pub struct ShapeFlags {
    /// Spread of a synthetic book, at least one tick; default: 0.02%
    #[arg(long, value_name = "RATE", requires = "market", value_parser = rate)]
    spread: Option<u32>,
    /// Distance from the best level of a synthetic book to the next; 0 leaves one level; default: 0.01%
    #[arg(long, value_name = "RATE", requires = "market", value_parser = rate)]
    slippage: Option<u32>,
    /// Quantity at the best level of a synthetic book; default: auto, 3 seconds of recent volume
    #[arg(long, value_name = "QUANTITY", requires = "market", value_parser = depth)]
    depth: Option<Quantity>,
}

impl ShapeFlags {
    /// Returns the settings with these flags applied.
    pub fn over(&self, settings: BookShape) -> BookShape {
        BookShape {
            spread: self.spread.unwrap_or(settings.spread),
            slippage: self.slippage.unwrap_or(settings.slippage),
            depth: self.depth.unwrap_or(settings.depth),
        }
    }
}
