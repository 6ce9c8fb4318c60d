//! Fault injection on a real server: what a client receives, beside what the exchange did.

mod events;
mod futures;
mod protocols;
mod requests;
mod rules;
mod support;
