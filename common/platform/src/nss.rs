//! Lookup of host and user names in a statically linked program.
//!
//! The system may be configured to look them up with NSS plug-ins (`/etc/nsswitch.conf`). These belong to the
//! system's own C library, and crash a process that has another one. `/etc/hosts` and DNS lookups are
//! built in.
#![allow(unsafe_code)]

/// Disables NSS plug-ins. Call it before anything else.
pub fn look_up_without_plugins() {
    #[cfg(all(target_os = "linux", target_env = "gnu", target_feature = "crt-static"))]
    for (database, services) in [(c"hosts", c"files dns"), (c"passwd", c"files")] {
        // SAFETY: both are static C strings, and `main` calls this while it is the only thread.
        let status = unsafe { __nss_configure_lookup(database.as_ptr(), services.as_ptr()) };
        debug_assert_eq!(status, 0, "glibc knows {database:?}");
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu", target_feature = "crt-static"))]
unsafe extern "C" {
    /// Declared in glibc's `nss.h`.
    fn __nss_configure_lookup(
        database: *const std::ffi::c_char,
        services: *const std::ffi::c_char,
    ) -> std::ffi::c_int;
}
