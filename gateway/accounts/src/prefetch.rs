//! Hints that load memory into the CPU cache before it is needed.
#![allow(unsafe_code)]

const LINE_BYTES: usize = 64;

/// Loads all cache lines of an item. The pointer need not be valid.
#[inline(always)]
pub(crate) fn prefetch<T>(item: *const T) {
    // An aligned word lies in one line. Anything else may reach into one more.
    let more = usize::from(size_of::<T>() > align_of::<T>());
    for line in 0..size_of::<T>().div_ceil(LINE_BYTES) + more {
        prefetch_line(item.cast::<i8>().wrapping_add((line * LINE_BYTES).min(size_of::<T>() - 1)));
    }
}

#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn prefetch_line(address: *const i8) {
    use std::arch::x86_64::{_MM_HINT_T1, _mm_prefetch};
    // SAFETY: a prefetch never faults, whatever the address, and every x86-64 processor has SSE.
    unsafe { _mm_prefetch::<_MM_HINT_T1>(address) }
}

#[cfg(not(target_arch = "x86_64"))]
fn prefetch_line(_: *const i8) {}
