//! The futures part of the accounts: wallets, positions, settings, algo orders, income and liquidations.

pub(crate) mod account;
pub(crate) mod algos;
pub(crate) mod contracts;
pub(crate) mod income;
pub(crate) mod margin;
pub(crate) mod saved;
