//! Keys and certificates that OpenSSL has written.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use tls::Identity;
use tls::pem::PemFile;

#[test]
fn keys_of_openssl_are_read_in_each_encoding() {
    let folder = tempfile::tempdir().unwrap();
    let openssl = |arguments: &str| {
        let mut command = Command::new("openssl");
        command.args(arguments.split(' ')).current_dir(folder.path()).output()
    };
    if openssl("version").is_err() {
        return test_support::skip("openssl", "it is not installed");
    }
    let run =
        |arguments: &str| assert!(openssl(arguments).unwrap().status.success(), "{arguments}");
    let read = |name: &str| fs::read(folder.path().join(name)).unwrap();
    let pem = |name: &str| PemFile::parse(Path::new(name), &read(name)).unwrap();
    for (kind, label) in [
        ("rsa:2048", "RSA PRIVATE KEY"),
        ("ec -pkeyopt ec_paramgen_curve:P-256", "EC PRIVATE KEY"),
        ("ec -pkeyopt ec_paramgen_curve:P-384", "EC PRIVATE KEY"),
    ] {
        let name = "-subj /CN=a -addext subjectAltName=DNS:a.example";
        run(&format!("req -x509 -nodes -newkey {kind} -keyout pkcs8 -out certificate {name}"));
        run("pkey -in pkcs8 -traditional -out traditional");
        assert!(read("traditional").starts_with(format!("-----BEGIN {label}").as_bytes()));
        for key in ["pkcs8", "traditional"] {
            let identity = Identity::new(&pem("certificate"), &pem(key), SystemTime::now());
            assert!(identity.unwrap().covers("a.example"), "{kind}");
        }
    }
}
