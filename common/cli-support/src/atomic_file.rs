//! Atomic replacement of a command's output or of a temporary file: readers see the old content or all of the new
//! content. The files of a data folder use `store::Replacement`, which is also durable.

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// The mode that [`File::create`] uses.
pub const DEFAULT_MODE: u32 = 0o666;

/// Calls `write` with a temporary `*.new` file beside `path`, and then renames that file to `path`. After an
/// error it is removed.
///
/// The umask applies to `mode`. If the content must survive a power failure, `write` has to sync it.
pub fn write_atomically<T, E: From<io::Error>>(
    path: &Path,
    mode: u32,
    write: impl FnOnce(&mut File) -> Result<T, E>,
) -> Result<T, E> {
    let folder = path.parent().unwrap_or(Path::new("."));
    // `tempfile_in` would add the random name to error messages.
    let create = |path: &Path| File::options().write(true).create_new(true).mode(mode).open(path);
    let mut file = tempfile::Builder::new().prefix("tmp").suffix(".new").make_in(folder, create)?;
    let result = write(file.as_file_mut())?;
    file.persist(path).map_err(io::Error::from)?;
    Ok(result)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Write;
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn the_new_file_has_the_given_mode_less_the_umask() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, "old").unwrap();
        let mode = || fs::metadata(&path).unwrap().mode() & 0o777;
        for (given, expected) in [(0o600, 0o600), (DEFAULT_MODE, mode())] {
            write_atomically(&path, given, |file| file.write_all(b"new")).unwrap();
            assert_eq!(mode(), expected);
            assert_eq!(fs::read(&path).unwrap(), b"new");
        }
    }

    #[test]
    fn a_failed_write_leaves_only_the_old_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, "old").unwrap();
        let written: io::Result<()> = write_atomically(&path, DEFAULT_MODE, |file| {
            file.write_all(b"new")?;
            Err(io::ErrorKind::StorageFull.into())
        });
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::StorageFull);
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn an_error_does_not_name_the_temporary_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("missing/file");
        let error = write_atomically(&path, DEFAULT_MODE, |file| file.flush()).unwrap_err();
        assert_eq!(error.to_string(), File::create(&path).unwrap_err().to_string());
    }
}
