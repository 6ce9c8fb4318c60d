//! Standard FIX 4.4 sessions, without I/O.
