//! How tables of earlier versions become those of this build.

/// From one version to the next.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    /// The version that it begins with.
    pub(crate) from: u32,
    pub(crate) sqlite: &'static str,
    pub(crate) postgres: &'static str,
}

/// One for each version before [`SCHEMA_VERSION`](crate::tables::SCHEMA_VERSION).
pub(crate) const STEPS: &[Step] = &[];

/// What is still to do from a version on.
pub(crate) fn from(steps: &[Step], version: u64) -> impl Iterator<Item = &Step> {
    steps.iter().filter(move |step| u64::from(step.from) >= version)
}
