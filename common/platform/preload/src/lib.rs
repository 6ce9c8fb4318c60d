//! The library that `outcry backtest` preloads into a bot. It replaces the C library's clocks and
//! timeouts with those of a file that the backtest controls (docs/internals/decisions/skip-idle.md).
//!
//! Each exported function has the contract of the C function of that name. All may run in a signal handler or in
//! an allocator, so they take no lock and allocate nothing.
#![no_std]
#![allow(unsafe_code, unsafe_op_in_unsafe_fn)]

#[macro_use]
mod c_library;
mod alarms;
mod clocks;
mod cycle_counter;
mod growing_work;
mod shared;
mod socket_timeouts;
mod sockets;
mod spinning;
mod timeouts;
mod timers;
