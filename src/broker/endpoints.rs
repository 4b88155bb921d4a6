//! The addresses of brokers in responses. A Kafka broker may have several listeners, and names all brokers by their
//! addresses on the listener that the request came in on. Here clients in the cluster's process use the registered
//! addresses. Clients that come through TCP use each broker's port, and its advertised host or else the host at which they
//! have reached one broker.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::BrokerId;
use tabmq_protocol::{ErrorCode, Response, StrBytes};

/// The addresses of the brokers for clients that come through TCP.
#[derive(Debug, Clone, Default)]
pub(super) struct Endpoints {
    pub ports: SortedMap<BrokerId, u16>,
    /// Of the brokers that advertise one.
    pub hosts: SortedMap<BrokerId, StrBytes>,
}

impl Endpoints {
    /// Names the brokers in a response to a client that has `reached` this broker at that host. Leaves out brokers without
    /// a port, as Kafka does with brokers that lack the listener.
    pub fn readdress(&self, response: &mut Response, reached: &StrBytes) {
        let host_of = |id| self.hosts.get(&BrokerId(id)).unwrap_or(reached).clone();
        macro_rules! each {
            ($brokers:expr, $id:ident) => {
                $brokers.retain_mut(|broker| {
                    let port = self.ports.get(&BrokerId(broker.$id.0));
                    broker.host = host_of(broker.$id.0);
                    broker.port = port.copied().map_or(-1, i32::from);
                    port.is_some()
                })
            };
        }
        match response {
            Response::Metadata(body) => each!(body.brokers, node_id),
            Response::DescribeCluster(body) => each!(body.brokers, broker_id),
            Response::Produce(body) => each!(body.node_endpoints, node_id),
            Response::Fetch(body) => each!(body.node_endpoints, node_id),
            Response::ShareFetch(body) => each!(body.node_endpoints, node_id),
            Response::ShareAcknowledge(body) => each!(body.node_endpoints, node_id),
            Response::FindCoordinator(body) => {
                // Before version 4 the coordinator is in the response itself.
                let alone = (&mut body.error_code, &body.node_id, &mut body.host, &mut body.port);
                let listed = body.coordinators.iter_mut();
                let listed =
                    listed.map(|one| (&mut one.error_code, &one.node_id, &mut one.host, &mut one.port));
                for (error, id, of, port) in listed.chain([alone]).filter(|(error, ..)| **error == 0) {
                    match self.ports.get(&BrokerId(id.0)) {
                        Some(own) => (*of, *port) = (host_of(id.0), i32::from(*own)),
                        None => *error = ErrorCode::CoordinatorNotAvailable.code(),
                    }
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::messages::describe_cluster_response::DescribeClusterBroker;
    use tabmq_protocol::messages::find_coordinator_response::Coordinator;
    use tabmq_protocol::messages::produce_response::NodeEndpoint;
    use tabmq_protocol::messages::{
        BrokerId as NodeId, DescribeClusterResponse, FindCoordinatorResponse, ProduceResponse,
    };

    use super::*;

    /// The response to a client that has reached a broker at `here`, when only broker 1 has a port.
    fn readdressed<T: Into<Response>>(response: T) -> Response {
        let mut response = response.into();
        let ports = [(BrokerId(1), 9092)].into_iter().collect();
        Endpoints { ports, ..Endpoints::default() }.readdress(&mut response, &"here".into());
        response
    }

    #[test]
    fn brokers_get_the_address_of_the_listener_and_those_without_one_are_left_out() {
        let broker = |id| DescribeClusterBroker::default().with_broker_id(NodeId(id)).with_port(1);
        let given = DescribeClusterResponse::default().with_brokers(vec![broker(1), broker(2)]);
        let told = broker(1).with_host("here".into()).with_port(9092);
        let expected = DescribeClusterResponse::default().with_brokers(vec![told]);
        assert_eq!(readdressed(given), expected.into());
        assert_eq!(readdressed(ProduceResponse::default()), ProduceResponse::default().into());
    }

    #[test]
    fn a_leader_hint_names_the_advertised_host_of_a_broker_that_has_one() {
        let endpoints = Endpoints {
            ports: [(BrokerId(1), 9092), (BrokerId(2), 19093)].into_iter().collect(),
            hosts: [(BrokerId(2), "proxy".into())].into_iter().collect(),
        };
        let leader = |id| NodeEndpoint::default().with_node_id(NodeId(id));
        let mut response = ProduceResponse::default().with_node_endpoints(vec![leader(1), leader(2)]).into();
        endpoints.readdress(&mut response, &"here".into());
        let told = vec![
            leader(1).with_host("here".into()).with_port(9092),
            leader(2).with_host("proxy".into()).with_port(19093),
        ];
        assert_eq!(response, ProduceResponse::default().with_node_endpoints(told).into());
    }

    #[test]
    fn a_coordinator_without_an_address_is_not_available() {
        let coordinator = |id| Coordinator::default().with_node_id(NodeId(id));
        let given = FindCoordinatorResponse::default()
            .with_node_id(NodeId(1))
            .with_coordinators(vec![coordinator(2)]);
        let Response::FindCoordinator(told) = readdressed(given) else { panic!("another response") };
        assert_eq!((told.error_code, told.host.as_str(), told.port), (0, "here", 9092));
        assert_eq!(told.coordinators[0].error_code, ErrorCode::CoordinatorNotAvailable.code());
    }
}
