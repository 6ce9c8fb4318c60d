//! A table in many parts. A hash map moves all its entries when it doubles, and the order that causes this would wait
//! for milliseconds. Each part doubles by itself.

#[derive(Debug, Clone)]
pub struct Shards<T, const COUNT: usize>(Box<[T; COUNT]>);

impl<T: Default, const COUNT: usize> Default for Shards<T, COUNT> {
    fn default() -> Self {
        Shards(Box::new(std::array::from_fn(|_| T::default())))
    }
}

impl<T, const COUNT: usize> Shards<T, COUNT> {
    /// Returns the part for a number. The numbers must be consecutive, or hashes.
    #[inline]
    pub fn of(&self, number: u64) -> &T {
        &self.0[number as usize % COUNT]
    }

    #[inline]
    pub fn of_mut(&mut self, number: u64) -> &mut T {
        &mut self.0[number as usize % COUNT]
    }

    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.0.iter()
    }
}
