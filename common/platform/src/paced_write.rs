//! A replacement of `pwrite` for a C library, which waits for the disk after each [step](crate::writeback).
#![allow(unsafe_code)]

use std::cell::Cell;
use std::ffi::c_void;
use std::mem::transmute;
use std::os::fd::BorrowedFd;

use crate::system::is_portable;
use crate::writeback::{self, STEP_BYTES};

type Pwrite = unsafe extern "C" fn(i32, *const c_void, usize, libc::off_t) -> isize;

/// In place of a length. The changes can be anywhere in the file.
const WHOLE_FILE: u64 = 0;

thread_local! {
    static WRITTEN_BYTES: Cell<u64> = const { Cell::new(0) };
}

/// The replacement, as a function pointer without a signature. `None` if this system has no use for it.
pub fn replacement() -> Option<unsafe extern "C" fn()> {
    // With 32 bits, the library may have been compiled with another `off_t`.
    if is_portable() || !cfg!(target_pointer_width = "64") {
        return None;
    }
    // SAFETY: all function pointers have one size, and the library gives this one its signature back.
    Some(unsafe { transmute::<Pwrite, unsafe extern "C" fn()>(pwrite) })
}

/// The steps that this thread has written through the replacement.
pub fn steps() -> u64 {
    WRITTEN_BYTES.get() / STEP_BYTES
}

unsafe extern "C" fn pwrite(
    file: i32,
    bytes: *const c_void,
    length: usize,
    offset: libc::off_t,
) -> isize {
    // SAFETY: the caller passes the arguments of `pwrite`.
    let written = unsafe { libc::pwrite(file, bytes, length, offset) };
    let Ok(length) = u64::try_from(written) else { return written };
    let steps_before = steps();
    WRITTEN_BYTES.set(WRITTEN_BYTES.get() + length);
    if steps() == steps_before {
        return written;
    }
    // SAFETY: the write has succeeded, so the descriptor is open.
    let file = unsafe { BorrowedFd::borrow_raw(file) };
    // After a failure, `errno` has its cause.
    writeback::wait(file, WHOLE_FILE).map_or(-1, |()| written)
}
