//! The FIX API of the gateway.
