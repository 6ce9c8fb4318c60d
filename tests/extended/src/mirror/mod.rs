//! Tests of mirrors in the engine.

mod recordings;
