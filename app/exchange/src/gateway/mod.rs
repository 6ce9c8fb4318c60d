//! The gateway inside `serve`: its ports and threads, and what it reads from this process.

pub mod certificate;
pub(crate) mod external_gateway;
pub mod fix_ports;
pub(crate) mod gateway_thread;
pub(crate) mod history_pool;
pub(crate) mod host;
pub mod itch_feed;
pub(crate) mod port;
pub(crate) mod publishing;
pub mod web_ui;
