//! One file per target.

pub mod accounts;
pub mod apply;
pub mod capture;
pub mod capture_cme;
pub mod config;
pub mod decimal;
pub mod exchange_info;
pub mod feed;
pub mod feed_log;
pub mod fix_binance;
pub mod fix_codec;
pub mod frame;
pub mod itch_feed;
pub mod market;
pub mod peer_handshake;
pub mod peer_message;
pub mod pem;
pub mod public_key;
pub mod record;
pub mod recording;
pub mod rest_request;
pub mod ring;
pub mod sbe_message;
pub mod socket_request;
pub mod stream_control;
pub mod websocket;
