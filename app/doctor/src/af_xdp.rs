//! Checks whether the ITCH feed can be sent through AF_XDP.

use platform::af_xdp::{check_interface, check_support};

use super::machine::{Finding, Fix};

/// `interface` is the setting `itch.xdp_interface`. Without it, a machine that lacks AF_XDP loses nothing.
pub(super) fn check(interface: Option<&str>) -> Finding {
    let Some(name) = interface else {
        return match check_support() {
            Ok(()) => Finding::fine("supported; itch.xdp_interface is not set"),
            Err(error) => Finding::fine(format!("not used, and not available: {error}")),
        };
    };
    match check_support().and_then(|()| check_interface(name)) {
        Ok(()) => Finding::fine(format!("supported, and {name} is up")),
        Err(error) => Finding::costs(
            format!("not available on {name}"),
            "the ITCH feed sends nothing",
            Fix::Manual(error.to_string()),
        ),
    }
}
