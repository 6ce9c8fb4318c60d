//! A container image with the program and nothing else, as an archive in the layout of OCI. `docker load`,
//! `podman load` and `skopeo copy oci-archive:…` take it.

use super::archive::{Entry, gzip, hex, read, sha256, tar};
use super::parts::{Package, Parts, VERSION};
use anyhow::Result;
use serde_json::{Value, json};

/// An unprivileged user without a name.
const USER: u64 = 65532;
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG: &str = "application/vnd.oci.image.config.v1+json";
const LAYER: &str = "application/vnd.oci.image.layer.v1.tar+gzip";

pub(super) fn make(parts: &Parts<'_>) -> Result<Package> {
    let files = tar(&files(parts)?)?;
    let layer = Blob::new(LAYER, gzip(&files)?);
    let config = config(parts.architecture.debian, &hex(&sha256(&files)));
    let config = Blob::new(CONFIG, serde_json::to_vec(&config)?);
    let manifest = json!({
        "schemaVersion": 2, "mediaType": MANIFEST,
        "config": config.descriptor(), "layers": [layer.descriptor()],
    });
    let manifest = Blob::new(MANIFEST, serde_json::to_vec(&manifest)?);

    let tag = format!("outcry:{VERSION}");
    let mut found = manifest.descriptor();
    found["annotations"] = json!({
        "io.containerd.image.name": format!("docker.io/library/{tag}"),
        "org.opencontainers.image.ref.name": VERSION,
    });
    let index = json!({ "schemaVersion": 2, "manifests": [found] });
    // For versions of Docker that do not look at the index.
    let docker = json!([{ "Config": config.path(), "RepoTags": [tag], "Layers": [layer.path()] }]);
    let entries = [
        Entry::folder("blobs/", 0o755, 0),
        Entry::folder("blobs/sha256/", 0o755, 0),
        config.entry(),
        layer.entry(),
        manifest.entry(),
        Entry::file("index.json", serde_json::to_vec(&index)?),
        Entry::file("manifest.json", serde_json::to_vec(&docker)?),
        Entry::file("oci-layout", r#"{"imageLayoutVersion":"1.0.0"}"#),
    ];
    Ok(Package { name: format!("outcry-{VERSION}-image.tar"), bytes: tar(&entries)? })
}

/// The files in the container.
fn files(parts: &Parts<'_>) -> Result<Vec<Entry>> {
    Ok(vec![
        Entry::folder("data/", 0o700, USER),
        Entry::file("licenses/LICENSE-APACHE", read(parts.root, "LICENSE-APACHE")?),
        Entry::file("licenses/LICENSE-MIT", read(parts.root, "LICENSE-MIT")?),
        Entry::program("outcry", &parts.program),
        Entry::folder("tmp/", 0o1777, 0),
        // For `tls.trust_folder`. A new volume gets the owner of the folder on which it is mounted.
        Entry::folder("trust/", 0o755, USER),
    ])
}

fn config(architecture: &str, files: &str) -> Value {
    json!({
        "architecture": architecture,
        "os": "linux",
        "config": {
            "User": format!("{USER}:{USER}"),
            "Entrypoint": ["/outcry"],
            "Cmd": ["serve", "--demo"],
            // Only the container can reach the port until its host publishes it.
            "Env": ["PATH=/", "OUTCRY_DATA_DIRECTORY=/data", "OUTCRY_SERVER_DEMO_REMOTE=true"],
            "ExposedPorts": { "8080/tcp": {} },
            "Volumes": { "/data": {} },
            "WorkingDir": "/data",
            "StopSignal": "SIGTERM",
            // Specific to Docker; other runtimes ignore it.
            "Healthcheck": {
                "Test": ["CMD", "/outcry", "top", "--ready", "--url", "http://127.0.0.1:8080"],
                "Interval": 10_000_000_000_u64, "Timeout": 5_000_000_000_u64, "Retries": 3,
            },
            "Labels": {
                "org.opencontainers.image.title": "outcry",
                "org.opencontainers.image.version": VERSION,
                "org.opencontainers.image.licenses": "MIT OR Apache-2.0",
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{files}")] },
    })
}

/// Content that is addressed by its checksum.
struct Blob {
    media_type: &'static str,
    checksum: String,
    bytes: Vec<u8>,
}

impl Blob {
    fn new(media_type: &'static str, bytes: Vec<u8>) -> Blob {
        Blob { media_type, checksum: hex(&sha256(&bytes)), bytes }
    }

    fn descriptor(&self) -> Value {
        let (digest, size) = (format!("sha256:{}", self.checksum), self.bytes.len());
        json!({ "mediaType": self.media_type, "digest": digest, "size": size })
    }

    fn path(&self) -> String {
        format!("blobs/sha256/{}", self.checksum)
    }

    fn entry(self) -> Entry {
        Entry::file(self.path(), self.bytes)
    }
}
