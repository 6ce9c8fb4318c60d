//! The Parquet, Arrow and DBN libraries panic on some damaged files. This module reports that as damage of the file.

use std::cell::RefCell;
use std::io::{Write, stderr};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use anyhow::{Result, anyhow};

const DAMAGED: &str = "the file is damaged: download or copy it again";

thread_local! {
    /// The name of the file that a library is decoding on this thread.
    static DECODED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs a step of decoding, and turns a panic in it into an error. A release build cannot continue after a
/// panic, so it prints that error and exits. That happens when the file is opened, which reads all of it.
pub(crate) fn guarded<T>(file: &str, decode: impl FnOnce() -> Result<T>) -> Result<T> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| match DECODED.try_with(RefCell::take) {
            Ok(Some(file)) if cfg!(panic = "abort") => {
                // Errors are ignored: stderr may be closed.
                let _ = writeln!(stderr(), "outcry: {file}: {DAMAGED}");
                std::process::exit(1);
            }
            Ok(Some(_)) => {}
            _ => previous(info),
        }));
    });
    DECODED.set(Some(file.to_owned()));
    let decoded = panic::catch_unwind(AssertUnwindSafe(decode));
    DECODED.set(None);
    decoded.unwrap_or_else(|_| Err(anyhow!(DAMAGED)))
}
