//! The queue between the threads of a server and its standard error. A pipe that nobody reads, or a terminal that is
//! paused, then blocks only the thread that writes the queue.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Write};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

/// Beyond this many bytes the oldest lines are dropped. The newest ones say why a process has ended.
pub const QUEUE_BYTES_MAX: usize = 1 << 20;
/// A process that ends waits this long for a reader.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
const FULL_PIPE_RETRY_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Default)]
pub struct LogQueue {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    lines: VecDeque<Vec<u8>>,
    bytes: usize,
    /// The lines that were dropped before the first one in the queue.
    dropped: u64,
    is_writing: bool,
}

impl LogQueue {
    /// Starts the thread that calls `write`, which may block. `notice` returns the line that reports dropped ones.
    pub fn start(
        write: impl Fn(&[u8]) + Send + 'static,
        notice: fn(u64) -> String,
    ) -> io::Result<&'static LogQueue> {
        let queue: &LogQueue = Box::leak(Box::default());
        let run = move || {
            loop {
                let (dropped, line) = queue.next();
                if dropped > 0 {
                    write(notice(dropped).as_bytes());
                }
                write(&line);
            }
        };
        thread::Builder::new().name("log".to_owned()).spawn(run)?;
        Ok(queue)
    }

    pub fn push(&self, line: &[u8]) {
        let mut state = self.lock();
        while state.bytes + line.len() > QUEUE_BYTES_MAX
            && let Some(oldest) = state.lines.pop_front()
        {
            state.bytes -= oldest.len();
            state.dropped += 1;
        }
        state.bytes += line.len();
        state.lines.push_back(line.to_vec());
        self.changed.notify_all();
    }

    /// Waits until all lines are written, but not for ever.
    pub fn flush(&self) {
        let is_busy = |state: &mut State| state.is_writing || !state.lines.is_empty();
        drop(self.changed.wait_timeout_while(self.lock(), FLUSH_TIMEOUT, is_busy));
    }

    /// Waits for a line. Returns it with the number of those that were dropped before it.
    fn next(&self) -> (u64, Vec<u8>) {
        let mut state = self.lock();
        state.is_writing = false;
        self.changed.notify_all();
        loop {
            if let Some(line) = state.lines.pop_front() {
                state.bytes -= line.len();
                state.is_writing = true;
                return (std::mem::take(&mut state.dropped), line);
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Like `write_all`, but it also waits for a full pipe that another process has made non-blocking.
pub fn write_blocking(out: &mut impl Write, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match out.write(bytes) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(written) => bytes = &bytes[written..],
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                thread::sleep(FULL_PIPE_RETRY_INTERVAL);
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn a_blocked_reader_loses_the_oldest_lines_and_is_told_how_many() {
        const LINES: usize = 3_000;
        // It blocks until the test receives.
        let (sender, written) = mpsc::sync_channel(0);
        let write =
            move |line: &[u8]| sender.send(String::from_utf8(line.to_vec()).unwrap()).unwrap();
        let queue = LogQueue::start(write, |count| format!("dropped {count}")).unwrap();
        (0..LINES).for_each(|number| queue.push(format!("{number:<1024}").as_bytes()));
        let mut next = 0;
        let mut received = 0;
        while next < LINES {
            let line = written.recv().unwrap();
            if let Some(count) = line.strip_prefix("dropped ") {
                next += count.parse::<usize>().unwrap();
            } else {
                assert_eq!(line.trim_end(), next.to_string());
                next += 1;
                received += 1;
            }
        }
        let kept = QUEUE_BYTES_MAX / 1_024;
        assert!((kept..=kept + 1).contains(&received), "{received}");
    }
}
