//! Which batches of a fetch response belong to aborted transactions. Only the response says so, and
//! only for `read_committed`.

use super::batch::BatchHeader;
use super::messages::fetch_response::AbortedTransaction;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedSet, sort_short};
use tabmq_base::types::ProducerId;

/// The aborted transactions of a response, which a broker lists for `read_committed`. Each begins
/// at its first offset, and ends at its producer's next marker.
pub struct Aborted {
    /// Those that begin later, the next one last.
    later: Vec<AbortedTransaction>,
    /// The producers whose current transaction is aborted.
    producers: SortedSet<ProducerId>,
}

impl Aborted {
    /// Those of a response.
    pub fn new(mut later: Vec<AbortedTransaction>) -> Self {
        sort_short(&mut later, |a, b| a.first_offset > b.first_offset);
        Self {
            later,
            producers: SortedSet::new(),
        }
    }

    /// True if the batch belongs to an aborted transaction. Ask for each batch in order.
    pub fn has(&mut self, header: &BatchHeader) -> bool {
        self.begin(header);
        header.is_transactional()
            && header
                .producer_id
                .is_some_and(|id| self.producers.contains(&id))
    }

    /// The producer of this marker has ended its transaction.
    pub fn end(&mut self, marker: &BatchHeader) {
        // A response may begin with the marker, behind the transaction's records.
        if !mutated(Mutation::MarkersBeginNothing) {
            self.begin(marker);
        }
        if let Some(id) = marker.producer_id {
            self.producers.remove(&id);
        }
    }

    /// Takes in the transactions that begin up to this batch.
    fn begin(&mut self, header: &BatchHeader) {
        while let Some(begun) = self
            .later
            .pop_if(|next| next.first_offset < header.next_offset().0)
        {
            self.producers.insert(ProducerId(begun.producer_id.0));
        }
    }
}
