//! Classifies a response by whether the exchange executed the command.

/// The error code of a server that is busy or cut off from its cluster. It has not executed the request.
const BUSY: i64 = -1008;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Acknowledged,
    /// The command was not executed and never will be.
    Rejected,
    /// The command may have been executed, or may still be.
    Unknown,
}

impl Outcome {
    /// Takes the status and the error code of a response. Status 0 means that no response arrived.
    pub fn of(status: u16, code: Option<i64>) -> Outcome {
        match (status, code) {
            (200, _) => Outcome::Acknowledged,
            // Binance's futures API reports a timeout as 408.
            (400..=407 | 409..=499, _) | (_, Some(BUSY)) => Outcome::Rejected,
            _ => Outcome::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_client_error_or_a_busy_server_is_a_rejection() {
        for (status, code, expected) in [
            (200, None, Outcome::Acknowledged),
            (400, Some(-2010), Outcome::Rejected),
            (409, Some(-1000), Outcome::Rejected),
            (503, Some(-1008), Outcome::Rejected),
            (0, None, Outcome::Unknown),
            (408, Some(-1007), Outcome::Unknown),
            (500, Some(-1000), Outcome::Unknown),
            (502, None, Outcome::Unknown),
            (503, Some(-1016), Outcome::Unknown),
            (504, Some(-1007), Outcome::Unknown),
        ] {
            assert_eq!(Outcome::of(status, code), expected, "{status} {code:?}");
        }
    }
}
