//! The iterator on which the iterators of `SortedMap` and `SortedSet` are built.

/// The entries of a series of runs. Unlike `Flatten` it knows its length.
#[derive(Clone)]
pub struct Entries<Runs, Run> {
    first: Run,
    between: Runs,
    last: Run,
    len: usize,
}

impl<Runs, Run> Entries<Runs, Run> {
    pub(super) fn new(first: Run, between: Runs, last: Run, len: usize) -> Self {
        Self {
            first,
            between,
            last,
            len,
        }
    }
}

impl<Runs: Iterator<Item: IntoIterator<IntoIter = Run>>, Run: Iterator> Iterator
    for Entries<Runs, Run>
{
    type Item = Run::Item;

    fn next(&mut self) -> Option<Run::Item> {
        self.len = self.len.checked_sub(1)?;
        loop {
            if let Some(entry) = self.first.next() {
                return Some(entry);
            }
            let Some(run) = self.between.next() else {
                return self.last.next();
            };
            self.first = run.into_iter();
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.len, Some(self.len))
    }
}

impl<Runs, Run> DoubleEndedIterator for Entries<Runs, Run>
where
    Runs: DoubleEndedIterator<Item: IntoIterator<IntoIter = Run>>,
    Run: DoubleEndedIterator,
{
    fn next_back(&mut self) -> Option<Run::Item> {
        self.len = self.len.checked_sub(1)?;
        loop {
            if let Some(entry) = self.last.next_back() {
                return Some(entry);
            }
            let Some(run) = self.between.next_back() else {
                return self.first.next_back();
            };
            self.last = run.into_iter();
        }
    }
}

impl<Runs, Run> ExactSizeIterator for Entries<Runs, Run> where Self: Iterator {}
