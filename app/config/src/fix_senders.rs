//! `fix_senders` and `fix_addresses` of a key: who logs on to standard FIX without its secret.

use gateway_core::state::fix_senders::FixSenders;
use protocol::KeyKind;

use super::reader::{Item, Result, Section};

const ALLOWED: &str =
    "for an HMAC key, fix_senders = [\"DESK\"], and optionally fix_addresses = [\"10.0.0.0/8\"]";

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
