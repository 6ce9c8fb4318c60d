//! How much a command's line says, and how it names things.

use protocol::command::ClientOrderId;
use protocol::*;
use std::borrow::Cow;

use super::names::Names;
use crate::words::*;

/// How much a command's line says. Each form says all that the one before it does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// What people look for.
    Short,
    /// Also what nobody chose: ids that a gateway made, the material of keys, settings without effect.
    Whole,
    /// No name can be taken for a word of the language: names stand in quotes or as numbers.
    Quoted,
}

/// The words of commands in one form.
pub(super) struct Wording<'a> {
    pub(super) names: &'a Names,
    pub(super) form: Form,
}

impl Wording<'_> {
    /// A name as a word: what is empty shows as `-`.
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

    /// The reader makes an id where there is none.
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
