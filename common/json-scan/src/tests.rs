//! Tests of the scanner, with `serde_json` as the oracle.

use serde_json::Value;

use crate::JsonScanner;

#[test]
fn skipped_values_must_be_json() {
    for text in [
        "null",
        "true",
        "-0",
        "1.5e+3",
        r#""a\u00e9\n""#,
        "{}",
        "[[],{}]",
        r#"{"a":{"b":[1]}}"#,
        "\"é\"",
    ] {
        let mut scan = JsonScanner::new(text.as_bytes());
        assert_eq!(scan.skip().and_then(|()| scan.end()), Ok(()), "{text}");
        assert!(serde_json::from_str::<Value>(text).is_ok(), "{text}");
    }
    let deep = "[".repeat(1_000);
    for text in [
        "",
        "nul",
        "01",
        "-",
        "1.",
        "1e",
        "\"",
        "\"\\x\"",
        "\"\\u12\"",
        "{\"a\"}",
        "{a:1}",
        "[1,]",
        &deep,
    ] {
        let mut scan = JsonScanner::new(text.as_bytes());
        assert!(scan.skip().and_then(|()| scan.end()).is_err(), "{text}");
        assert!(serde_json::from_str::<Value>(text).is_err(), "{text}");
    }
    assert!(JsonScanner::new(b"\"\xff\"").skip().is_err());
}

#[test]
fn integers_are_read_quoted_or_not() {
    assert_eq!(JsonScanner::new(b"18446744073709551615").unsigned(), Ok(u64::MAX));
    assert_eq!(
        JsonScanner::new(b"\"1343064377779269632\"").unsigned(),
        Ok(1_343_064_377_779_269_632)
    );
    assert_eq!(JsonScanner::new(b"-139104234").signed(), Ok(-139_104_234));
    for text in ["18446744073709551616", "-1", "1.0", "1e3", "\"1", "\"\"", "01", "null"] {
        assert!(JsonScanner::new(text.as_bytes()).unsigned().is_err(), "{text}");
    }
}

#[test]
fn plain_values_are_read_as_they_were_written_and_other_forms_are_errors() {
    let read = |value: &str| {
        let text = format!("{{ \"é\" : {value} }}");
        let mut scan = JsonScanner::of_text(&text);
        let mut fields = Vec::new();
        let mut read_object = || {
            let mut has_field = scan.begin_object()?;
            while has_field {
                fields.push(format!("{}={}", scan.plain_name()?, scan.plain_value()?));
                has_field = scan.end_field()?;
            }
            scan.end()
        };
        read_object().ok().map(|()| fields.join("&"))
    };
    for (value, expected) in [
        ("\"a long text with €\"", "é=a long text with €"),
        ("-0.10", "é=-0.10"),
        ("false, \"b\":true", "é=false&b=true"),
    ] {
        assert_eq!(read(value).as_deref(), Some(expected));
    }
    for value in ["1e3", "null", "[]", "\"\\n\"", "\"a\tb\"", "01", "1.", "1,", "tru", "\"a"] {
        assert_eq!(read(value), None, "{value}");
    }
}
