//! A package that `cargo xtask test --core` selects, but does not build.
//!
//! Cargo takes the features of each dependency from the selected packages. With this one among them, the core gets
//! the same features as in the whole workspace, and so is compiled only once.

use {outcry as _, test_support as _};

fn main() {}
