//! A blocking client of outcry's REST, admin and WebSocket APIs, and the launcher of its processes.
//!
//! Nothing here sends a request twice, follows a redirect or uses a proxy.

pub mod cluster;
mod credentials;
mod endpoint;
mod outcome;
mod port;
mod process;
mod rejection;
mod rest;
pub mod scan;
mod socket;
mod transport;

pub use credentials::{Credentials, unix_ms, unix_us};
pub use endpoint::{Endpoint, UrlError};
pub use outcome::Outcome;
pub use platform::process::this_program;
pub use port::ReservedPort;
pub use process::{Process, StartError};
pub use rejection::{Rejection, shown};
pub use rest::{Response, Rest, encoded};
pub use rustix::process::Signal;
pub use socket::{API_PATH, Socket, SocketError, is_timeout, symbol_json};
pub use tungstenite::{self, Message};
