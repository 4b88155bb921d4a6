//! An outbox delivers a table's changes through a Rust closure, and keeps those that are refused.

use std::cell::{Cell, OnceCell, RefCell};
use std::future::pending;
use std::rc::Rc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::try_join_all;
use tabmq::{
    Cluster, Error, ErrorKind, NewTopic, Outbox, OutboxRequest, OutboxState, Profile, Record,
    Verdict,
};
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{Response, ResponseInit};

use crate::support::{fails, in_time, step, until};

const HOUR: Duration = Duration::from_secs(3600);

#[wasm_bindgen_test]
async fn an_outbox_delivers_the_changes_of_a_table() -> Result<(), Error> {
    let cluster = Cluster::builder("outbox")
        .in_memory()
        .test_profile()
        .open()
        .await?;
    changes_arrive_in_few_requests(&cluster).await?;
    refused_records_are_retried_or_cancelled(&cluster).await?;
    a_response_is_judged_by_the_rules_of_the_package(&cluster).await?;
    a_late_call_and_a_dropped_outbox_end(&cluster).await?;
    a_dropped_start_leaves_no_outbox(&cluster).await?;

    let deliver = async |_| Ok(Verdict::Delivered);
    let wrong = cluster.outbox("last").max_records(0).start(deliver).await;
    fails(wrong, ErrorKind::InvalidInput, "max_records");
    let outbox = cluster.outbox("last").start(deliver).await?;
    let mut states = outbox.states();
    cluster.close().await?;
    while states.next().await.is_some() {}
    fails(outbox.flush().await, ErrorKind::Closed, "is closed");
    Ok(())
}

#[wasm_bindgen_test]
async fn send_can_await_the_stop_of_its_outbox() -> Result<(), Error> {
    let cluster = Cluster::builder("stop")
        .in_memory()
        .test_profile()
        .open()
        .await?;
    let own = Rc::new(OnceCell::<Outbox>::new());
    let stopping = Rc::downgrade(&own);
    let has_gone_on = Rc::new(Cell::new(false));
    let noted = Rc::clone(&has_gone_on);
    let send = async move |_| {
        stopping.upgrade().unwrap().get().unwrap().stop().await?;
        noted.set(true);
        Ok(Verdict::Retry("log in again".into()))
    };
    let outbox = cluster.outbox("orders").timeout(HOUR).start(send).await?;
    own.set(outbox.clone()).unwrap();

    let mut states = outbox.states();
    cluster
        .producer()
        .send(Record::to("orders").value("tea"))
        .await?;
    in_time("the outbox stops", async {
        while states.next().await.is_some() {}
    })
    .await;
    assert!(has_gone_on.get());

    let next = cluster
        .outbox("orders")
        .start(async |_| Ok(Verdict::Delivered))
        .await?;
    next.flush().await?;
    assert_eq!(next.state().delivered, 1);
    cluster.close().await
}

#[wasm_bindgen_test]
async fn an_outbox_survives_the_leader_of_its_dead_letters() -> Result<(), Error> {
    let builder = Cluster::builder("letters")
        .in_memory()
        .brokers(3)
        .profile(Profile::Lab);
    let cluster = builder
        .topic_with(NewTopic::new("orders", 1).replicas(3))
        .open()
        .await?;
    let start = || {
        cluster
            .outbox("orders")
            .start(async |_| Ok(Verdict::Delivered))
    };
    let send = || cluster.producer().send(Record::to("orders").value("tea"));
    let first = start().await?;
    let letters = cluster.admin().partitions("dlq.orders").await?.remove(0);
    assert_eq!(letters.replicas.len(), 3);

    cluster.kill(letters.leader.unwrap()).await?;
    send().await?;
    in_time("the first outbox has sent", first.flush().into_future()).await?;
    first.stop().await?;

    send().await?;
    let second = start().await?;
    in_time("the second outbox has sent", second.flush().into_future()).await?;
    cluster.close().await
}

