//! The parts of glibc that this library uses, on 64-bit Linux.

use core::ffi::{CStr, c_char, c_void};

pub(crate) type Pointer = *mut c_void;
/// Seconds, and nanoseconds or microseconds.
pub(crate) type Timespec = [i64; 2];
pub(crate) type Timeval = [i64; 2];
pub(crate) type SignalSet = [u64; 16];

pub(crate) const EINTR: i32 = 4;
pub(crate) const EAGAIN: i32 = 11;
pub(crate) const ETIMEDOUT: i32 = 110;
pub(crate) const EINPROGRESS: i32 = 115;
pub(crate) const SOL_SOCKET: i32 = 1;
const RTLD_NEXT: isize = -1;

unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> Pointer;
    fn dprintf(file: i32, format: *const c_char, ...) -> i32;
    fn _exit(status: i32) -> !;
    #[link_name = "__errno_location"]
    pub(crate) fn errno() -> *mut i32;
    pub(crate) fn getenv(name: *const c_char) -> *const c_char;
    pub(crate) fn getpid() -> i32;
    pub(crate) fn gettid() -> i32;
    pub(crate) fn pthread_self() -> usize;
    pub(crate) fn clock_gettime(clock: i32, time: &mut Timespec) -> i32;
    pub(crate) fn usleep(microseconds: u32) -> i32;
    pub(crate) fn open(path: *const c_char, flags: i32, ...) -> i32;
    pub(crate) fn memfd_create(name: *const c_char, flags: u32) -> i32;
    pub(crate) fn pwrite(file: i32, data: *const u8, length: usize, offset: i64) -> isize;
    pub(crate) fn mmap(
        at: Pointer,
        length: usize,
        access: i32,
        flags: i32,
        file: i32,
        offset: i64,
    ) -> Pointer;
    pub(crate) fn signal(number: i32, handler: extern "C" fn(i32)) -> Pointer;
    pub(crate) fn pthread_sigmask(how: i32, set: &SignalSet, old: Pointer) -> i32;
    pub(crate) fn getsockopt(
        file: i32,
        level: i32,
        name: i32,
        value: *mut i32,
        length: *mut u32,
    ) -> i32;
    pub(crate) fn fcntl(file: i32, command: i32, ...) -> i32;
    pub(crate) fn close(file: i32) -> i32;
}

/// Calls the C library's version of a function that is replaced in this module.
macro_rules! real {
    ($name:ident($($argument:expr),*)) => {{
        use core::sync::atomic::{AtomicPtr, Ordering::Relaxed};
        static ADDRESS: AtomicPtr<core::ffi::c_void> = AtomicPtr::new(core::ptr::null_mut());
        if ADDRESS.load(Relaxed).is_null() {
            ADDRESS.store(find(concat!(stringify!($name), "\0")), Relaxed);
        }
        let own: unsafe extern "C" fn($(real!(type of $argument)),*) -> _ = $name;
        with_type_of(own, ADDRESS.load(Relaxed))($($argument),*)
    }};
    (type of $argument:expr) => { _ };
}

/// `name` ends with a 0 byte.
pub(crate) unsafe fn find(name: &str) -> Pointer {
    let address = dlsym(RTLD_NEXT, name.as_ptr().cast());
    if address.is_null() { fail(c"it needs glibc 2.30 or newer") } else { address }
}

pub(crate) unsafe fn with_type_of<F>(_function: F, address: Pointer) -> F {
    core::mem::transmute_copy(&address)
}

/// Ends the process, which must not go on with another clock than the exchange's.
pub(crate) unsafe fn fail(reason: &CStr) -> ! {
    dprintf(
        2,
        c"outcry: simulated time cannot control the bot: %s; use --speed or --lockstep\n".as_ptr(),
        reason.as_ptr(),
    );
    _exit(125)
}

#[cfg(not(test))]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    // SAFETY: it only prints a C string and exits.
    unsafe { fail(c"its library has a bug") }
}
