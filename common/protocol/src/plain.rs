//! Archives read and written field by field.
//!
//! An archive stores its fields in order, little endian, unaligned and without gaps. Written out field by
//! field, this compiles to plain loads and stores, whereas rkyv's own reader and serializer need stack copies
//! and several calls per record. rkyv defines the layout, and tests and `outcry verify` compare
//! this module with it.

/// A value that writes and reads its own archive.
pub trait Plain: Sized {
    /// Fills `out`, which is as long as the archive.
    fn put(&self, out: &mut [u8]);

    /// Decodes an archive. Returns `None` if the bytes are not a valid value of this type.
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
plain_numbers!(u8 u16 u32 u64 u128 i16 i64 i128);

/// Implements [`Plain`] for enums as one byte: the variant's index in its declaration and in `ALL`.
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
