use super::*;
use std::io::{Cursor, Write};

use flate2::Compression;
use flate2::write::GzEncoder;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

const TEXT: &str = "price,größe\n1.5,2\n";

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        archive.start_file(*name, SimpleFileOptions::default()).unwrap();
        archive.write_all(bytes).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

/// Reads a file with these bytes as text.
fn read(bytes: &[u8]) -> Result<String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("given");
    std::fs::write(&path, bytes).unwrap();
    text(&path, 1_000)
}

#[test]
fn a_text_is_the_same_however_it_was_saved_or_packed() {
    let marked = format!("\u{feff}{TEXT}");
    let forms = [
        TEXT.as_bytes().to_vec(),
        marked.as_bytes().to_vec(),
        utf16(&marked, u16::to_le_bytes),
        utf16(&marked, u16::to_be_bytes),
        gzip(TEXT.as_bytes()),
        zstd::encode_all(marked.as_bytes(), 1).unwrap(),
        [gzip(b"price,"), gzip(&TEXT.as_bytes()[6..])].concat(),
        gzip(&utf16(&marked, u16::to_le_bytes)),
        zip(&[("a.csv", TEXT.as_bytes())]),
        zip(&[("a/", b""), ("a/a.csv.gz", &gzip(marked.as_bytes())), ("__MACOSX/a/._a.csv", b"x")]),
    ];
    for (at, form) in forms.iter().enumerate() {
        assert_eq!(read(form).unwrap(), TEXT, "form {at}");
    }
    assert_eq!(read(b"").unwrap(), "");
}

#[test]
fn the_first_buffer_has_the_beginning_of_a_text() {
    for saved in [TEXT.as_bytes().to_vec(), utf16(&format!("\u{feff}{TEXT}"), u16::to_le_bytes)] {
        let mut stream = reader(Box::new(Cursor::new(saved))).unwrap();
        assert_eq!(stream.fill_buf().unwrap(), TEXT.as_bytes());
    }
}

#[test]
fn what_is_not_read_is_named_with_the_next_step() {
    #[track_caller]
    fn check(bytes: &[u8], expected: &str) {
        let error = format!("{:#}", read(bytes).unwrap_err());
        assert!(error.contains(expected), "{error}");
    }
    check(b"\xfd7zXZ\0rest", "xz -dk FILE");
    check(b"\x28\xb5\x2f\xfd\xff and the rest of a header", "the zstd is damaged");
    check(&[&[0; 257][..], b"ustar"].concat(), "a tar archive: unpack it first");
    check(b"\xff\xfe\x00\x00a\x00\x00\x00", "UTF-32: save it as UTF-8");
    for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        check(&utf16(TEXT, to_bytes), "UTF-16 without a byte order mark: save it as UTF-8");
        let whole = utf16(&format!("\u{feff}{}𝄞", TEXT.repeat(30)), to_bytes);
        for missing in 1..=3 {
            check(&whole[..whole.len() - missing], "the UTF-16 is damaged or cut off");
        }
        let half_a_pair = &whole[..whole.len() - 2];
        check(&[half_a_pair, &utf16(TEXT, to_bytes)].concat(), "the UTF-16 is damaged or cut off");
    }
    check(b"a\nb\xe4\n", "line 2 is not UTF-8: save the file as UTF-8");
    check(&[b'x'; 1_001], "larger than 1000 bytes");
    check(&gzip(&[b'x'; 1_000_000]), "larger than 1000 bytes");
    check(&gzip(TEXT.as_bytes())[..20], "the gzip ends in the middle: download or copy it again");
    check(&zip(&[("a.csv", b"1"), ("b.csv", b"2")]), "2 files (a.csv, …): unpack it first");
    check(&zip(&[]), "no file in it");
    check(&zip(&[("xl/workbook.xml", b"1"), ("b.xml", b"2")]), "save its sheet as CSV");
    check(&zip(&[("data.npy", b"1")]), "which hftbacktest reads");
    let packed = (0..=LAYERS_MAX).fold(TEXT.as_bytes().to_vec(), |bytes, _| gzip(&bytes));
    check(&packed, "packed more than 3 times");
}

#[test]
fn a_zip_archive_on_standard_input_is_rejected() {
    let given =
        |bytes: Vec<u8>| decode_file(Box::new(Cursor::new(bytes)), Path::new("-")).map(drop);
    let error = given(zip(&[("a.csv", TEXT.as_bytes())])).unwrap_err().to_string();
    assert_eq!(error, "a zip archive on standard input: save it as a file first");
    given(gzip(TEXT.as_bytes())).unwrap();
}

#[test]
fn a_folder_is_named_with_files_in_it() {
    let folder = tempfile::tempdir().unwrap();
    let error = || text(folder.path(), 1_000).unwrap_err().to_string();
    assert_eq!(error(), "a folder, and no file in it: name a file");
    for name in ["b", "a", "d", "c"] {
        std::fs::write(folder.path().join(name), TEXT).unwrap();
    }
    assert_eq!(error(), "a folder: name a file in it (a, b, c, …)");
}

#[test]
fn variables_are_read_as_a_shell_would() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("demo.env");
    let lines = "\u{feff}FIRST=1\r\n# OLD=0\r\nexport URL=\"http://h:1\"\r\nKEY=x\"y\"'z' # why\r\n\
                 HASH=a#b\r\nBLANK=' a '\r\nODD='$a\\'\r\nLAST = 2";
    std::fs::write(&path, lines).unwrap();
    let variables = Variables::read(&path).unwrap();
    let expected = [("FIRST", "1"), ("URL", "http://h:1"), ("KEY", "xyz"), ("HASH", "a#b")];
    for (name, value) in
        expected.into_iter().chain([("BLANK", " a "), ("ODD", "$a\\"), ("LAST", "2")])
    {
        assert_eq!(variables.get(name), Some(value), "{name}");
    }
    let missing = variables.need("OLD").unwrap_err().to_string();
    assert!(missing.ends_with("demo.env has no OLD"), "{missing}");
}

#[test]
fn a_variable_with_an_unclosed_quote_fails_only_when_it_is_needed() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("demo.env");
    for value in ["\"hidden", "it's hidden", "hidden\\"] {
        std::fs::write(&path, format!("# A='\nB=1 # it's fine\nSECRET={value}\nC=2\n")).unwrap();
        let variables = Variables::read(&path).unwrap();
        assert_eq!(variables.need("C").unwrap(), "2");
        let error = variables.need("SECRET").unwrap_err().to_string();
        let expected = "line 3: SECRET has an unclosed quote or ends in a backslash: close the value on that line";
        assert_eq!(error, format!("{}, {expected}", path.display()));
    }
}

#[test]
fn the_home_folder_is_meant_by_a_tilde_alone() {
    let below = std::env::home_dir().unwrap();
    assert_eq!(home(Path::new("~")), below);
    assert_eq!(home(Path::new("~/a/b")), below.join("a/b"));
    for same in ["~other/a", "./~", "a/~/b", "/a"] {
        assert_eq!(home(Path::new(same)), Path::new(same));
    }
}
