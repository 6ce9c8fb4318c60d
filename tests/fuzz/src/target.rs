//! The description of one fuzz target.

/// One function of bytes and what is known about its inputs.
pub struct Target {
    pub name: &'static str,
    /// Panics when something is wrong.
    pub run: fn(&[u8]),
    /// Valid inputs to begin with.
    pub corpus: fn() -> Vec<Vec<u8>>,
    /// Pieces worth putting into an input.
    pub words: &'static [&'static str],
    pub length_max: usize,
}
