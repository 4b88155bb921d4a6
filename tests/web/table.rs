//! A table stores serde's types, and tells its readers which keys have changed.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tabmq::{Changes, Cluster, Error, ErrorKind, Record, RowStatus, Table};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{fails, step};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Account {
    id: u64,
    balance: i64,
    rate: f64,
    limits: BTreeMap<u32, String>,
}

#[wasm_bindgen_test]
async fn a_table_writes_and_reads_rows() -> Result<(), Error> {
    let cluster = Cluster::builder("table").in_memory().open().await?;
    rows_stay_exact(&cluster).await?;
    writes_keep_their_order_and_outlive_their_handles(&cluster).await?;
    every_table_hears_the_changed_keys(&cluster).await?;
    updates_lose_no_change(&cluster).await?;
    bad_rows_are_errors(&cluster).await?;

    let table = cluster.table::<u8>("counts").await?;
    let mut changes = table.changes();
    let (last, closed) = futures_util::future::join(changes.next(), cluster.close()).await;
    closed?;
    fails(last.unwrap(), ErrorKind::Closed, "is closed");
    assert!(changes.next().await.is_none());
    fails(table.get("a"), ErrorKind::Closed, "is closed");
    fails(table.put("a", &1).await, ErrorKind::Closed, "is closed");
    step!("a table of a closed cluster fails, and its stream ends");
    Ok(())
}

async fn rows_stay_exact(cluster: &Cluster) -> Result<(), Error> {
    fn fits_a_context<T: Clone + PartialEq + Send + Sync>(table: T) -> T {
        table
    }

    let accounts = fits_a_context(cluster.table("accounts").await?);
    let account = Account {
        id: u64::MAX,
        balance: i64::MIN + 1,
        // serde_json's fast parser reads this as its neighbour.
        rate: 51.248178375505404,
        limits: [(7, "\u{feff}tea".into())].into(),
    };
    accounts.put("\u{feff}ann 🙂", &account).await?;
    accounts.put_local("", &Account::default()).await?;
    assert_eq!(accounts.get("\u{feff}ann 🙂")?, Some(account.clone()));
    assert_eq!(accounts.get("bob")?, None);

    let loaded = cluster.table::<Account>("accounts").await?.rows()?;
    let expected = [
        (String::new(), Ok(Account::default())),
        ("\u{feff}ann 🙂".into(), Ok(account)),
    ];
    assert_eq!(loaded, expected.into());
    step!("64-bit numbers, floats and maps are read as they were written");
    Ok(())
}

async fn writes_keep_their_order_and_outlive_their_handles(cluster: &Cluster) -> Result<(), Error> {
    let counts = cluster.table::<u32>("ordered").await?;
    let writes: Vec<_> = (0..100).map(|count| counts.put("a", &count)).collect();
    assert_eq!(counts.get("a")?, Some(99));
    for write in writes.into_iter().rev() {
        write.await?;
    }
    assert_eq!(counts.get("a")?, Some(99));

    let other = cluster.table::<u32>("ordered").await?;
    let mut changes = other.changes();
    drop(counts.delete("a"));
    drop(counts.put("b", &1));
    drop(counts);
    assert_eq!(changed(&mut changes, 2).await?, ["a", "b"]);
    assert_eq!(other.rows()?, [("b".into(), Ok(1))].into());
    step!("writes keep their order, and go on without their futures and their table");
    Ok(())
}

async fn every_table_hears_the_changed_keys(cluster: &Cluster) -> Result<(), Error> {
    let writer = cluster.table::<u32>("heard").await?;
    writer.put("before", &0).await?;
    let reader = cluster.table::<u32>("heard").await?;
    let mut streams = [writer.changes(), reader.changes()];

    writer.put("a", &1).await?;
    writer.put("b", &2).await?;
    writer.delete_local("a").await?;
    reader.sync().await?;
    assert_eq!((reader.get("a")?, reader.get("b")?), (None, Some(2)));
    for changes in &mut streams {
        assert_eq!(changed(changes, 2).await?, ["a", "b"]);
    }
    step!("each stream gets the keys that have changed since its start");
    Ok(())
}

