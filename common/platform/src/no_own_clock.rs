//! Takes the place of `own_clock.rs` on other systems than Linux, which have no virtual clock.

#[macro_export]
macro_rules! redirect_clock_functions {
    () => {};
}

pub fn attach() -> std::io::Result<()> {
    Ok(())
}
