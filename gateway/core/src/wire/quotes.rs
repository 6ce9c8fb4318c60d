//! Support for unencoded quotation marks in the query of a GET, as in the examples of rest-api.md:
//! `exchangeInfo?symbols=["BTCUSDT","BNBBTC"]`. They are not valid in a URL, and the HTTP library rejects
//! them before any handler runs. So each is replaced with a grave accent, which is valid in a URL and occurs
//! in no parameter. The list parser converts it back.

/// The replacement for a quotation mark.
pub const QUOTE_SUBSTITUTE: char = '`';

/// Tracks whether a connection is in the request line of a GET, which may span several reads. All other input
/// is unchanged: a request starts at the start of a read, and no body or WebSocket frame starts like a GET.
#[derive(Debug, Default)]
pub(super) struct RequestLine {
    is_open: bool,
}

impl RequestLine {
    /// Replaces the quotation marks in the bytes just read.
    pub(super) fn replace_quotes(&mut self, read: &mut [u8]) {
        if !self.is_open && !read.starts_with(b"GET /") {
            return;
        }
        if read.ends_with(b"\n") && !read.contains(&b'"') {
            self.is_open = false;
            return;
        }
        let end = read.iter().position(|byte| matches!(byte, b'\r' | b'\n'));
        self.is_open = end.is_none();
        let line = read.iter_mut().take(end.unwrap_or(usize::MAX));
        line.filter(|byte| **byte == b'"').for_each(|byte| *byte = QUOTE_SUBSTITUTE as u8);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_line_of_a_get_changes() {
        #[track_caller]
        fn check(read: &str, expected: &str) {
            let whole = read.len().max(1);
            for size in [whole, 6] {
                let (mut bytes, mut line) = (read.as_bytes().to_vec(), RequestLine::default());
                bytes.chunks_mut(size).for_each(|part| line.replace_quotes(part));
                assert_eq!(std::str::from_utf8(&bytes), Ok(expected), "{size}");
            }
        }
        check(
            "GET /x?s=[\"A\",\"B\"] HTTP/1.1\r\nA: \"b\"\r\n\r\n",
            "GET /x?s=[`A`,`B`] HTTP/1.1\r\nA: \"b\"\r\n\r\n",
        );
        for same in ["POST /x HTTP/1.1\r\n\r\n{\"a\":1}", "{\"a\":1}", "GET", ""] {
            check(same, same);
        }
    }
}
