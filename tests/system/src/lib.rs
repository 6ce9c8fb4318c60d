//! Tests of the whole: everything that needs more than one crate, in one binary.
// Clippy takes only functions marked as tests for tests; here everything is one.
#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod arrows;
mod capture;
mod cascade;
mod copies;
mod crash;
mod description;
mod determinism;
mod explain;
mod faults;
mod feed_captures;
mod format;
mod golden;
mod mirror;
mod model;
mod model_equals_engine;
mod nats;
mod ops;
mod pages;
mod past;
mod power;
mod random_market;
mod report_page;
mod retention;
mod rules;
mod serve;
mod shadow;
mod stand_in;
mod story;
mod support;
mod views;
