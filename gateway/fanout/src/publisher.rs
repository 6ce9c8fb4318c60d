//! The publisher thread. It connects, reads the resume position from JetStream, and sends new messages. After
//! any failure it starts over.

use std::collections::VecDeque;
use std::future::Future;
use std::io;
use std::mem::{Discriminant, discriminant};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use tokio::time::sleep;

use crate::builder::MessageBuilder;
use crate::connection::{Ack, Connection, IN_FLIGHT_MAX};
use crate::error::FanoutError;
use crate::pool::Pool;
use crate::position::{MessagePosition, StoredPosition};
use crate::window::Window;
use crate::{Exchange, FanoutMetrics, Options};

/// How often the log, the stop flag and this node's role are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// The backoff after a failure. It doubles each time, up to the maximum.
const FIRST_WAIT: Duration = Duration::from_millis(100);
const WAIT_MAX: Duration = Duration::from_secs(10);
/// With this many messages in flight, the events of several commands are batched into one message.
const BATCH_THRESHOLD: usize = 64;
/// A new leader may need this long to execute what the last one has published.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a stop waits for unpublished messages. The next start resumes with the rest.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// A publisher on a thread of its own.
pub struct Fanout {
    thread: Option<JoinHandle<()>>,
    is_stopping: Arc<AtomicBool>,
}

impl Fanout {
    /// Errors: the thread cannot be started.
    pub fn start(
        exchange: Box<dyn Exchange>,
        options: Options,
        metrics: Arc<FanoutMetrics>,
    ) -> io::Result<Fanout> {
        let is_stopping = Arc::new(AtomicBool::new(false));
        let publisher = Publisher {
            exchange,
            pool: Pool::new(&options.address),
            options,
            metrics,
            is_stopping: Arc::clone(&is_stopping),
            work: None,
            logged_errors: Vec::new(),
        };
        let thread = thread::Builder::new().name("fanout".to_owned());
        Ok(Fanout { thread: Some(thread.spawn(move || publisher.run())?), is_stopping })
    }

    /// Publishes the rest of the log, with a timeout, and stops the thread. Returns `false` if the thread
    /// panicked.
    pub fn stop(mut self) -> bool {
        self.request_stop().is_none_or(|it| it.join().is_ok())
    }

    fn request_stop(&mut self) -> Option<JoinHandle<()>> {
        self.is_stopping.store(true, Ordering::Release);
        self.thread.take().inspect(|it| it.thread().unpark())
    }
}

impl Drop for Fanout {
    fn drop(&mut self) {
        self.request_stop();
    }
}

/// The publishing state that survives a reconnect.
struct Work {
    builder: MessageBuilder,
    window: Window,
}

struct Publisher {
    exchange: Box<dyn Exchange>,
    options: Options,
    metrics: Arc<FanoutMetrics>,
    is_stopping: Arc<AtomicBool>,
    work: Option<Work>,
    pool: Pool,
    /// The kinds of errors that were logged since the last acknowledged message.
    logged_errors: Vec<Discriminant<FanoutError>>,
}

/// The reason why a session ended without an error.
enum SessionEnd {
    Stopped,
    /// Another node publishes.
    NoLongerPublisher,
}

impl Publisher {
    fn run(mut self) {
        let mut wait = FIRST_WAIT;
        while !self.is_stopping() {
            if !self.exchange.publishes() {
                self.work = None;
                self.metrics.set_problem(None);
                thread::park_timeout(FIRST_WAIT);
                continue;
            }
            self.metrics.0.lock().is_publishing = true;
            let before = self.metrics.0.lock().messages;
            let ended = self.session();
            self.metrics.0.lock().is_connected = false;
            let failure = match ended {
                Ok(SessionEnd::Stopped) => return,
                Ok(SessionEnd::NoLongerPublisher) => {
                    self.metrics.0.lock().is_publishing = false;
                    continue;
                }
                Err(failure) => failure,
            };
            self.metrics.0.lock().failures += 1;
            if self.metrics.0.lock().messages != before {
                wait = FIRST_WAIT;
            }
            if !failure.is_transient() {
                self.metrics.set_problem(Some(&failure));
            }
            if !self.logged_errors.contains(&discriminant(&failure)) && !failure.is_transient() {
                self.exchange.log(&format!("{failure}; retrying until it works"));
                self.logged_errors.push(discriminant(&failure));
            }
            if !self.is_stopping() {
                thread::park_timeout(wait);
            }
            wait = (2 * wait).min(WAIT_MAX);
        }
    }

    fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    /// Runs one connection. Its background tasks end with its runtime.
    fn session(&mut self) -> Result<SessionEnd, FanoutError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| FanoutError::Unreachable {
            server: format!("{:?}", self.options.address.servers),
            why: error.to_string(),
        })?;
        let ended = runtime.block_on(async {
            let mut connection = self.connect().await?;
            self.pool.learn(connection.peers());
            let stored = connection.stream_position(&self.options).await?;
            let kept = self.work.take();
            let kept = kept.and_then(|mut it| it.window.advance_to(&stored).then_some(it));
            let mut work = match kept {
                Some(work) => work,
                None => self.begin(&stored)?,
            };
            self.metrics.0.lock().is_connected = true;
            self.update_metrics(&work.window);
            let ended = self.publish(&mut connection, &mut work).await;
            self.pool.learn(connection.peers());
            // After an error in the log, reading starts over.
            if !matches!(ended, Err(FanoutError::Log(_) | FanoutError::Forked { .. })) {
                self.work = Some(work);
            }
            ended
        });
        runtime.shutdown_background();
        ended
    }

    /// Tries each server once. Of their errors, one that says more than "no connection" wins.
    async fn connect(&mut self) -> Result<Connection, FanoutError> {
        let mut failure = None;
        for _ in 0..self.pool.len() {
            let Some(server) =
                self.pool.next_server().filter(|_| failure.is_none() || !self.is_stopping())
            else {
                break;
            };
            match Connection::open(server, &self.options, self.exchange.log_id()).await {
                Ok(connection) => return Ok(connection),
                Err(new) if matches!(failure, None | Some(FanoutError::Unreachable { .. })) => {
                    failure = Some(new);
                }
                Err(_) => {}
            }
        }
        Err(failure.expect("an address has at least one server"))
    }

    fn begin(&self, stored: &StoredPosition) -> Result<Work, FanoutError> {
        let start = self.exchange.begin(stored.events.sequence).map_err(FanoutError::Log)?;
        let first = start.sequence.0;
        if stored.events != MessagePosition::default()
            && MessagePosition::after(first) > stored.events
        {
            self.exchange.log(&format!(
                "the events after command {} up to command {first} were removed from the log and were not \
                 published: raise limits.retention_bytes_max to keep them for longer",
                stored.events.sequence
            ));
        }
        let Options { subject, topics, .. } = &self.options;
        let builder = MessageBuilder::new(start, stored, subject, topics)?;
        Ok(Work { builder, window: Window::new(*stored) })
    }

    /// Publishes until a stop, a change of publisher, or an error.
    async fn publish(
        &mut self,
        connection: &mut Connection,
        work: &mut Work,
    ) -> Result<SessionEnd, FanoutError> {
        let Work { builder, window } = work;
        let mut acks: VecDeque<Ack> = VecDeque::new();
        let mut stop_at = None;
        let connected_at = Instant::now();
        loop {
            connection.check()?;
            let mut has_more = false;
            if !window.is_full() {
                let length = window.len();
                has_more = builder.poll(window, acks.len() >= BATCH_THRESHOLD)?;
                window.mark(length, self.exchange.durability_mark());
            }
            // Otherwise the difference would show only when this log has as many commands as the stream.
            if builder.is_behind_stream() && connected_at.elapsed() > CATCH_UP_TIMEOUT {
                return Err(FanoutError::Forked { sequence: window.stored().events.sequence });
            }
            while acks.len() < IN_FLIGHT_MAX
                && let Some(message) = window.get(acks.len())
                && self.exchange.is_durable(message.mark)
            {
                acks.push_back(connection.send(message).await?);
            }
            while let Some(response) = acks.front_mut().and_then(|ack| ack.now_or_never()) {
                self.acknowledged(connection, window, &mut acks, response)?;
            }
            if self.is_stopping() {
                let stop_at = *stop_at.get_or_insert_with(|| Instant::now() + STOP_TIMEOUT);
                if window.len() == 0 && builder.is_done() || Instant::now() >= stop_at {
                    return Ok(SessionEnd::Stopped);
                }
            }
            if !self.exchange.publishes() {
                return Ok(SessionEnd::NoLongerPublisher);
            }
            match acks.front_mut() {
                // Let the connection's task run, then continue with the log.
                _ if has_more && !window.is_full() => tokio::task::yield_now().await,
                None => sleep(POLL_INTERVAL).await,
                Some(ack) => {
                    let response = tokio::select! {
                        response = ack => Some(response),
                        () = sleep(POLL_INTERVAL) => None,
                    };
                    if let Some(response) = response {
                        self.acknowledged(connection, window, &mut acks, response)?;
                    }
                }
            }
        }
    }

    /// Handles the acknowledgement of the oldest message in flight.
    fn acknowledged(
        &mut self,
        connection: &mut Connection,
        window: &mut Window,
        acks: &mut VecDeque<Ack>,
        response: <Ack as Future>::Output,
    ) -> Result<(), FanoutError> {
        acks.pop_front();
        connection.acknowledge(response)?;
        window.pop();
        self.metrics.0.lock().messages += 1;
        self.update_metrics(window);
        if !std::mem::take(&mut self.logged_errors).is_empty() {
            self.metrics.set_problem(None);
            self.exchange.log("JetStream takes messages again; what was missed follows");
        }
        Ok(())
    }

    fn update_metrics(&self, window: &Window) {
        let events = window.stored().events;
        // A command that is only partly stored does not count.
        let is_complete = events == MessagePosition::after(events.sequence);
        let last_complete = events.sequence.saturating_sub(u64::from(!is_complete));
        self.metrics.0.lock().sequence = last_complete;
    }
}