async fn changes_arrive_in_few_requests(cluster: &Cluster) -> Result<(), Error> {
    let table = cluster.table::<u64>("ids").await?;
    try_join_all((0..50).map(|n| table.put(&n.to_string(), &(u64::MAX - n)))).await?;
    table.put_local("local", &1).await?;
    table.delete_local("8").await?;
    table.delete("7").await?;
    let traced = Record::to("ids").key("traced").value("1").timestamp(5);
    cluster
        .producer()
        .send(traced.header("hop", "a").header("hop", "b"))
        .await?;

    let requests = Rc::new(RefCell::new(Vec::new()));
    let received = Rc::clone(&requests);
    let send = async move |request: OutboxRequest| {
        received.borrow_mut().push(request);
        Ok(Verdict::Delivered)
    };
    let builder = cluster.outbox("ids").mix_keys().max_records(20);
    let outbox = builder.concurrency(1).persist(false).start(send).await?;
    outbox.flush().await?;

    let requests = requests.take();
    let largest = requests.iter().map(|request| request.records().len()).max();
    assert_eq!(largest, Some(20));
    let records: Vec<_> = requests.iter().flat_map(OutboxRequest::records).collect();
    let values_of = |key| -> Result<Vec<Option<u64>>, Error> {
        let of_key = records.iter().filter(|record| record.key_text() == key);
        of_key.map(|record| record.json()).collect()
    };
    assert_eq!(values_of("7")?, [Some(u64::MAX - 7), None]);
    assert_eq!(values_of("8")?, [Some(u64::MAX - 8)]);
    assert_eq!(values_of("local")?, []);
    let traced = records.iter().find(|it| it.key_text() == "traced").unwrap();
    let hops = ["a", "b"].map(|value| ("hop".to_owned(), Some(value.into())));
    assert_eq!((traced.timestamp, &traced.headers[..]), (5, &hops[..]));

    let body: serde_json::Value = serde_json::from_str(&requests[0].to_json().unwrap()).unwrap();
    assert_eq!(body[0]["id"], records[0].id);
    assert_eq!(body[0]["value"], records[0].json::<u64>()?.to_string());
    state_when(&outbox, |state| {
        state.is_active && (state.waiting, state.delivered) == (0, 52)
    })
    .await;
    assert_eq!(cluster.table::<u64>("ids").await?.rows()?.len(), 51);

    let mut states = outbox.states();
    outbox.stop().await?;
    assert!(!states.next().await.unwrap().is_active);
    assert!(states.next().await.is_none());
    step!(
        "{} requests hold 52 records, and the table keeps its rows",
        requests.len()
    );
    Ok(())
}

async fn refused_records_are_retried_or_cancelled(cluster: &Cluster) -> Result<(), Error> {
    let verdict = Rc::new(RefCell::new(Verdict::Retry("offline".into())));
    let answer = Rc::clone(&verdict);
    let send = async move |_| Ok(answer.borrow().clone());
    let builder = cluster.outbox("notes").dead_letter_topic("refused");
    let outbox = builder.retry_delays(HOUR, HOUR).start(send).await?;
    let records = [("a", "1"), ("b", "2")];
    let records = records.map(|(key, value)| Record::to("notes").key(key).value(value));
    cluster.producer().send_batch(records).await?;

    let state = state_when(&outbox, |state| state.failing == 2).await;
    assert_eq!(state.error.unwrap().to_string(), "offline");
    let hasty = outbox.flush().timeout(Duration::from_millis(20));
    assert_eq!(hasty.await.unwrap_err().kind(), ErrorKind::Unavailable);

    verdict.replace(Verdict::Refused("too short".into()));
    outbox.try_now();
    fails(outbox.flush().await, ErrorKind::Refused, "outboxRefused");
    state_when(&outbox, |state| (state.waiting, state.failed) == (0, 2)).await;
    assert_eq!(outbox.failed(1).await?.len(), 1);
    let mut failed = outbox.failed(10).await?;
    failed.sort_by_key(|failed| failed.record.key.clone());
    let [a, b] = &failed[..] else {
        panic!("{failed:?}")
    };
    assert_eq!((a.reason.as_str(), a.record.json()?), ("too short", 1));
    assert!(cluster.admin().topics().await?.contains(&"refused".into()));

    verdict.replace(Verdict::Delivered);
    assert!(outbox.retry(&a.record.id).await?);
    assert!(outbox.cancel(&b.record.id).await?);
    assert!(!outbox.retry(&b.record.id).await? && !outbox.cancel(&b.record.id).await?);
    outbox.flush().await?;
    state_when(&outbox, |state| (state.delivered, state.failed) == (1, 0)).await;
    step!("of two refused records, one is retried and one is cancelled");
    Ok(())
}

