//! A blocking client of outcry, and the launcher of its processes.
