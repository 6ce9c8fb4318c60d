//! The credentials of a request: a key and a signature, or the key of its session.

use std::cell::OnceCell;

use accounts::Key;
use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use gateway_core::state::signature::Verifiers;
use protocol::AccountId;
use protocol::command::{ApiKey, key_permission};

use crate::endpoint::Caller;

/// The proof of who sent a request.
pub struct Credentials<'a> {
    /// The API key, if one was sent.
    pub key: Option<&'a str>,
    /// Returns the signed payload. Called only when it is needed.
    pub payload: &'a dyn Fn() -> String,
    pub signature: Option<&'a str>,
    /// The key that the session is logged on with.
    pub session: Option<Caller>,
    /// Whether the signature is valid for the key. Computed once.
    pub is_signed: OnceCell<bool>,
    /// The result of [`Credentials::session_permissions`].
    pub permissions: OnceCell<Option<u8>>,
}

impl Credentials<'_> {
    #[inline]
    pub fn none() -> Credentials<'static> {
        let payload = &String::new;
        Credentials {
            key: None,
            payload,
            signature: None,
            session: None,
            is_signed: OnceCell::new(),
            permissions: OnceCell::new(),
        }
    }

    /// Returns the permissions of the session's key, unless it has been deleted or replaced.
    #[inline]
    pub(crate) fn session_permissions(&self, state: &OrderState) -> Option<u8> {
        let look_up = || Some(session_key(state, self.session?).ok()?.permissions);
        *self.permissions.get_or_init(look_up)
    }

    /// `key` must be the key that the request names.
    pub fn is_signed_with(&self, key: &ApiKey, verifiers: &Verifiers) -> bool {
        *self.is_signed.get_or_init(|| {
            let signed = verifiers.get(key).zip(self.signature);
            signed.is_some_and(|(verifier, it)| verifier.verify(&(self.payload)(), it))
        })
    }

    /// The account of the key that it names, or else that of its session. No signature is checked: nobody but its
    /// owner knows a key.
    pub(crate) fn account(&self, state: &OrderState) -> Option<AccountId> {
        let key = self.key.and_then(|key| ApiKey::new(key).ok());
        let owner = key.and_then(|key| state.accounts.keys.get(&key)).map(|key| key.account);
        owner.or(self.session.map(|caller| caller.account))
    }
}

/// Whether a key exists and is exempt from rate limits.
#[inline]
pub(crate) fn is_unlimited(permissions: Option<u8>) -> bool {
    permissions.is_some_and(|permissions| permissions & key_permission::UNLIMITED != 0)
}

/// Returns the key that a session logged on with, unless it has been deleted or replaced.
#[inline(always)]
pub fn session_key(state: &OrderState, session: Caller) -> Result<&Key, ApiError> {
    let key = state.accounts.keys.get(&session.key);
    let key =
        key.or_else(|| state.operator_keys.values().find(|it| it.0 == session.key).map(|it| &it.1));
    key.filter(|it| it.added == session.since).ok_or_else(ApiError::key)
}

/// Returns the account whose user data the caller may subscribe to.
pub fn may_listen(state: &OrderState, caller: Caller) -> Result<AccountId, ApiError> {
    let key = session_key(state, caller)?;
    if key.may(key_permission::USER_DATA) { Ok(key.account) } else { Err(ApiError::key()) }
}
