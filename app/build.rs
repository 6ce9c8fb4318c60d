//! Has the linker redirect the C library's clocks and timeouts to `platform::own_clock`.
#![allow(clippy::print_stdout, reason = "Cargo reads it")]

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if std::env::var("TARGET").is_ok_and(|target| target.contains("linux")) {
        for function in ["clock_gettime", "clock_nanosleep", "nanosleep", "epoll_wait", "syscall"] {
            println!("cargo::rustc-link-arg-bins=-Wl,--wrap={function}");
        }
    }
}
