//! The addresses of brokers in responses. As in Kafka, a response names all brokers by their
//! addresses on the listener that the request came in on. Clients in the cluster's process have no
//! listener, and get the registered addresses.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::BrokerId;
use tabmq_protocol::{ErrorCode, Response, StrBytes};

/// The listener and address through which a TCP client has reached this broker.
#[derive(Debug, Clone)]
pub(super) struct ListenerAddress {
    /// The listener's number, from 0.
    pub listener: u8,
    /// The address or name that the client has used. Brokers that advertise no host are named by
    /// it.
    pub host: StrBytes,
}

/// The addresses of the brokers for clients that come through TCP, by listener and broker.
#[derive(Debug, Clone, Default)]
pub(super) struct Endpoints {
    ports: SortedMap<(u8, BrokerId), u16>,
    /// The hosts of the brokers that advertise one.
    hosts: SortedMap<(u8, BrokerId), StrBytes>,
}

/// Replaces the entries of one listener.
fn replace_listener<T: Clone>(
    all: &mut SortedMap<(u8, BrokerId), T>,
    listener: u8,
    entries: impl Iterator<Item = (BrokerId, T)>,
) {
    let others = all
        .iter()
        .filter(|((entry_listener, _), _)| *entry_listener != listener)
        .map(|(key, value)| (*key, value.clone()));
    *all = others
        .chain(entries.map(|(id, value)| ((listener, id), value)))
        .collect();
}

impl Endpoints {
    /// Sets the port of each broker on a listener.
    pub(crate) fn set_ports(&mut self, listener: u8, ports: Vec<(BrokerId, u16)>) {
        replace_listener(&mut self.ports, listener, ports.into_iter());
    }

    /// Sets the host of each broker that advertises one on a listener.
    pub(crate) fn set_hosts(&mut self, listener: u8, hosts: Vec<(BrokerId, String)>) {
        replace_listener(
            &mut self.hosts,
            listener,
            hosts.into_iter().map(|(id, host)| (id, host.into())),
        );
    }

    /// Gives the brokers in a response their addresses on the client's listener. Like Kafka, it
    /// leaves out the brokers that lack the client's listener.
    pub(crate) fn readdress(&self, response: &mut Response, reached: &ListenerAddress) {
        let port_of = |id| self.ports.get(&(reached.listener, BrokerId(id)));
        let host_of = |id| {
            self.hosts
                .get(&(reached.listener, BrokerId(id)))
                .unwrap_or(&reached.host)
                .clone()
        };
        macro_rules! each {
            ($brokers:expr, $id:ident) => {
                $brokers.retain_mut(|broker| {
                    let port = port_of(broker.$id.0);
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
                let top_level = (
                    &mut body.error_code,
                    &body.node_id,
                    &mut body.host,
                    &mut body.port,
                );
                let listed = body.coordinators.iter_mut();
                let listed = listed.map(|coordinator| {
                    (
                        &mut coordinator.error_code,
                        &coordinator.node_id,
                        &mut coordinator.host,
                        &mut coordinator.port,
                    )
                });
                for (error, id, host, port) in
                    listed.chain([top_level]).filter(|(error, ..)| **error == 0)
                {
                    match port_of(id.0) {
                        Some(listener_port) => {
                            (*host, *port) = (host_of(id.0), i32::from(*listener_port))
                        }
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
        let mut endpoints = Endpoints::default();
        endpoints.set_ports(0, vec![(BrokerId(1), 9092)]);
        endpoints.readdress(
            &mut response,
            &ListenerAddress {
                listener: 0,
                host: "here".into(),
            },
        );
        response
    }

    #[test]
    fn brokers_get_the_address_of_the_listener_and_those_without_one_are_left_out() {
        let broker = |id| {
            DescribeClusterBroker::default()
                .with_broker_id(NodeId(id))
                .with_port(1)
        };
        let given = DescribeClusterResponse::default().with_brokers(vec![broker(1), broker(2)]);
        let told = broker(1).with_host("here".into()).with_port(9092);
        let expected = DescribeClusterResponse::default().with_brokers(vec![told]);
        assert_eq!(readdressed(given), expected.into());
        assert_eq!(
            readdressed(ProduceResponse::default()),
            ProduceResponse::default().into()
        );
    }

    #[test]
    fn a_leader_hint_has_the_ports_and_advertised_hosts_of_the_clients_listener() {
        let mut endpoints = Endpoints::default();
        endpoints.set_ports(1, vec![(BrokerId(1), 1), (BrokerId(2), 2)]);
        endpoints.set_ports(0, vec![(BrokerId(1), 9092), (BrokerId(2), 19093)]);
        endpoints.set_hosts(0, vec![(BrokerId(2), "proxy".into())]);
        endpoints.set_ports(1, vec![(BrokerId(2), 29093)]);
        endpoints.set_hosts(1, vec![]);
        let leader = |id| NodeEndpoint::default().with_node_id(NodeId(id));
        let at = |id, host: &'static str, port| leader(id).with_host(host.into()).with_port(port);
        let hints =
            |leaders| Response::from(ProduceResponse::default().with_node_endpoints(leaders));
        let told = |listener| {
            let mut response = hints(vec![leader(1), leader(2)]);
            endpoints.readdress(
                &mut response,
                &ListenerAddress {
                    listener,
                    host: "here".into(),
                },
            );
            response
        };
        assert_eq!(
            told(0),
            hints(vec![at(1, "here", 9092), at(2, "proxy", 19093)])
        );
        assert_eq!(told(1), hints(vec![at(2, "here", 29093)]));
        assert_eq!(told(2), hints(vec![]));
    }

    #[test]
    fn a_coordinator_without_an_address_is_not_available() {
        let coordinator = |id| Coordinator::default().with_node_id(NodeId(id));
        let given = FindCoordinatorResponse::default()
            .with_node_id(NodeId(1))
            .with_coordinators(vec![coordinator(2)]);
        let Response::FindCoordinator(told) = readdressed(given) else {
            panic!("another response")
        };
        assert_eq!(
            (told.error_code, told.host.as_str(), told.port),
            (0, "here", 9092)
        );
        assert_eq!(
            told.coordinators[0].error_code,
            ErrorCode::CoordinatorNotAvailable.code()
        );
    }
}
