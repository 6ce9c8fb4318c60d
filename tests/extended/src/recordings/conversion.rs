//! Folders of real captures, converted to the compact format.

use protocol::Stamp;
use recordings::{Options, Recording, convert};

#[test]
fn real_captures_are_recognized_in_their_folders_and_converted_exactly() {
    for name in ["bitget-cryptofeed", "bitstamp-l3", "cme-mbo"] {
        let Some(folder) = test_support::recording(name) else { continue };
        let scratch = tempfile::tempdir().unwrap();
        let converted = scratch.path().join("converted");
        let capture = [folder];
        let options = Options::default();
        convert(&capture, &options, &converted, &mut Vec::new()).unwrap();
        let [capture, compact] =
            [capture, [converted]].map(|paths| Recording::open(&paths, &options).unwrap());
        assert_eq!(capture.listings(), compact.listings());
        let all = |it: Recording| it.updates(Stamp(0)).unwrap().map(Result::unwrap);
        assert!(all(capture).eq(all(compact)));
    }
}
