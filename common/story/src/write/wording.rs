//! The level of detail of a command's line, and the formatting of names.

use protocol::command::ClientOrderId;
use protocol::*;
use std::borrow::Cow;

use super::names::Names;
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

/// Formats commands in one form.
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

    /// Whether the id can be omitted. The parser generates one if it is missing.
    pub(super) fn leaves_out(&self, id: &ClientOrderId) -> bool {
        self.form == Form::Short && id.as_str().starts_with(AUTOMATIC)
    }

    pub(super) fn account(&self, id: AccountId) -> String {
        match self.form {
            Form::Quoted => format!("account:{id}"),
            _ => self.names.account(id),
        }
    }

    pub(super) fn account_or_all(&self, id: AccountId) -> String {
        if id == AccountId::NONE { "all".into() } else { self.account(id) }
    }

    pub(super) fn asset(&self, id: AssetId) -> String {
        match self.form {
            Form::Quoted => format!("asset:{id}"),
            _ => self.names.asset(id),
        }
    }

    pub(super) fn symbol(&self, id: InstrumentId) -> String {
        match self.form {
            Form::Quoted => format!("instrument:{id}"),
            _ => self.names.symbol(id),
        }
    }

    /// ` SYMBOL`, or nothing while there is only one.
    pub(super) fn at(&self, id: InstrumentId) -> String {
        match self.form {
            Form::Quoted => format!(" instrument:{id}"),
            _ => self.names.at(id),
        }
    }
}
