//! The level of detail of a command's line, and the formatting of names.

use protocol::command::ClientOrderId;
use protocol::names::Names;
use protocol::*;
use std::borrow::Cow;
use std::fmt::{self, Display, Write};

use crate::words::*;

/// The level of detail of a command's line. Each form includes everything in the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// Only the fields that readers usually care about.
    Short,
    /// Also generated ids, key material and settings that have no effect.
    Full,
    /// Names are quoted or given as ids, so that none can be mistaken for a keyword.
    Quoted,
}

/// Formats commands and events in one form.
pub(super) struct CommandFormatter<'a> {
    pub(super) names: &'a Names,
    pub(super) form: Form,
}

impl CommandFormatter<'_> {
    /// Formats a name as a word; the empty name is `-`.
    pub(super) fn named<'t, const N: usize>(&self, text: &'t Text<N>) -> Cow<'t, str> {
        match self.form {
            _ if text.is_empty() => "-".into(),
            Form::Quoted => quoted(text.as_str()).into(),
            _ => text.as_str().into(),
        }
    }

    pub(super) fn or_all<'t, const N: usize>(&self, text: &'t Text<N>) -> Cow<'t, str> {
        if text.is_empty() { "all".into() } else { self.named(text) }
    }

    /// Writes ` key=name`, or nothing for the empty name.
    pub(super) fn write_name<const N: usize>(
        &self,
        key: &str,
        name: &Text<N>,
        out: &mut impl Write,
    ) -> fmt::Result {
        if name.is_empty() { Ok(()) } else { write!(out, " {key}={}", self.named(name)) }
    }

    /// Writes ` key=id`. The short form omits a generated id, because the parser generates one if it is missing.
    pub(super) fn write_id(
        &self,
        key: &str,
        id: &ClientOrderId,
        out: &mut impl Write,
    ) -> fmt::Result {
        if self.form == Form::Short && id.as_str().starts_with(AUTOMATIC) {
            return Ok(());
        }
        write!(out, " {key}={}", self.named(id))
    }

    pub(super) fn account(&self, id: AccountId) -> String {
        self.name_or_id(self.names.account(id), "account", id)
    }

    pub(super) fn account_or_all(&self, id: AccountId) -> String {
        if id == AccountId::NONE { "all".into() } else { self.account(id) }
    }

    pub(super) fn asset(&self, id: AssetId) -> String {
        self.name_or_id(self.names.asset(id), "asset", id)
    }

    pub(super) fn symbol(&self, id: InstrumentId) -> String {
        self.name_or_id(self.names.symbol(id), "instrument", id)
    }

    /// The start of a line: the account, the verb, and the symbol unless there is only one.
    pub(super) fn start(&self, account: AccountId, verb: &str, id: InstrumentId) -> String {
        format!("{} {verb}{}", self.account(account), self.at(id))
    }

    /// ` SYMBOL`, or nothing while there is only one.
    pub(super) fn at(&self, id: InstrumentId) -> String {
        let is_only = self.names.symbol_count() == 1 && self.names.symbol(id).is_some();
        if is_only && self.form != Form::Quoted {
            return String::new();
        }
        format!(" {}", self.symbol(id))
    }

    /// The id stands for a name that is unknown, and for all names in the quoted form.
    fn name_or_id(&self, name: Option<&str>, kind: &str, id: impl Display) -> String {
        match name {
            Some(name) if self.form != Form::Quoted => name.to_owned(),
            _ => format!("{kind}:{id}"),
        }
    }
}
