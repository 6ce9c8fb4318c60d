//! The local settings in the configuration file of a node.

use std::collections::BTreeMap;

use toml::{Table, Value};

#[derive(Clone, Default)]
pub(crate) struct NodeSettings(BTreeMap<&'static str, Table>);

impl NodeSettings {
    pub(super) fn set(&mut self, section: &'static str, key: &str, value: impl Into<Value>) {
        self.0.entry(section).or_default().insert(key.to_owned(), value.into());
    }

    pub(super) fn into_sections(self) -> Table {
        self.0.into_iter().map(|(name, section)| (name.to_owned(), section.into())).collect()
    }
}
