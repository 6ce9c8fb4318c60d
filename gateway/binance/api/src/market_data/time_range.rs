//! The parameters that limit a query to a span of time.

use gateway_core::error::ApiError;
use protocol::Stamp;

use crate::params::Params;

/// A time from this value on is in microseconds: as milliseconds it would be in the year 5138.
const MICROSECONDS_FROM: u64 = 100_000_000_000_000;

/// Returns the first nanosecond of a time that is given in milliseconds or microseconds.
pub fn from(params: &Params<'_>, name: &str) -> Result<Option<Stamp>, ApiError> {
    Ok(span(params, name)?.map(|(first, _)| first))
}

/// Returns the last nanosecond of a time that is given in milliseconds or microseconds, so that the range
/// includes everything that is displayed with that time.
pub fn until(params: &Params<'_>, name: &str) -> Result<Option<Stamp>, ApiError> {
    Ok(span(params, name)?.map(|(_, last)| last))
}

fn span(params: &Params<'_>, name: &str) -> Result<Option<(Stamp, Stamp)>, ApiError> {
    let Some(time) = params.integer(name)? else { return Ok(None) };
    let unit_ns = if time >= MICROSECONDS_FROM { 1_000 } else { 1_000_000 };
    let first = time.saturating_mul(unit_ns);
    Ok(Some((Stamp(first), Stamp(first.saturating_add(unit_ns - 1)))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_milliseconds_or_microseconds_and_its_end_is_included() {
        #[track_caller]
        fn check(text: &str, first: u64, last: u64) {
            let query = format!("t={text}");
            let params = Params::of_rest(&query, "").unwrap();
            assert_eq!(from(&params, "t").unwrap(), Some(Stamp(first)));
            assert_eq!(until(&params, "t").unwrap(), Some(Stamp(last)));
        }
        check("1499827319559", 1_499_827_319_559_000_000, 1_499_827_319_559_999_999);
        check("1499827319559123", 1_499_827_319_559_123_000, 1_499_827_319_559_123_999);
        check("0", 0, 999_999);
        check("18446744073709551615", u64::MAX, u64::MAX);
        let params = Params::of_rest("t=-1", "").unwrap();
        assert_eq!(from(&params, "t").unwrap_err().code, -1100);
        assert_eq!(from(&Params::default(), "t").unwrap(), None);
    }
}
