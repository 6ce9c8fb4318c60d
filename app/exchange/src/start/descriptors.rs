//! The budget of file descriptors. Sockets and the exchange's own files share the process's limit, and
//! clients must not use up the descriptors that the log needs for its next segment.

use gateway_core::Options;
use gateway_core::wire::listener::files_needed;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tracing::warn;

/// Raises the process's limit as far as needed and allowed, and caps the sockets at what is left.
pub(crate) fn limit_sockets(options: &mut Options) {
    let wanted = options.sockets_max;
    let needed = files_needed(wanted);
    let files = files_max(needed);
    options.sockets_max = sockets_max(files, wanted);
    if options.sockets_max < wanted {
        warn!(
            "at most {} sockets, not {wanted}: this process may open {files} files; more with \
             `ulimit -n {needed}`",
            options.sockets_max
        );
    }
}

/// Raises the limit on open files if that helps, and returns the resulting limit.
fn files_max(needed: usize) -> usize {
    let limit = getrlimit(Resource::Nofile);
    let needed = needed as u64;
    let current = limit.current.unwrap_or(u64::MAX);
    let most = limit.maximum.unwrap_or(u64::MAX).min(needed);
    let raised = Rlimit { current: Some(most), ..limit };
    let is_raised = current < most && setrlimit(Resource::Nofile, raised).is_ok();
    usize::try_from(if is_raised { most } else { current }).unwrap_or(usize::MAX)
}

/// At least a quarter of the limit, so that some clients are served in any case.
fn sockets_max(files: usize, wanted: usize) -> usize {
    let left = files.saturating_sub(files_needed(0));
    wanted.min(left.max(files / 4)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sockets_leave_the_exchange_its_files() {
        for (files, wanted, expected) in [
            (1_024, 8_192, 800),
            (1_024, 100, 100),
            (65_536, 8_192, 8_192),
            (8_192, 8_192, 7_968),
            (256, 8_192, 64),
            (1, 8_192, 1),
        ] {
            assert_eq!(sockets_max(files, wanted), expected, "{files} {wanted}");
        }
    }
}
