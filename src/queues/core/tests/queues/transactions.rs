//! A transaction is refused, or survives a crash as a whole.

use tabmq_queues::*;

use crate::harness::*;

/// Rejects or acks `held` and publishes `messages`, as a protocol commits a transaction.
fn commit(
    h: &mut Harness,
    held: &[DeliveryId],
    outcome: Outcome,
    messages: &[Message],
) -> Result<(), Error> {
    let publishing = messages.iter().map(|it| TransactionStep::Publish(A, it));
    let settling = held.iter().map(|id| TransactionStep::Settle(A, *id));
    h.check_transaction(publishing.chain(settling))?;
    h.transact(|queues| {
        queues.settle(A, held, outcome);
        for message in messages {
            queues.publish(A, message.clone(), None).unwrap();
        }
    });
    Ok(())
}

/// The distinct counts of these queues' messages after a crash at each batch, in order.
fn after_crashes(h: &mut Harness, names: [&str; 2]) -> Vec<[u64; 2]> {
    let mut states = Vec::new();
    loop {
        let mut loaded = Harness::load(h.log.clone(), h.now(), h.cache_bytes);
        for _ in 0..8 {
            loaded.wait(1);
            loaded.flush();
        }
        states.push(names.map(|name| loaded.counts(name).0));
        if !h.commit() {
            states.dedup();
            return states;
        }
    }
}

/// Binds new queues `EXCHANGE0`, `EXCHANGE1` and so on to a new fanout exchange.
fn fan_out(h: &mut Harness, exchange: &str, count: usize, arguments: Arguments) {
    h.declare_x(exchange, "fanout", &[]);
    for name in (0..count).map(|n| format!("{exchange}{n}")) {
        h.declare(&name, arguments);
        h.bind(A, exchange, to_queue(&name, "")).unwrap();
    }
    h.flush();
}

#[test]
fn the_largest_transaction_is_atomic_although_its_queues_drop_messages() {
    let mut h = Harness::new();
    fan_out(&mut h, "x", 100, &[("x-max-length", int(5))]);
    let messages = vec![message("x", "", "a"); 141];

    let refusal = commit(&mut h, &[], Outcome::Ack, &messages).unwrap_err();
    assert!(refusal.text.contains("at most 14000"), "{refusal}");
    assert!(!h.commit());

    commit(&mut h, &[], Outcome::Ack, &messages[1..]).unwrap();
    assert_eq!(after_crashes(&mut h, ["x0", "x99"]), [[0, 0], [5, 5]]);
}

#[test]
fn rejections_are_atomic_although_their_dead_letters_need_several_batches() {
    let mut h = Harness::new();
    fan_out(&mut h, "dead", 100, &[]);
    h.declare("q", &[("x-dead-letter-exchange", text("dead"))]);
    h.declare("out", &[]);
    (0..200).for_each(|_| h.send("q", "a"));
    let held = Vec::from_iter((0..200).map(|_| h.take("q").id.unwrap()));

    commit(&mut h, &held, Outcome::Reject, &[message("", "out", "b")]).unwrap();

    assert_eq!(after_crashes(&mut h, ["dead99", "out"]), [[0, 0], [200, 1]]);
}

#[test]
fn acks_count_and_transient_copies_do_not() {
    let mut h = Harness::new();
    fan_out(&mut h, "x", 100, &[]);
    h.send("x0", "a");
    let held = [h.take("x0").id.unwrap()];
    let stored = message("x", "", "a");
    let transient = with(stored.clone(), |it| it.delivery_mode = None);

    assert!(commit(&mut h, &held, Outcome::Ack, &vec![stored; 140]).is_err());
    commit(&mut h, &held, Outcome::Ack, &vec![transient; 200]).unwrap();
    assert_eq!(h.counts("x0"), (200, 0));
}

#[test]
fn a_random_exchange_takes_the_routes_that_were_counted() {
    let mut h = Harness::new();
    h.declare_x("random", "x-random", &[]);
    for name in ["a", "b"] {
        h.declare(name, &[]);
        h.bind(A, "random", to_queue(name, "")).unwrap();
    }
    let mut unchecked = h.queues.clone();
    let messages = Vec::from_iter((0..50).map(|n| message("random", "", &n.to_string())));

    commit(&mut h, &[], Outcome::Ack, &messages).unwrap();

    for message in messages {
        unchecked.publish(A, message, None).unwrap();
    }
    let bodies = h.bodies("a");
    h.queues = unchecked;
    assert_eq!(h.bodies("a"), bodies);
}
