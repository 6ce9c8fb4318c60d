//! Gives Abseil, which is a part of Node.js, the frequency of the CPU's cycle counter.
//!
//! Abseil needs it when two threads first want the same lock, which differs from run to run. Few kernels have its file.
//! Without that, it measures the frequency by sleeping, for 255 ms on a simulated clock.

use core::ffi::{CStr, c_char};

use crate::c_library::*;

const FREQUENCY_FILE: &CStr = c"/sys/devices/system/cpu/cpu0/tsc_freq_khz";
/// Any value will do, because cycles say nothing about simulated time.
const KILOHERTZ: &[u8] = b"1000000\n";
const MFD_CLOEXEC: u32 = 1;

unsafe fn frequency_file(path: *const c_char) -> Option<i32> {
    if path.is_null() || CStr::from_ptr(path) != FREQUENCY_FILE {
        return None;
    }
    let file = memfd_create(c"tsc_freq_khz".as_ptr(), MFD_CLOEXEC);
    pwrite(file, KILOHERTZ.as_ptr(), KILOHERTZ.len(), 0);
    Some(file)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn open64(path: *const c_char, flags: i32, mode: u32) -> i32 {
    frequency_file(path).unwrap_or_else(|| real!(open64(path, flags, mode)))
}
