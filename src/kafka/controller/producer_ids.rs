//! AllocateProducerIds 0 (KIP-730): gives brokers blocks of producer ids.

use tabmq_base::types::{BrokerEpoch, BrokerId, ProducerId};
use tabmq_protocol::Serve;
use tabmq_protocol::messages::{self, AllocateProducerIdsRequest, AllocateProducerIdsResponse};

use super::record::MetadataRecord;
use super::{Controller, ControllerRequestContext, Decision};

/// The number of producer ids in a block.
const BLOCK: i32 = 1000;

impl Controller {
    /// Allocates the next block to a broker.
    pub(crate) fn allocate_producer_ids(
        &mut self,
        request: &AllocateProducerIdsRequest,
    ) -> Decision {
        let mut decision = Decision::default();
        let broker = BrokerId(request.broker_id.0);
        let epoch = BrokerEpoch(request.broker_epoch);
        let response = AllocateProducerIdsResponse::default();
        if let Some(error) = self.broker_epoch_error(broker, epoch) {
            decision.response = Some(response.with_error_code(error.code()).into());
            return decision;
        }
        let start = self.image.next_producer_id();
        let next = ProducerId(start.0 + i64::from(BLOCK));
        self.decide(
            MetadataRecord::ProducerIds {
                broker,
                epoch,
                next,
            },
            &mut decision,
        );
        let response = response
            .with_producer_id_start(messages::ProducerId(start.0))
            .with_producer_id_len(BLOCK);
        decision.response = Some(response.into());
        decision
    }
}

impl Serve<AllocateProducerIdsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(
        &mut self,
        request: AllocateProducerIdsRequest,
        _: ControllerRequestContext,
    ) -> Decision {
        self.allocate_producer_ids(&request)
    }
}
