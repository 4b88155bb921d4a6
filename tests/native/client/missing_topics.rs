//! An admin call about a missing topic fails without waiting for a timer, but not because a broker
//! lags behind the controller.

use tabmq_client::*;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::link::*;
use super::rig::*;

/// The resource type of topics.
const TOPIC_RESOURCE: i8 = 2;

fn admin() -> Admin {
    Admin::new(client_options("admin"), ms(10_000))
}

fn describe(topic: &str) -> AdminCall {
    AdminCall::FetchTopicMetadata(Some(vec![topic.to_owned()]))
}

fn list_offsets(topic: &str) -> AdminCall {
    AdminCall::ListOffsets {
        topic: topic.to_owned(),
        timestamp: LATEST,
        partitions: None,
        read_committed: false,
    }
}

#[test]
fn calls_about_a_missing_topic_fail_without_a_pause() {
    let mut rig = Rig::with_topic(1, 1);
    let admin = rig.admin();
    let commit = |topic: &str| AdminCall::CommitOffsets {
        group: "readers".to_owned(),
        topic: topic.to_owned(),
        partitions: vec![(0, 0, None)],
    };
    rig.answer(&admin, commit(TOPIC), ms(5000)).unwrap();

    let calls = [
        describe("nope"),
        list_offsets("nope"),
        AdminCall::DescribeConfigs(vec![(TOPIC_RESOURCE, "nope".to_owned())]),
        AdminCall::DeleteRecords {
            topic: "nope".to_owned(),
            topic_id: None,
            partitions: vec![(0, 0)],
        },
    ];
    // A connection pauses between commits that keep failing, so there is only one.
    let repeated = calls.iter().flat_map(|call| [call; 5]);
    for call in repeated.chain([&commit("nope")]) {
        // The shortest pause is 50 ms.
        let answer = rig.answer(&admin, call.clone(), ms(45));
        assert_eq!(protocol_error(answer), ErrorCode::UnknownTopicOrPartition);
    }
}

#[test]
fn a_call_is_repeated_while_brokers_lack_a_topic_that_the_controller_has() {
    for call in [describe(TOPIC), list_offsets(TOPIC)] {
        let mut rig = Rig::with_topic(1, 1);
        let (admin, link) = rig.behind(Link::default(), admin());
        link.borrow_mut().refuses = Some((ApiKey::Metadata, ErrorCode::UnknownTopicOrPartition));
        admin.call(&mut rig.bench.world, call);
        rig.run_for(ms(300));
        assert_eq!(link.borrow().times(ApiKey::CreatePartitions).len(), 3);

        link.borrow_mut().refuses = None;
        rig.run_for(ms(300));
        assert!(admin.take_replies()[0].2.is_ok());
    }
}

#[test]
fn the_answer_of_a_controller_that_was_replaced_is_not_final() {
    for stale in 1..=3 {
        let mut answers = 0;
        let link = Link {
            refuses: Some((ApiKey::Metadata, ErrorCode::UnknownTopicOrPartition)),
            change: Some(Box::new(move |response| {
                if let Response::CreatePartitions(body) = response {
                    answers += 1;
                    if answers == stale {
                        body.results[0].error_code = ErrorCode::UnknownTopicOrPartition.code();
                    }
                }
            })),
            ..Link::default()
        };
        let mut rig = Rig::with_topic(1, 1);
        let (admin, link) = rig.behind(link, admin());
        admin.call(&mut rig.bench.world, describe(TOPIC));
        rig.run_for(ms(300));

        link.borrow_mut().refuses = None;
        rig.run_for(ms(300));
        assert!(admin.take_replies()[0].2.is_ok());
    }
}

#[test]
fn without_the_controllers_answer_a_call_fails_after_a_grace_period() {
    let denied = Link {
        refuses: Some((
            ApiKey::CreatePartitions,
            ErrorCode::TopicAuthorizationFailed,
        )),
        ..Link::default()
    };
    let silent = Link {
        loses: Some((ApiKey::CreatePartitions, 1)),
        ..Link::default()
    };
    let elsewhere = Link {
        change: Some(Box::new(|response| {
            if let Response::CreatePartitions(body) = response {
                body.results[0].error_code = ErrorCode::NotController.code();
            }
        })),
        ..Link::default()
    };

    let mut rig = Rig::new(1);
    for (link, questions) in [(denied, 3), (silent, 6), (elsewhere, 6)] {
        let (admin, link) = rig.behind(link, admin());
        for _ in 0..2 {
            let began = rig.now();
            let answer = rig.answer(&admin, describe("nope"), ms(700));
            assert_eq!(protocol_error(answer), ErrorCode::UnknownTopicOrPartition);
            assert!(rig.now().since(began) >= ms(500));
        }
        assert_eq!(
            link.borrow().times(ApiKey::CreatePartitions).len(),
            questions
        );
    }
}
