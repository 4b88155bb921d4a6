//! Tells which batches of a fetch response belong to aborted transactions. Only the response says
//! so, and only for `read_committed`.

use super::batch::BatchHeader;
use super::messages::fetch_response::AbortedTransaction;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedSet, sort_short};
use tabmq_base::types::ProducerId;

/// The aborted transactions of a response, which a broker lists for `read_committed`. Each begins
/// at its first offset, and ends at its producer's next marker.
pub struct Aborted {
    /// The transactions that have not begun yet, in descending order of their first offsets.
    upcoming: Vec<AbortedTransaction>,
    /// The producers whose current transaction is aborted.
    producers: SortedSet<ProducerId>,
}

impl Aborted {
    /// Takes the list of aborted transactions from a response.
    pub fn new(mut upcoming: Vec<AbortedTransaction>) -> Self {
        sort_short(&mut upcoming, |a, b| a.first_offset > b.first_offset);
        Self {
            upcoming,
            producers: SortedSet::new(),
        }
    }

    /// True if the batch belongs to an aborted transaction. Ask for each batch in order.
    pub fn has(&mut self, header: &BatchHeader) -> bool {
        self.begin_up_to(header);
        header.is_transactional()
            && header
                .producer_id
                .is_some_and(|id| self.producers.contains(&id))
    }

    /// Ends the transaction of this marker's producer.
    pub fn end(&mut self, marker: &BatchHeader) {
        // A response may begin with the marker, after the transaction's records. The transaction
        // must begin here then, or it would begin at a later batch, which it does not contain.
        if !mutated(Mutation::MarkersBeginNothing) {
            self.begin_up_to(marker);
        }
        if let Some(id) = marker.producer_id {
            self.producers.remove(&id);
        }
    }

    /// Marks as current the aborted transactions that begin at or before this batch.
    fn begin_up_to(&mut self, header: &BatchHeader) {
        while let Some(begun) = self
            .upcoming
            .pop_if(|next| next.first_offset < header.next_offset().0)
        {
            self.producers.insert(ProducerId(begun.producer_id.0));
        }
    }
}