async fn updates_lose_no_change(cluster: &Cluster) -> Result<(), Error> {
    let first = cluster.table::<u64>("visits").await?;
    let second = cluster.table::<u64>("visits").await?;
    let count = |visits: Option<u64>| visits.unwrap_or(u64::MAX - 21) + 1;
    drop(first.update("home", count));
    let tables = [&first, &second].into_iter().cycle().take(20);
    futures_util::future::try_join_all(tables.map(|table| table.update("home", count))).await?;
    first.sync().await?;
    assert_eq!(first.get("home")?, Some(u64::MAX));
    assert_eq!(first.status("home")?, RowStatus::Synced);
    step!("overlapping updates of two tables all count");
    Ok(())
}

async fn bad_rows_are_errors(cluster: &Cluster) -> Result<(), Error> {
    let invalid = ErrorKind::InvalidInput;
    fails(cluster.table::<f64>("no spaces").await, invalid, "topic");
    let rates: Table<f64> = cluster.table("rates").await?;
    rates.put("tea", &0.5).await?;
    fails(
        rates.put("tea", &f64::NAN).await,
        invalid,
        "row 'tea' of 'rates'",
    );

    let accounts = cluster.table::<Option<Account>>("optional").await?;
    fails(accounts.put("ann", &None).await, invalid, "call delete");
    let unreadable = Some(Account {
        rate: f64::NAN,
        ..Account::default()
    });
    fails(accounts.put("ann", &unreadable).await, invalid, "f64");
    assert!(accounts.rows()?.is_empty());

    let producer = cluster.producer();
    producer
        .send(Record::to("rates").key("milk").value("\"cheap\""))
        .await?;
    rates.sync().await?;
    fails(rates.get("milk"), invalid, "row 'milk' of 'rates'");
    let rows = rates.rows()?;
    assert!(rows["milk"].is_err() && rows["tea"] == Ok(0.5), "{rows:?}");

    fails(rates.update("milk", |_| 1.0).await, invalid, "row 'milk'");
    fails(
        rates.update("tea", |_| f64::NAN).await,
        invalid,
        "row 'tea'",
    );
    assert_eq!(rates.get("tea")?, Some(0.5));

    let mut changes = rates.changes();
    let binary = [0xfe, 0xff].map(|byte| Record::to("rates").key([byte]).value("1"));
    producer.send_batch(binary).await?;
    let mut keys = BTreeSet::new();
    while !keys.contains("\u{fffd}fe") || !keys.contains("\u{fffd}ff") {
        keys.extend(changes.next().await.expect("the table runs")?);
    }
    let mut rows = rates.rows()?;
    assert_eq!((rows.len(), &rows["tea"]), (4, &Ok(0.5)));
    fails(rows.remove("\u{fffd}fe").unwrap(), invalid, "not UTF-8");
    fails(rates.get("\u{fffd}ff"), invalid, "not UTF-8");
    fails(rates.status("\u{fffd}ff"), invalid, "not UTF-8");
    fails(rates.delete("\u{fffd}ff").await, invalid, "not UTF-8");
    rates.put("\u{fffd}fd", &2.0).await?;
    assert_eq!(rates.get("\u{fffd}fd")?, Some(2.0));
    assert_eq!(changed(&mut changes, 1).await?, ["\u{fffd}fd"]);
    step!("a row that does not fit is an error, and hides no other");
    Ok(())
}

/// Reads until `count` different keys have changed, and sorts them.
async fn changed(changes: &mut Changes, count: usize) -> Result<Vec<String>, Error> {
    let mut keys = BTreeSet::new();
    while keys.len() < count {
        keys.extend(changes.next().await.expect("the table runs")?);
    }
    Ok(Vec::from_iter(keys))
}
