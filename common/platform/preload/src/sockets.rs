//! Counts the responses that a bot awaits from other servers, such as its database. The backtest cannot see their
//! work, and would take the bot for idle.

use core::ffi::c_void;
use core::sync::atomic::AtomicU8;
use core::sync::atomic::Ordering::SeqCst;

use crate::c_library::*;
use crate::clocks::shared;
use crate::socket_timeouts::{SO_RCVTIMEO, SO_SNDTIMEO, setsockopt, with_timeout};
use crate::spinning;

const UNTRACKED: u8 = 0;
const QUIET: u8 = 1;
const AWAITED: u8 = 2;
/// By file descriptor.
static STATES: [AtomicU8; 65_536] = [const { AtomicU8::new(UNTRACKED) }; _];

/// Under `outcry exec`, these ports of 127.0.0.1 lead to the exchange.
const BINANCE_PORTS: [u16; 3] = [443, 9443, 9000];
const AF_INET: u16 = 2;
const AF_INET6: u16 = 10;
const SO_TYPE: i32 = 3;
const SO_ERROR: i32 = 4;
const SOCK_STREAM: i32 = 1;
const IPPROTO_TCP: i32 = 6;
const TCP_NODELAY: i32 = 1;
const TCP_CONGESTION: i32 = 13;

/// The beginning of a `sockaddr_in`. A `sockaddr_in6` has its family and port in the same places.
#[repr(C)]
struct Address {
    family: u16,
    port: [u8; 2],
    ip: [u8; 4],
}

/// Returns whether that has changed anything.
pub(crate) unsafe fn set_awaited(file: i32, is_awaited: bool) -> bool {
    let (from, to, change) = if is_awaited { (QUIET, AWAITED, 1) } else { (AWAITED, QUIET, -1) };
    let state = STATES.get(file as usize);
    let has_changed = state.is_some_and(|it| it.compare_exchange(from, to, SeqCst, SeqCst).is_ok());
    if has_changed {
        shared().awaited.fetch_add(change, SeqCst);
    }
    has_changed
}

pub(crate) unsafe fn forget(file: i32) {
    set_awaited(file, false);
    STATES.get(file as usize).into_iter().for_each(|it| it.store(UNTRACKED, SeqCst));
}

#[unsafe(no_mangle)]
unsafe extern "C" fn connect(file: i32, address: *const Address, length: u32) -> i32 {
    let (mut kind, mut is_exchange) = (0, false);
    getsockopt(file, SOL_SOCKET, SO_TYPE, &mut kind, &mut 4);
    if kind == SOCK_STREAM && [AF_INET, AF_INET6].contains(&(*address).family) {
        // Nagle's algorithm and BBR's pacing delay data by real time, during which all threads would sleep.
        setsockopt(file, IPPROTO_TCP, TCP_NODELAY, 1_i32.to_ne_bytes().as_ptr(), 4);
        setsockopt(file, IPPROTO_TCP, TCP_CONGESTION, b"reno".as_ptr(), 4);
        let port = u16::from_be_bytes((*address).port);
        is_exchange = shared().exchange_ports.iter().any(|known| known.load(SeqCst) == port)
            || (*address).ip == [127, 0, 0, 1] && BINANCE_PORTS.contains(&port);
    }
    forget(file);
    if let Some(state) = STATES.get(file as usize).filter(|_| kind == SOCK_STREAM && !is_exchange) {
        state.store(QUIET, SeqCst);
        set_awaited(file, true);
    }
    let result = real!(connect(file, address, length));
    if result == 0 || *errno() != EINPROGRESS {
        set_awaited(file, false);
    }
    result
}

/// A program asks for the error of a socket when its connection has been made.
#[unsafe(no_mangle)]
unsafe extern "C" fn getsockopt(
    file: i32,
    level: i32,
    name: i32,
    value: *mut i32,
    length: *mut u32,
) -> i32 {
    if (level, name) == (SOL_SOCKET, SO_ERROR) {
        set_awaited(file, false);
    }
    real!(getsockopt(file, level, name, value, length))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn close(file: i32) -> i32 {
    forget(file);
    real!(close(file))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    host: Pointer,
    service: Pointer,
    hints: Pointer,
    found: Pointer,
) -> i32 {
    shared().awaited.fetch_add(1, SeqCst);
    let result = real!(getaddrinfo(host, service, hints, found));
    shared().awaited.fetch_sub(1, SeqCst);
    result
}

unsafe fn sending(file: i32, flags: i32, send: impl Fn() -> isize) -> isize {
    set_awaited(file, true);
    with_timeout(file, SO_SNDTIMEO, flags, send)
}

unsafe fn receiving(file: i32, flags: i32, receive: impl Fn() -> isize) -> isize {
    let was_quiet = set_awaited(file, true);
    let result = with_timeout(file, SO_RCVTIMEO, flags, receive);
    if was_quiet || result >= 0 || *errno() != EAGAIN {
        set_awaited(file, false);
    }
    result
}

macro_rules! track {
    ($($direction:ident $name:ident($($argument:ident: $type:ty),*), $flags:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(file: i32, $($argument: $type),*) -> isize {
            spinning::end_streak();
            $direction(file, $flags, || real!($name(file, $($argument),*)))
        }
    )*};
}

track! {
    sending write(data: *const c_void, length: usize), 0;
    sending writev(data: *const c_void, count: i32), 0;
    sending send(data: *const c_void, length: usize, flags: i32), flags;
    sending sendto(data: *const c_void, length: usize, flags: i32, address: Pointer, address_length: u32), flags;
    sending sendmsg(data: *const c_void, flags: i32), flags;
    receiving read(data: Pointer, length: usize), 0;
    receiving __read_chk(data: Pointer, length: usize, size: usize), 0;
    receiving readv(data: Pointer, count: i32), 0;
    receiving recv(data: Pointer, length: usize, flags: i32), flags;
    receiving __recv_chk(data: Pointer, length: usize, size: usize, flags: i32), flags;
    receiving recvfrom(data: Pointer, length: usize, flags: i32, address: Pointer, address_length: Pointer), flags;
    receiving recvmsg(data: Pointer, flags: i32), flags;
}
