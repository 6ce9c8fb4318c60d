//! Durations, times and misspelt names, as users type them. Flags, files and the admin API share these grammars.

pub mod duration;
pub mod spelling;
pub mod time;
