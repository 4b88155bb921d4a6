//! Warnings about the cluster, for the host's console. Each is given once, and their number is
//! bounded.

const WARNINGS_MAX: usize = 100;

/// The warnings about the cluster, kept so that none is repeated.
#[derive(Debug, Clone, Default)]
pub(crate) struct Warnings {
    texts: Vec<String>,
    taken: usize,
}

impl Warnings {
    pub(crate) fn add(&mut self, text: String) {
        if self.texts.len() < WARNINGS_MAX && !self.texts.contains(&text) {
            self.texts.push(text);
        }
    }

    pub(crate) fn pop(&mut self) -> Option<String> {
        let text = self.texts.get(self.taken)?;
        self.taken += 1;
        Some(text.clone())
    }
}
