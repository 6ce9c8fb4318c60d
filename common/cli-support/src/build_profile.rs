//! Tells the development build from the release build, so that nobody takes its times for those of the product.

/// The name of this build, for results in JSON.
pub const NAME: &str = if IS_DEVELOPMENT { "development" } else { "release" };

/// The line that a banner or a result with times shows. `None` in a release build.
pub const NOTICE: Option<&str> = if IS_DEVELOPMENT {
    Some("development build, which is slower: `cargo build --release` makes the fast one")
} else {
    None
};

const IS_DEVELOPMENT: bool = cfg!(debug_assertions);
