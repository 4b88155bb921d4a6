//! Brokers that have replayed the metadata log up to the same offset have the same image (Raft,
//! figure 3, "State Machine Safety"; KIP-500), whether they replayed records or a snapshot. A
//! snapshot contains that image, too (KIP-630).

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, Offset};
use tabmq_controller::{Changes, MetadataImage, MetadataRecord};
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;
use tabmq_quorum::{Snapshot, SnapshotId};

use super::{Checked, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct ImagesAgree {
    /// The first image that was seen at each offset, and the broker that had it.
    by_offset: BTreeMap<Offset, (BrokerId, MetadataImage)>,
    /// The offset at which each broker's image was last checked.
    replayed_by: BTreeMap<BrokerId, Offset>,
    snapshots: BTreeMap<BrokerId, SnapshotId>,
}

impl ImagesAgree {
    pub(super) fn replayed(
        &mut self,
        broker: BrokerId,
        replayed: Offset,
        image: &MetadataImage,
    ) -> Checked {
        if self.replayed_by.insert(broker, replayed) == Some(replayed) {
            return Ok(());
        }
        self.compare_with_first(broker, replayed, image)
    }

    /// Checks a broker's newest snapshot.
    pub(super) fn snapshot(&mut self, broker: BrokerId, snapshot: &Snapshot) -> Checked {
        if self.snapshots.insert(broker, snapshot.id) == Some(snapshot.id) {
            return Ok(());
        }

        let mut image = MetadataImage::default();
        for (header, range) in batches(&snapshot.bytes).map_while(Result::ok) {
            let records = decode_records(&snapshot.bytes.slice(range)).unwrap_or_default();
            for record in records.iter().filter(|_| !header.is_control()) {
                if let Ok(record) =
                    MetadataRecord::decode(record.value.as_deref().unwrap_or_default())
                {
                    image.replay(&record, &mut Changes::default());
                }
            }
        }
        self.compare_with_first(broker, snapshot.id.end, &image)
    }

    fn compare_with_first(
        &mut self,
        broker: BrokerId,
        replayed: Offset,
        image: &MetadataImage,
    ) -> Checked {
        let (first_broker, first_image) = self
            .by_offset
            .entry(replayed)
            .or_insert_with(|| (broker, image.clone()));
        if first_image == image {
            return Ok(());
        }
        let what = format!(
            "at offset {replayed} the metadata of brokers {first_broker} and {broker} differ"
        );
        Err(Violation {
            invariant: "images_agree",
            what,
        })
    }
}
