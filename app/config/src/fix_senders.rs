//! `fix_senders` and `fix_addresses` of a key: who logs on to standard FIX without its secret.

use std::collections::BTreeMap;

use gateway_core::state::fix_senders::FixSenders;
use node::seal::Sealer;
use node::venue::VenueState;
use protocol::{ApiKey, Command, KeyKind};

use super::reader::{Item, Result, Section};
use super::source::{ConfigError, Source};

const ALLOWED: &str =
    "for an HMAC key, fix_senders = [\"CLIENT1\"], and optionally fix_addresses = [\"10.0.0.0/8\"]";

pub(crate) fn read(section: &mut Section<'_, '_>, kind: KeyKind) -> Result<FixSenders> {
    let comp_ids = texts(section.take("fix_senders"))?;
    let addresses = section.take("fix_addresses");
    // An empty list would otherwise stand for loopback, and not for nobody.
    let has_addresses = addresses.is_some();
    let addresses = texts(addresses)?;
    if has_addresses && addresses.is_empty() {
        return Err(section.error("`fix_addresses` is empty", ALLOWED));
    }
    if kind != KeyKind::Hmac && !comp_ids.is_empty() {
        return Err(section.error(format!("a key of kind {kind} has `fix_senders`"), ALLOWED));
    }
    FixSenders::new(comp_ids, &addresses).map_err(|what| section.error(what, ALLOWED))
}

fn texts(list: Option<Item<'_, '_>>) -> Result<Vec<String>> {
    let Some(list) = list else { return Ok(Vec::new()) };
    let entries = list.noted(|list| list.list(ALLOWED))?;
    entries.iter().map(|entry| entry.text(ALLOWED).map(str::to_owned)).collect()
}

/// Returns the senders in a key's stored material. A public key has none.
pub(crate) fn stored(key: &ApiKey, material: &[u8], sealer: &Sealer) -> FixSenders {
    let joined = sealer.unseal(material, key.as_bytes());
    joined.map(|joined| FixSenders::split(joined.as_bytes()).1).unwrap_or_default()
}

/// Returns an error for each added key that lists another key's SenderCompID, which then could not log on.
pub(crate) fn conflicts<'a>(
    steps: impl Iterator<Item = (&'a Command, &'a Source)>,
    state: &'a VenueState,
    sealer: &Sealer,
) -> Vec<ConfigError> {
    let senders_of = |key: &ApiKey, material| (*key, stored(key, material, sealer));
    let current = state.keys.iter().map(|(key, state)| senders_of(key, state.material.as_bytes()));
    let mut keys = BTreeMap::from_iter(current);
    let mut added = Vec::new();
    for (command, source) in steps {
        match command {
            Command::AddKey(command) => {
                keys.extend([senders_of(&command.key, command.material.as_bytes())]);
                added.push((command.key, source));
            }
            Command::RemoveKey(command) => _ = keys.remove(&command.key),
            _ => {}
        }
    }
    let is_listed_twice =
        |id: &&String| keys.values().filter(|senders| senders.comp_ids().contains(id)).count() > 1;
    let conflict = |(key, source): (ApiKey, &Source)| {
        let id = keys.get(&key)?.comp_ids().iter().find(is_listed_twice)?;
        let what = format!("another key also lists the FIX sender {id}");
        Some(ConfigError::new(source, what, "a SenderCompID that no other key lists"))
    };
    added.into_iter().filter_map(conflict).collect()
}
