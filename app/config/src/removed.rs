//! The tables of a file that have `remove = true`. Only the keys that name their item are read.

use std::collections::BTreeMap;

use protocol::{FeeScope, Text};

use super::item::Item;
use super::rate_limits;
use super::reader::{Result, Section};
use super::source::{ConfigError, Source};

/// The items of such tables by their ids, each with the place of its table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Removed(BTreeMap<u64, (Item, Source)>);

impl Removed {
    pub(crate) fn contains(&self, item: Item) -> bool {
        self.0.contains_key(&item.id())
    }

    pub(crate) fn items(&self) -> impl Iterator<Item = Item> {
        self.0.values().map(|(item, _)| *item)
    }

    /// Notes the tables of `[[key]]` that have `remove = true`, and returns the others.
    pub(crate) fn other_tables<'r, 'd>(
        &mut self,
        top: &mut Section<'r, 'd>,
        key: &str,
    ) -> Result<Vec<Section<'r, 'd>>> {
        let mut others = Vec::new();
        for mut table in top.sections(key)? {
            if table.is_removed()? {
                let items = items_of(key, &mut table)?;
                self.0.extend(items.into_iter().map(|item| (item.id(), (item, table.source()))));
            } else {
                others.push(table);
            }
        }
        Ok(others)
    }

    /// Notes these items if the table has `remove = true`, and returns whether it has.
    pub(crate) fn note(&mut self, table: &mut Section<'_, '_>, items: &[Item]) -> Result<bool> {
        let is_removed = table.is_removed()?;
        if is_removed {
            self.0.extend(items.iter().map(|item| (item.id(), (*item, table.source()))));
        }
        Ok(is_removed)
    }

    /// Fails if another table of the file defines an item that one removes.
    pub(crate) fn check_against(&self, mut stated: impl Iterator<Item = Item>) -> Result<()> {
        match stated.find_map(|item| self.0.get(&item.id())) {
            Some((_, source)) => {
                let what =
                    "this table has `remove = true`, but the file also defines what it removes";
                Err(ConfigError::new(source, what, "one of the two"))
            }
            None => Ok(()),
        }
    }
}

/// The items of `[fees]` itself.
pub(crate) const VENUE_FEES: [Item; 2] =
    [Item::Fees(FeeScope::Venue, Text::EMPTY), Item::CommissionAsset];

fn items_of(key: &str, table: &mut Section<'_, '_>) -> Result<Vec<Item>> {
    if let Some(list) = table.take("symbols").filter(|_| key == "instrument") {
        let symbols = list.list("a list of symbols")?;
        return symbols.iter().map(|symbol| symbol.name().map(Item::Instrument)).collect();
    }
    let item = match key {
        "account" => Item::Account(table.need("name", "\"alice\"")?.name()?),
        "rate_limit" => Item::RateLimit(rate_limits::read_id(table)?),
        "mirror" => Item::Mirror(name_or_all(table, "symbol")?),
        "risk" => Item::Risk(name_or_all(table, "account")?, name_or_all(table, "symbol")?),
        _ => Item::Instrument(table.need("symbol", "\"BTCUSDT\"")?.name()?),
    };
    Ok(vec![item])
}

fn name_or_all(table: &mut Section<'_, '_>, key: &str) -> Result<Text<32>> {
    table.take(key).map_or(Ok(Text::EMPTY), |name| name.name())
}
