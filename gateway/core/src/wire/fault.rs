//! The classification of invalid requests, of which a connection may send only so many.

use crate::error::ApiError;

/// The way in which a client's request was at fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// It could not be parsed, named something that does not exist, or was not signed.
    Invalid,
    /// Its sender is banned.
    Banned,
}

impl Fault {
    /// Classifies an error. A rejection by the engine, such as for insufficient funds, is not a fault.
    #[inline]
    pub fn of(error: &ApiError) -> Option<Fault> {
        match (error.status, error.code) {
            (418, _) => Some(Fault::Banned),
            (400..=499, -1000 | -1003 | -1020 | -1022 | -1199..=-1100 | -2015 | -2014) => {
                Some(Fault::Invalid)
            }
            _ => None,
        }
    }
}
