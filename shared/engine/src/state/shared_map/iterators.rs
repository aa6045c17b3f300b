//! The iterators of a [`SharedMap`](super::SharedMap). Their types have names, because an `impl Iterator` borrows until it is dropped.

use std::iter::{FlatMap, Map};
use std::slice;
use std::sync::Arc;

pub type Chunk<T> = Arc<Vec<T>>;
/// The number of a chunk, and the offset of an entry in it. The end is offset 0 of the chunk after the last one.
pub type Position = (usize, usize);

pub type Iter<'a, K, V> = Map<Entries<'a, (K, V)>, fn(&(K, V)) -> (&K, &V)>;
pub type Keys<'a, K, V> = Map<Entries<'a, (K, V)>, fn(&(K, V)) -> &K>;
pub type Values<'a, K, V> = Map<Entries<'a, (K, V)>, fn(&(K, V)) -> &V>;
pub type Range<'a, K, V> = Map<Span<'a, (K, V)>, fn(&(K, V)) -> (&K, &V)>;
pub type KeyRange<'a, K, V> = Map<Span<'a, (K, V)>, fn(&(K, V)) -> &K>;
pub type IterMut<'a, K, V> = Map<EntriesMut<'a, (K, V)>, fn(&mut (K, V)) -> (&K, &mut V)>;
pub type ValuesMut<'a, K, V> = Map<EntriesMut<'a, (K, V)>, fn(&mut (K, V)) -> &mut V>;
pub type EntriesMut<'a, T> = FlatMap<slice::IterMut<'a, Chunk<T>>, &'a mut Vec<T>, fn(&mut Chunk<T>) -> &mut Vec<T>>;

pub fn pair<K, V>(entry: &(K, V)) -> (&K, &V) {
    (&entry.0, &entry.1)
}

pub fn key<K, V>(entry: &(K, V)) -> &K {
    &entry.0
}

pub fn value<K, V>(entry: &(K, V)) -> &V {
    &entry.1
}

pub fn pair_mut<K, V>(entry: &mut (K, V)) -> (&K, &mut V) {
    (&entry.0, &mut entry.1)
}

pub fn value_mut<K, V>(entry: &mut (K, V)) -> &mut V {
    &mut entry.1
}

pub fn entries_mut<T: Clone>(chunks: &mut [Chunk<T>]) -> EntriesMut<'_, T> {
    let unshare: fn(&mut Chunk<T>) -> &mut Vec<T> = |chunk| Arc::make_mut(chunk);
    chunks.iter_mut().flat_map(unshare)
}

/// The entries from one position up to, but without, another one.
pub struct Span<'a, T> {
    pub(super) chunks: &'a [Chunk<T>],
    pub(super) from: Position,
    pub(super) to: Position,
}

impl<T> Clone for Span<'_, T> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks, from: self.from, to: self.to }
    }
}

impl<'a, T> Iterator for Span<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        if self.from >= self.to {
            return None;
        }
        let (number, offset) = self.from;
        let chunk: &'a [T] = self.chunks[number].as_slice();
        self.from = if offset + 1 < chunk.len() { (number, offset + 1) } else { (number + 1, 0) };
        Some(&chunk[offset])
    }
}

impl<'a, T> DoubleEndedIterator for Span<'a, T> {
    fn next_back(&mut self) -> Option<&'a T> {
        if self.from >= self.to {
            return None;
        }
        let chunks: &'a [Chunk<T>] = self.chunks;
        self.to = match self.to {
            (number, 0) => (number - 1, chunks[number - 1].len() - 1),
            (number, offset) => (number, offset - 1),
        };
        Some(&chunks[self.to.0][self.to.1])
    }
}

/// All entries. Unlike a [`Span`], it knows how many remain.
pub struct Entries<'a, T> {
    pub(super) span: Span<'a, T>,
    pub(super) len: usize,
}

impl<T> Clone for Entries<'_, T> {
    fn clone(&self) -> Self {
        Self { span: self.span.clone(), len: self.len }
    }
}

impl<'a, T> Iterator for Entries<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        self.len = self.len.saturating_sub(1);
        self.span.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.len, Some(self.len))
    }
}

impl<'a, T> DoubleEndedIterator for Entries<'a, T> {
    fn next_back(&mut self) -> Option<&'a T> {
        self.len = self.len.saturating_sub(1);
        self.span.next_back()
    }
}

impl<T> ExactSizeIterator for Entries<'_, T> {}
