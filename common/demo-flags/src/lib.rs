//! The flags that describe a demo's account and its generated prices. The exchange takes them, and so does each tool
//! that starts an exchange.

pub mod account;
pub mod generated;
