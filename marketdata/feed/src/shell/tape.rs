//! A recorder on its own thread, so that the receiving thread never waits for the disk.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, TrySendError, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::record::{EncodedLine, RecordOptions, Recorder, RecordingLine, Saved};

/// Limits of the queue to the recorder, in lines and in bytes.
const QUEUE_LINES_MAX: usize = 65_536;
const QUEUE_BYTES_MAX: u64 = 256 << 20;
/// At most this much is lost if the process is killed.
const FLUSH_EVERY: Duration = Duration::from_secs(1);

/// A recording in progress.
pub struct BackgroundRecorder {
    lines: Option<SyncSender<EncodedLine>>,
    queued_bytes: Arc<AtomicU64>,
    thread: Option<JoinHandle<io::Result<Saved>>>,
    /// The number of lines dropped since the last one that was queued.
    lost_now: u64,
    lost_ever: u64,
}

impl BackgroundRecorder {
    /// Begins a file; see [`Recorder::create`].
    pub fn create(out: &Path, options: RecordOptions) -> io::Result<BackgroundRecorder> {
        let recorder = Recorder::create(out, options)?;
        let (sender, receiver) = sync_channel(QUEUE_LINES_MAX);
        let queued_bytes = Arc::new(AtomicU64::new(0));
        let queued = Arc::clone(&queued_bytes);
        let run = move || write_all(recorder, &receiver, &queued);
        let thread = thread::Builder::new().name("recorder".to_owned()).spawn(run)?;
        let (lines, thread) = (Some(sender), Some(thread));
        Ok(BackgroundRecorder { lines, queued_bytes, thread, lost_now: 0, lost_ever: 0 })
    }

    /// Queues a line. If the queue is full, the line is dropped and counted, and the recording gets `#lost`.
    ///
    /// Errors: the recorder has failed, and nothing more is written.
    pub fn write(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> io::Result<()> {
        if self.lost_now > 0
            && self.send(receive_ns, &RecordingLine::Lost { count: self.lost_now })?
        {
            self.lost_now = 0;
        }
        if self.lost_now > 0 || !self.send(receive_ns, line)? {
            self.lost_now = self.lost_now.saturating_add(1);
            self.lost_ever = self.lost_ever.saturating_add(1);
        }
        Ok(())
    }

    /// Returns the number of lines that were dropped because the queue was full.
    pub fn lost_count(&self) -> u64 {
        self.lost_ever
    }

    /// Writes what is queued, and ends the file.
    pub fn finish(mut self) -> io::Result<Saved> {
        if self.lost_now > 0 {
            let count = self.lost_now;
            let lost = RecordingLine::Lost { count }.encode(super::clock::now_ns());
            self.queued_bytes.fetch_add(lost.bytes.len() as u64, Ordering::Relaxed);
            // Blocking is acceptable at shutdown.
            let _ = self.lines.as_ref().map(|lines| lines.send(lost));
        }
        self.join()
    }

    fn send(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> io::Result<bool> {
        let Some(lines) = &self.lines else { return Ok(false) };
        let line = line.encode(receive_ns);
        let bytes = line.bytes.len() as u64;
        if self.queued_bytes.load(Ordering::Relaxed).saturating_add(bytes) > QUEUE_BYTES_MAX {
            return Ok(false);
        }
        self.queued_bytes.fetch_add(bytes, Ordering::Relaxed);
        match lines.try_send(line) {
            Ok(()) => Ok(true),
            Err(TrySendError::Full(_)) => {
                self.queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
                Ok(false)
            }
            Err(TrySendError::Disconnected(_)) => {
                self.join().and(Err(io::Error::other("the recorder has stopped")))
            }
        }
    }

    fn join(&mut self) -> io::Result<Saved> {
        self.lines = None;
        match self.thread.take().map(JoinHandle::join) {
            Some(Ok(done)) => done,
            Some(Err(_)) => Err(io::Error::other("the recorder panicked")),
            None => Err(io::Error::other("the recorder has stopped")),
        }
    }
}

impl Drop for BackgroundRecorder {
    fn drop(&mut self) {
        let _ = self.join();
    }
}

fn write_all(
    mut recorder: Recorder,
    lines: &Receiver<EncodedLine>,
    queued_bytes: &AtomicU64,
) -> io::Result<Saved> {
    let mut flushed = Instant::now();
    let mut is_flushed = true;
    loop {
        match lines.recv_timeout(FLUSH_EVERY) {
            Ok(line) => {
                let bytes = line.bytes.len() as u64;
                recorder.write_encoded(line)?;
                queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
                is_flushed = false;
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return recorder.finish(),
        }
        if !is_flushed && flushed.elapsed() >= FLUSH_EVERY {
            recorder.flush()?;
            (flushed, is_flushed) = (Instant::now(), true);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::Read;

    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn all_that_was_handed_over_is_in_the_file_when_it_is_finished() {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("a.gz");
        let mut tape = BackgroundRecorder::create(&out, RecordOptions::default()).unwrap();
        let mut expected = String::new();
        for index in 0..5_000 {
            let text = format!("{{\"a\":{index}}}");
            tape.write(index, &RecordingLine::Text { connection: 0, text: text.as_bytes() })
                .unwrap();
            expected += &format!("{index} {text}\n");
        }
        assert_eq!(tape.lost_count(), 0);
        tape.finish().unwrap();
        let mut text = String::new();
        GzDecoder::new(File::open(&out).unwrap()).read_to_string(&mut text).unwrap();
        assert_eq!(text, expected);
    }

    #[test]
    fn what_has_no_room_is_counted_and_the_recording_says_where() {
        let (sender, receiver) = sync_channel(2);
        let queued_bytes = Arc::new(AtomicU64::new(0));
        let lines = Some(sender);
        let mut tape =
            BackgroundRecorder { lines, queued_bytes, thread: None, lost_now: 0, lost_ever: 0 };
        let mut write = |ns| {
            tape.write(ns, &RecordingLine::Text { connection: 0, text: b"{}" }).unwrap();
        };
        (1..=5).for_each(&mut write);
        let queued = || Vec::from_iter(receiver.try_iter().flat_map(|line| line.bytes));
        assert_eq!(queued(), b"1 {}\n2 {}\n");
        write(6);
        assert_eq!(queued(), b"6 #lost 3\n6 {}\n");
        assert_eq!(tape.lost_count(), 3);
    }
}
