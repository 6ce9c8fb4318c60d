//! Tests of the crate `drill` that need multicast or `cachestat`.

mod feed;
mod power;
