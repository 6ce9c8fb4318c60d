//! The connections of the HTTP client. They are made by [`Endpoint`], so that TLS trusts what the rest of the
//! process does.

use std::io::{self, ErrorKind, Read, Write};
use std::time::Duration;

use tls::client::BlockingStream;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, LazyBuffers};
use ureq::unversioned::transport::{NextTimeout, Transport};
use ureq::{Agent, Error};

use crate::endpoint::Endpoint;

/// The size of each buffer, which also limits the length of a URL or a header.
const BUFFER_BYTES: usize = 128 << 10;

/// An agent that connects only to `endpoint`, and waits at most `timeout` for each read and write.
pub(crate) fn agent(endpoint: Endpoint, timeout: Duration) -> Agent {
    let config = Agent::config_builder().proxy(None).max_redirects(0).http_status_as_error(false);
    let config = config.user_agent("").accept("").allow_non_standard_methods(true).build();
    Agent::with_parts(config, Dialer(endpoint, timeout), DefaultResolver::default())
}

#[derive(Debug)]
struct Dialer(Endpoint, Duration);

impl Connector for Dialer {
    type Out = Connection;

    fn connect(&self, _: &ConnectionDetails, _: Option<()>) -> Result<Option<Connection>, Error> {
        let (stream, buffers) =
            (self.0.connect(self.1)?, LazyBuffers::new(BUFFER_BYTES, BUFFER_BYTES));
        Ok(Some(Connection { stream, buffers, is_open: true }))
    }
}

#[derive(Debug)]
struct Connection {
    stream: BlockingStream,
    buffers: LazyBuffers,
    is_open: bool,
}

impl Transport for Connection {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, _: NextTimeout) -> Result<(), Error> {
        let written = self.stream.write_all(&self.buffers.output()[..amount]);
        match written.as_ref().map_err(io::Error::kind) {
            // A server that rejects a large body responds and closes before the body is written.
            Err(ErrorKind::BrokenPipe | ErrorKind::ConnectionReset) => self.is_open = false,
            _ => written?,
        }
        Ok(())
    }

    fn await_input(&mut self, _: NextTimeout) -> Result<bool, Error> {
        let count = loop {
            match self.stream.read(self.buffers.input_append_buf()) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                read => break read?,
            }
        };
        self.buffers.input_appended(count);
        Ok(count > 0)
    }

    fn is_open(&mut self) -> bool {
        self.is_open
    }
}
