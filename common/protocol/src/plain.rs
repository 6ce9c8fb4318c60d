//! Archives read and written field by field.
//!
//! An archive has its fields in order, little endian, unaligned and without gaps. Said like that,
//! the compiler makes plain loads and stores of it; rkyv's own reader and serializer go through
//! copies on the stack and several calls a record. rkyv gives archives their layout, and tests hold
//! what is read and written here against it.

/// A value that writes and reads its own archive.
pub trait Plain: Sized {
    /// Fills `out`, which is as long as the archive.
    fn put(&self, out: &mut [u8]);

    /// The value of an archive; none when the bytes are no value of this type.
    fn get(archive: &[u8]) -> Option<Self>;
}

macro_rules! plain_numbers {
    ($($name:ident)*) => { $(impl Plain for $name {
        #[inline(always)]
        fn put(&self, out: &mut [u8]) {
            out.copy_from_slice(&self.to_le_bytes());
        }

        #[inline(always)]
        fn get(archive: &[u8]) -> Option<$name> {
            archive.first_chunk().map(|bytes| $name::from_le_bytes(*bytes))
        }
    })* };
}
plain_numbers!(u8 u16 u32 u64 u128 i64 i128);

/// Gives sets of words their bytes: one, numbered as they are declared and as they stand in `ALL`.
#[macro_export]
macro_rules! plain_words {
    ($($name:ident)*) => { $(impl $crate::plain::Plain for $name {
        #[inline(always)]
        fn put(&self, out: &mut [u8]) {
            $crate::plain::Plain::put(&(*self as u8), out);
        }

        #[inline(always)]
        fn get(archive: &[u8]) -> Option<$name> {
            $name::ALL.get(usize::from(*archive.first()?)).copied()
        }
    })* };
}

impl Plain for bool {
    #[inline(always)]
    fn put(&self, out: &mut [u8]) {
        u8::from(*self).put(out);
    }

    #[inline(always)]
    fn get(archive: &[u8]) -> Option<bool> {
        archive.first().filter(|byte| **byte <= 1).map(|byte| *byte == 1)
    }
}

impl<T: Plain + Copy, const N: usize> Plain for [T; N] {
    #[inline]
    fn put(&self, out: &mut [u8]) {
        let length = out.len() / N.max(1);
        self.iter().zip(out.chunks_exact_mut(length.max(1))).for_each(|(item, out)| item.put(out));
    }

    #[inline]
    fn get(archive: &[u8]) -> Option<[T; N]> {
        let mut archives = archive.chunks_exact((archive.len() / N.max(1)).max(1));
        let mut items = [T::get(archives.next()?)?; N];
        for (item, archive) in items.iter_mut().skip(1).zip(archives) {
            *item = T::get(archive)?;
        }
        Some(items)
    }
}
