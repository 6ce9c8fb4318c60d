//! Responses that list many items. The items are copied at once, so that the list shows one moment. Writing them
//! takes far longer, and is done in slices.

use std::time::{Duration, Instant};

use super::views::Views;
use crate::json::Json;

/// Works for about the given time, and returns the response once it is complete. The views go on between the calls, so
/// it may read only names from them.
pub type Sliced = Box<dyn FnMut(&Views, Duration) -> Option<String> + Send>;

/// A list of which nothing is copied yet, so it can wait for a permit without taking memory.
pub struct List {
    /// The number of items.
    pub length: usize,
    /// Copies the items. The views must be those that gave the length.
    pub copy: Box<dyn FnOnce(&Views) -> Sliced>,
}

/// Writes an object for each item into `json`, whose last array is still open, and then `end`.
pub fn write_in_slices<T: Send + 'static>(
    mut json: Json,
    items: Vec<T>,
    end: String,
    write: impl Fn(&mut Json, &Views, T) + Send + 'static,
) -> Sliced {
    let all = items.len();
    let mut rest = items.into_iter();
    let mut is_reserved = false;
    Box::new(move |views, time_slice| {
        let began = Instant::now();
        while let Some(item) = rest.next() {
            json.object(|json| write(json, views, item));
            let left = rest.len();
            if left > 0 && began.elapsed() >= time_slice {
                // Reserve the estimated size, because a long text would be copied each time it grew.
                if !std::mem::replace(&mut is_reserved, true) {
                    json.reserve(json.length() / (all - left) * left * 9 / 8);
                }
                return None;
            }
        }
        Some(std::mem::take(&mut json).close(&end))
    })
}
