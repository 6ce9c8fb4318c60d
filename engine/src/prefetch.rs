//! Asks memory for a line that will be needed soon.
//!
//! A prefetch is no load: the processor does not wait for it, not even to retire what comes after,
//! which it does for a load whose value nobody uses.
#![allow(unsafe_code)]

const LINE_BYTES: usize = 64;

/// Asks for the line of memory where `items[at]` begins.
#[inline(always)]
pub(crate) fn fetch<T>(items: &[T], at: usize) {
    fetch_line(items.as_ptr().wrapping_add(at).cast());
}

/// For whoever goes through a list: asks for as many lines as `items[at]` is long. It need not exist.
#[inline(always)]
pub fn fetch_whole<T>(items: &[T], at: usize) {
    let item: *const i8 = items.as_ptr().wrapping_add(at).cast();
    for line in 0..size_of::<T>().div_ceil(LINE_BYTES) {
        fetch_line(item.wrapping_add(line * LINE_BYTES));
    }
}

#[inline(always)]
fn fetch_line(address: *const i8) {
    #[cfg(target_arch = "x86_64")]
    // SAFETY: a prefetch reads nothing that a program could see, and no address makes it fail.
    unsafe {
        use core::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        _mm_prefetch::<_MM_HINT_T0>(address);
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = address;
}
