//! Atomic replacement of a command's output or of a temporary file: readers see the old content or all of the new
//! content. The files of a data folder use `store::Replacement`, which is also durable.

use std::fs::File;
use std::io;
use std::path::Path;

/// Calls `write` with a temporary `*.new` file beside `path`, and then renames that file to `path`. After an
/// error it is removed.
pub fn write_atomically<T, E: From<io::Error>>(
    path: &Path,
    write: impl FnOnce(&mut File) -> Result<T, E>,
) -> Result<T, E> {
    let folder = path.parent().unwrap_or(Path::new("."));
    // `tempfile_in` would add the random name to error messages.
    let create = |path: &Path| File::create_new(path);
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
    fn the_new_file_has_the_usual_mode() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, "old").unwrap();
        let mode = || fs::metadata(&path).unwrap().mode() & 0o777;
        let usual = mode();
        write_atomically(&path, |file| file.write_all(b"new")).unwrap();
        assert_eq!(mode(), usual);
        assert_eq!(fs::read(&path).unwrap(), b"new");
    }

    #[test]
    fn a_failed_write_leaves_only_the_old_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        fs::write(&path, "old").unwrap();
        let written: io::Result<()> = write_atomically(&path, |file| {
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
        let error = write_atomically(&path, |file| file.flush()).unwrap_err();
        assert_eq!(error.to_string(), File::create(&path).unwrap_err().to_string());
    }
}
