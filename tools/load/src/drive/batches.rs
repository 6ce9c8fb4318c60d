//! The flow of the load generator without its schedule: the caller decides when each batch is sent.

use super::LoadDriver;
use crate::{LoadError, LoadOptions, LoadReport};

/// Sends batches of requests on one connection after the other. The options' rate and duration are ignored.
pub struct Batches(LoadDriver);

impl Batches {
    pub fn open(options: LoadOptions) -> Result<Batches, LoadError> {
        LoadDriver::open(options).map(Batches)
    }

    /// Sends the next requests with one write.
    pub fn send(&mut self, count: u64, timestamp_ms: u64) -> Result<(), LoadError> {
        let connection = self.encode(count, timestamp_ms)?;
        self.0.flush(connection)
    }

    /// Returns the next requests as WebSocket frames, and the number of their account. The caller sends them in
    /// another way, and passes each response to [`Batches::add_response`].
    pub fn take(&mut self, count: u64, timestamp_ms: u64) -> Result<(Vec<u8>, usize), LoadError> {
        let index = self.encode(count, timestamp_ms)?;
        let connection = &mut self.0.connections[index];
        Ok((std::mem::take(&mut connection.out), connection.account))
    }

    /// Takes a response in the form of the WebSocket API.
    pub fn add_response(&mut self, response: &[u8]) {
        self.0.receiver.read_response(response, 0, 0);
    }

    /// Reads what has arrived, without waiting. Returns the number of requests that still have no response.
    pub fn receive(&mut self) -> Result<u64, LoadError> {
        self.0.receive()?;
        Ok(self.0.receiver.in_flight)
    }

    /// The counts so far. It has no times.
    pub fn report(&self) -> &LoadReport {
        &self.0.receiver.counts.report
    }

    fn encode(&mut self, count: u64, timestamp_ms: u64) -> Result<usize, LoadError> {
        self.0.wake_ups += 1;
        let connection = self.0.wake_ups % self.0.connections.len();
        if !(0..count).all(|_| self.0.send(connection, timestamp_ms, 0)) {
            return Err(LoadError::Options("a batch above the limit of orders in flight"));
        }
        Ok(connection)
    }
}
