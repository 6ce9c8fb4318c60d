//! The credentials of a request: a key and a signature, or the key of its session.

use std::cell::OnceCell;

use accounts::Key;
use gateway_core::desk::Desk;
use gateway_core::desk::signature::Verifiers;
use gateway_core::error::ApiError;
use protocol::AccountId;
use protocol::command::{ApiKey, key_permission};

use crate::Binance;
use crate::endpoint::Caller;

/// How a request shows who sent it.
pub struct Credentials<'a> {
    /// The key's text, if any came.
    pub key: Option<&'a str>,
    /// What was signed; asked for only when it is needed.
    pub payload: &'a dyn Fn() -> String,
    pub signature: Option<&'a str>,
    /// The key that the session is logged on with.
    pub session: Option<Caller>,
    /// Is the signature that of the key? Found out once.
    pub is_signed: OnceCell<bool>,
}

impl Credentials<'_> {
    pub fn none() -> Credentials<'static> {
        let payload = &String::new;
        Credentials {
            key: None,
            payload,
            signature: None,
            session: None,
            is_signed: OnceCell::new(),
        }
    }

    /// `key` is the one that is named.
    pub fn is_signed_with(&self, key: &ApiKey, verifiers: &Verifiers) -> bool {
        *self.is_signed.get_or_init(|| {
            let signed = verifiers.get(key).zip(self.signature);
            signed.is_some_and(|(verifier, it)| verifier.verify(&(self.payload)(), it))
        })
    }
}

/// The key that a session logged on with, if it still is that one.
pub(crate) fn still(desk: &Desk, session: Caller) -> Result<&Key, ApiError> {
    let key = desk.views.accounts.keys.get(&session.key);
    let key = key.or_else(|| desk.apis.get::<Binance>().console.key(&session.key));
    key.filter(|it| it.added == session.since).ok_or_else(ApiError::key)
}

/// The account that a caller may listen to.
pub(crate) fn may_listen(desk: &Desk, caller: Caller) -> Result<AccountId, ApiError> {
    let key = still(desk, caller)?;
    if key.may(key_permission::USER_DATA) { Ok(key.account) } else { Err(ApiError::key()) }
}
