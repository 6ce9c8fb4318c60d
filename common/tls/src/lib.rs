//! TLS for the exchange's ports and for its own clients: certificates, the local CA, and handshakes.
//!
//! A server opens its [`Certificates`], and gives each of its listeners a clone of one [`Acceptor`]. Clients
//! use [`client`]. This crate knows nothing about the protocols that run inside TLS.

mod acceptor;
mod certificates;
pub mod client;
mod error;
mod identity;
pub mod java;
mod local_ca;
pub mod pem;
mod provider;
mod stream;
#[cfg(test)]
mod tests;
pub mod trust_files;

pub use acceptor::{Acceptor, Counts, HANDSHAKE_TIMEOUT, Mode, Rejection, Transport};
pub use certificates::{Certificates, Source};
pub use error::Error;
pub use identity::Identity;
pub use local_ca::{ca_file, copy_local_ca, is_name, server_file, temporary_identity};
pub use provider::{client_builder, provider};
pub use stream::Stream;
pub use tokio_rustls::rustls;
