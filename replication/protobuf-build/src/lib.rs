//! Replaces the package `protobuf-build` in the build script of raft-proto, and has only what that script calls.
//!
//! The original runs `protoc` 3, which it lacks for Apple silicon. This one generates the code in Rust.

use std::path::{Path, PathBuf};
use std::{env, fs};

use protobuf_codegen_pure::Codegen;

/// The only schema of raft-proto.
const MODULE: &str = "eraftpb";

#[derive(Default)]
pub struct Builder {
    codegen: Codegen,
}

impl Builder {
    pub fn new() -> Builder {
        Builder::default()
    }

    pub fn search_dir_for_protos(&mut self, folder: &str) -> &mut Builder {
        self.codegen.input(Path::new(folder).join(MODULE).with_extension("proto"));
        self
    }

    pub fn includes(&mut self, folders: &[String]) -> &mut Builder {
        self.codegen.includes(folders);
        self
    }

    /// The generator has those built in.
    pub fn include_google_protos(&mut self) -> &mut Builder {
        self
    }

    /// Writes the code to where raft-proto includes it from. A failure stops the build.
    pub fn generate(&mut self) {
        let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("protos");
        fs::create_dir_all(&out).expect("cannot create the folder for the generated code");
        self.codegen.out_dir(&out).run().expect("cannot generate the code of raft's messages");
        fs::write(out.join("mod.rs"), format!("pub mod {MODULE};\n")).expect("cannot write mod.rs");
    }
}