async fn a_response_is_judged_by_the_rules_of_the_package(cluster: &Cluster) -> Result<(), Error> {
    // Each record's key is the status that it gets.
    let send = async |request: OutboxRequest| {
        let body = request.to_json()?;
        let status = request.records()[0].key_text().parse();
        let init = ResponseInit::new();
        init.set_status(status.map_err(|_| "no network")?);
        Response::new_with_opt_str_and_init(Some(&body), &init)
    };
    let builder = cluster.outbox("statuses").retries(1);
    let outbox = builder
        .retry_delays(Duration::ZERO, Duration::ZERO)
        .start(send)
        .await?;
    let records = [
        ("200", b"a"),
        ("422", b"a"),
        ("503", b"a"),
        ("none", b"a"),
        ("201", b"\xff"),
    ];
    let records = records.map(|(key, value)| Record::to("statuses").key(key).value(value));
    cluster.producer().send_batch(records).await?;
    state_when(&outbox, |state| (state.delivered, state.failed) == (1, 4)).await;

    let mut failed = outbox.failed(10).await?;
    failed.sort_by_key(|failed| failed.record.key.clone());
    let expected = [("not UTF-8", 1), ("422", 1), ("503", 2), ("no network", 2)];
    for (failed, (reason, tries)) in failed.iter().zip(expected) {
        assert!(
            failed.reason.contains(reason) && failed.record.tries == tries,
            "{failed:?}"
        );
    }
    assert_eq!(failed[1].error.status(), Some(422));
    step!("200 delivers, 422 refuses, and 503 and an error are retried");
    Ok(())
}

async fn a_late_call_and_a_dropped_outbox_end(cluster: &Cluster) -> Result<(), Error> {
    // The closure has one reference to this, and each running call another.
    let first_signal = Rc::new(Cell::new(None));
    let shared = Rc::clone(&first_signal);
    let send = async move |request: OutboxRequest| {
        let shared = Rc::clone(&shared);
        if request.records()[0].tries == 0 {
            shared.set(Some(request.signal().clone()));
            pending::<()>().await;
        }
        Ok(Verdict::Delivered)
    };
    let builder = cluster.outbox("slow").timeout(Duration::from_millis(50));
    let outbox = builder
        .retry_delays(Duration::ZERO, Duration::ZERO)
        .start(send)
        .await?;
    cluster
        .producer()
        .send(Record::to("slow").value("tea"))
        .await?;
    outbox.flush().await?;
    assert!(first_signal.take().unwrap().aborted());
    assert_eq!(Rc::strong_count(&first_signal), 2);

    drop(outbox);
    until("the closure is dropped", async || {
        (Rc::strong_count(&first_signal) == 1).then_some(())
    })
    .await;
    step!("a call is dropped after its timeout, and the closure with the outbox");
    Ok(())
}

async fn a_dropped_start_leaves_no_outbox(cluster: &Cluster) -> Result<(), Error> {
    let calls = Rc::new(Cell::new(0));
    let counted = Rc::clone(&calls);
    let send = async move |_| {
        counted.set(counted.get() + 1);
        Ok(Verdict::Delivered)
    };
    cluster
        .producer()
        .send(Record::to("dropped").value("tea"))
        .await?;
    assert!(
        cluster
            .outbox("dropped")
            .start(send)
            .now_or_never()
            .is_none()
    );
    until("the closure is dropped", async || {
        (Rc::strong_count(&calls) == 1).then_some(())
    })
    .await;

    let outbox = cluster
        .outbox("dropped")
        .start(async |_| Ok(Verdict::Delivered))
        .await?;
    outbox.flush().await?;
    state_when(&outbox, |state| state.delivered == 1).await;
    assert_eq!(calls.get(), 0);
    Ok(())
}

async fn state_when(outbox: &Outbox, is_reached: impl Fn(&OutboxState) -> bool) -> OutboxState {
    let mut states = outbox.states();
    loop {
        let state = states.next().await.expect("the outbox runs");
        if is_reached(&state) {
            assert_eq!(outbox.state(), state);
            return state;
        }
    }
}
