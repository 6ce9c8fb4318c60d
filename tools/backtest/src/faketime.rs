//! The bot's clock under libfaketime. It shows recorded time, and runs at real speed until the bot's first
//! request, so that a slow start does not use up the recording.
//!
//! libfaketime computes `origin + speed × (time since the process started)` from a file. A new speed comes with
//! an origin that keeps the clock continuous.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bot_runner::process::Environment;
use cli_support::atomic_file::write_atomically;
use pnl::mul_div;
use protocol::{Amount, SCALE, SECOND_NS, Stamp};

#[derive(Debug, Clone)]
pub struct BotClock {
    file: PathBuf,
    start: Stamp,
}

impl BotClock {
    /// Makes the clock of a bot that is started with `environment` begin at `start`.
    pub fn new(
        library: &Path,
        folder: &Path,
        start: Stamp,
        environment: &mut Environment,
    ) -> io::Result<BotClock> {
        let clock = BotClock { file: folder.join("faketime"), start };
        clock.set_speed(SCALE, Duration::ZERO)?;
        let (preload, libraries) = platform::virtual_clock::preloading(library);
        environment.set(preload, &libraries);
        environment.set("FAKETIME_TIMESTAMP_FILE", &clock.file.to_string_lossy());
        environment.set("FAKETIME_FMT", "%s");
        // The file is read at each call, the bot's children share its start, and files keep their real times.
        for name in ["FAKETIME_NO_CACHE", "FAKETIME_DONT_RESET", "NO_FAKE_STAT"] {
            environment.set(name, "1");
        }
        Ok(clock)
    }

    /// Changes from real speed to `speed`, in units of 10^-8, when the bot has run for `elapsed`.
    pub fn set_speed(&self, speed: u64, elapsed: Duration) -> io::Result<()> {
        let text = setting(self.start, speed, elapsed);
        write_atomically(&self.file, |file| file.write_all(text.as_bytes()))
    }
}

fn setting(start: Stamp, speed: u64, elapsed: Duration) -> String {
    let elapsed = elapsed.as_nanos().cast_signed();
    let origin = i128::from(start.0) + elapsed - mul_div(elapsed, speed.into(), SCALE.into());
    let (origin, second) = (origin.max(0), i128::from(SECOND_NS));
    format!("@{}.{:09} x{}\n", origin / second, origin % second, Amount(speed.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_is_continuous_when_its_speed_changes() {
        let start = Stamp(1_000 * SECOND_NS);
        assert_eq!(setting(start, SCALE, Duration::ZERO), "@1000.000000000 x1.00000000\n");
        // 852.5 + 60 × 2.5 = 1002.5
        let faster = setting(start, 60 * SCALE, Duration::from_millis(2_500));
        assert_eq!(faster, "@852.500000000 x60.00000000\n");
    }
}
