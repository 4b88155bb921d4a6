//! The authorizer. `tests/clients/kafka/acls` compares its answers with Apache Kafka's.

mod changes;
mod every_api;
mod limits;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_broker::Conn;
use tabmq_protocol::acl::{ANY, Operation, PatternType, Permission, ResourceType};
use tabmq_protocol::messages::create_acls_request::AclCreation;
use tabmq_protocol::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};
use tabmq_protocol::{ApiKey, Request, Response};
use tabmq_sim::{ClientConn, Latencies, World};

use super::every_api::{Named, TOPIC, request, text};
use crate::support::{Bench, START, configs};

const BROKER: BrokerId = BrokerId(1);
const GROUP: &str = "readers";
const TOPIC_REFUSED: i16 = 29;

/// Brokers with an authorizer and the super user `admin`, and a topic with one partition.
fn cluster(brokers: i32, more: &[(&str, &str)]) -> (Bench, Named<'static>) {
    let authorizer = [
        (
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ),
        ("super.users", "User:admin"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];
    let mut configs = configs(brokers);
    for config in &mut configs {
        for (name, value) in authorizer.iter().chain(more) {
            config.set(name, value).unwrap();
        }
    }
    let mut bench = Bench {
        world: World::new(1, START, configs, Latencies::default()),
    };
    bench.ready();
    bench.create_topic_through(BROKER, TOPIC, 1, brokers as i16);
    bench.settled(TOPIC, 1, brokers as usize);

    let named = Named {
        topic: TOPIC,
        id: id_of(&bench, TOPIC),
        group: GROUP.to_owned(),
        broker: BROKER.0,
    };
    (bench, named)
}

fn id_of(bench: &Bench, topic: &str) -> Uuid {
    let image = bench.world.broker(BROKER).unwrap().image();
    image.topic_id(&topic.into()).unwrap().0
}

/// Waits until the broker coordinates groups.
fn start_groups(bench: &mut Bench, named: &Named<'_>) {
    bench.ask(BROKER, 6, request(ApiKey::FindCoordinator, 6, named));
    bench.world.run_for(Duration::from_secs(2));
}

fn connect_as(bench: &mut Bench, broker: BrokerId, user: &str) -> ClientConn {
    let conn = bench.world.connect(broker);
    bench.world.run_for(Duration::from_millis(10));
    let broker = bench.world.broker_mut(broker).unwrap();
    broker.set_user(Conn::Client(conn.0), user.to_owned());
    conn
}

fn ask_as(
    bench: &mut Bench,
    broker: BrokerId,
    user: &str,
    version: i16,
    request: Request,
) -> Response {
    let conn = connect_as(bench, broker, user);
    let response = bench.ask_on(conn, version, vec![request]).remove(0);
    bench.world.disconnect(conn);
    response
}

fn allow(user: &str, operation: Operation, resource_type: ResourceType, name: &str) -> AclCreation {
    AclCreation {
        resource_type: resource_type as i8,
        resource_name: text(name),
        pattern_type: PatternType::Literal as i8,
        principal: text(&format!("User:{user}")),
        host: text("*"),
        operation: operation as i8,
        permission_type: Permission::Allow as i8,
    }
}

/// The error code of each.
fn try_create(bench: &mut Bench, broker: BrokerId, acls: Vec<AclCreation>) -> Vec<i16> {
    let create = CreateAclsRequest::default().with_creations(acls);
    let Response::CreateAcls(response) = bench.ask(broker, 3, create.into()) else {
        panic!()
    };
    response.results.iter().map(|it| it.error_code).collect()
}

fn create(bench: &mut Bench, acls: Vec<AclCreation>) {
    assert!(
        try_create(bench, BROKER, acls)
            .iter()
            .all(|code| *code == 0)
    );
}

fn all_acls() -> DescribeAclsRequest {
    DescribeAclsRequest {
        resource_type: ANY,
        pattern_type: ANY,
        operation: ANY,
        permission_type: ANY,
        ..Default::default()
    }
}

fn delete_all(bench: &mut Bench, broker: BrokerId) -> usize {
    let delete = DeleteAclsRequest::default().with_filters(vec![all_acls()]);
    let Response::DeleteAcls(response) = bench.ask(broker, 3, delete.into()) else {
        panic!()
    };
    assert_eq!(response.filter_results[0].error_code, 0);
    response.filter_results[0].matching_acls.len()
}

/// The values of all fields in a response whose names end with `error_code`, except 0.
fn errors_in(response: &Response) -> Vec<i16> {
    let shown = format!("{response:?}");
    let values = shown.split("error_code: ").skip(1);
    let codes = values.map(|rest| rest.split([',', ' ']).next().unwrap().parse().unwrap());
    codes.filter(|code| *code != 0).collect()
}

/// The refusals that the brokers have reported.
fn denials(bench: &Bench) -> Vec<String> {
    let events = bench.world.events().iter();
    events
        .filter_map(|(.., event)| match event {
            ClusterEvent::AccessDenied {
                principal,
                operation,
                resource_type,
                resource_name,
                ..
            } => Some(format!(
                "{principal} {operation} {resource_type} {resource_name}"
            )),
            _ => None,
        })
        .collect()
}
