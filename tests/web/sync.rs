//! Two related tables stay in step with a server that has versions and a feed, and that refuses
//! things.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::error::Error as StdError;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use tabmq::{
    Cluster, Error, ErrorKind, Outbox, OutboxRecord, OutboxRequest, Page, PullRequest, Pulled,
    Record, RowStatus, Table, Verdict,
};
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{Response, ResponseInit};

use crate::support::{fails, in_time, step, until};

const TOPICS: [&str; 2] = ["folders", "notes"];
/// JavaScript would round this version and all later ones, which are also the feed's cursors.
const FIRST_VERSION: u64 = u64::MAX - 1000;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Row {
    title: String,
    version: u64,
}

fn row(title: &str) -> Row {
    Row {
        title: title.into(),
        version: 0,
    }
}

#[derive(Default)]
struct Server {
    /// Every change: its topic, its key, and the row unless it was deleted.
    feed: RefCell<Vec<(String, String, Option<Row>)>>,
    /// If set, every request gets this status.
    outage: Cell<Option<u16>>,
}

impl Server {
    fn row(&self, topic: &str, key: &str) -> Option<Row> {
        let feed = self.feed.borrow();
        let last = feed.iter().rfind(|it| it.0 == topic && it.1 == key);
        last?.2.clone()
    }

    fn write(&self, topic: &str, key: &str, row: Option<Row>) -> Option<Row> {
        let mut feed = self.feed.borrow_mut();
        let version = FIRST_VERSION + feed.len() as u64;
        let row = row.map(|row| Row { version, ..row });
        feed.push((topic.into(), key.into(), row.clone()));
        row
    }

    /// Answers with a status and a body.
    fn apply(&self, change: &OutboxRecord) -> Result<(u16, String), Error> {
        if let Some(status) = self.outage.get() {
            return Ok((status, "Try later".into()));
        }
        let (topic, key) = (&change.topic, change.key_text());
        if change.base_json::<Option<Row>>()? != self.row(topic, &key) {
            return Ok((412, json!({ "message": "It has changed" }).to_string()));
        }
        Ok(match self.write(topic, &key, change.json()?) {
            Some(stored) => (200, json!(stored).to_string()),
            None => (204, String::new()),
        })
    }

    /// Answers with a page of two rows.
    fn changes(&self, cursor: Option<u64>) -> Pulled {
        if let Some(status) = self.outage.get() {
            return Pulled::Status(status, "Try later".into());
        }
        let feed = self.feed.borrow();
        let from = cursor.map_or(0, |next| (next - FIRST_VERSION) as usize);
        let to = feed.len().min(from + 2);
        let rows = feed[from..to]
            .iter()
            .map(|(topic, key, value)| json!({ "topic": topic, "key": key, "value": value }));
        let cursor = FIRST_VERSION + to as u64;
        let page =
            json!({ "rows": Vec::from_iter(rows), "cursor": cursor, "more": to < feed.len() });
        Pulled::Status(200, page.to_string())
    }
}

struct App {
    server: Rc<Server>,
    folders: Table<Row>,
    notes: Table<Row>,
    outbox: Outbox,
}

impl App {
    async fn open(cluster: &Cluster, server: Rc<Server>) -> Result<Self, Error> {
        let folders = cluster.table("folders").await?;
        let notes = cluster.table("notes").await?;
        let tables = BTreeMap::from([("folders", folders.clone()), ("notes", notes.clone())]);
        let (receiver, feed) = (Rc::clone(&server), Rc::clone(&server));
        let send = async move |request: OutboxRequest| -> Result<_, Box<dyn StdError>> {
            let change = &request.records()[0];
            let (status, body) = receiver.apply(change)?;
            if status == 200 {
                let answer: Row = serde_json::from_str(&body)?;
                let table = &tables[change.topic.as_str()];
                table.put_local(&change.key_text(), &answer).await?;
            }
            Ok(Verdict::Status(status, body))
        };
        let outbox = cluster
            .outbox_for(TOPICS)
            .pull(async move |request| request.cursor().map(|cursor| feed.changes(cursor)))
            .pull_interval(Duration::MAX)
            .timeout(Duration::MAX)
            .retry_delays(Duration::MAX, Duration::MAX)
            .start_with(send)
            .await?;
        Ok(Self {
            server,
            folders,
            notes,
            outbox,
        })
    }

    async fn flush(&self) -> Result<(), Error> {
        let flush = self.outbox.flush().timeout(Duration::MAX);
        in_time("the flush ends", flush.into_future()).await
    }

    async fn shows_the_note_of_the_server(&self, key: &str) {
        until("the table has the server's row", async || {
            let is_synced = self.notes.status(key) == Ok(RowStatus::Synced);
            (is_synced && self.notes.get(key) == Ok(self.server.row("notes", key))).then_some(())
        })
        .await;
    }
}

async fn open(name: &str) -> Result<Cluster, Error> {
    let builder = Cluster::builder(name).in_memory();
    builder.test_profile().open().await
}

#[wasm_bindgen_test]
async fn related_tables_stay_in_step_with_a_server() -> Result<(), Error> {
    let cluster = open("sync").await?;
    let server = Rc::new(Server::default());
    for key in ["gone", "a", "b", "c"] {
        server.write("notes", key, Some(row(key)));
    }
    server.write("notes", "gone", None);

    let app = App::open(&cluster, server).await?;
    pages_bring_exact_rows(&app).await?;
    changes_wait_for_a_login_and_arrive_in_order(&app).await?;
    a_conflict_has_both_versions(&app).await?;
    cluster.close().await
}

async fn pages_bring_exact_rows(app: &App) -> Result<(), Error> {
    app.shows_the_note_of_the_server("c").await;
    app.shows_the_note_of_the_server("gone").await;
    assert_eq!(Vec::from_iter(app.notes.rows()?.keys()), ["a", "b", "c"]);
    assert_eq!(app.notes.get("a")?.unwrap().version, FIRST_VERSION + 1);
    step!("three pages arrive, with 64-bit versions and cursors");
    Ok(())
}

async fn changes_wait_for_a_login_and_arrive_in_order(app: &App) -> Result<(), Error> {
    let App { server, notes, .. } = app;
    let earlier = server.feed.borrow().len();
    server.outage.set(Some(401));
    app.folders.put("home", &row("Home")).await?;
    notes.put("tea", &row("Tea")).await?;
    let shout = |note: Option<Row>| row(&note.unwrap().title.to_uppercase());
    notes.update("tea", shout).await?;
    app.folders.delete("home").await?;

    let error = until("the error is shown", async || app.outbox.state().error).await;
    assert_eq!(
        (error.status(), error.body()),
        (Some(401), Some("Try later"))
    );
    assert_eq!(notes.status("tea")?, RowStatus::Waiting);
    assert_eq!(app.folders.status("home")?, RowStatus::Waiting);

    let mut changes = notes.changes();
    server.outage.set(None);
    app.outbox.try_now();
    app.flush().await?;
    let titles = Vec::from_iter(
        server.feed.borrow()[earlier..]
            .iter()
            .map(|(_, _, row)| row.clone().unwrap_or_default().title),
    );
    assert_eq!(titles, ["Home", "Tea", "TEA", ""]);
    app.shows_the_note_of_the_server("tea").await;
    assert_eq!(changes.next().await.unwrap()?, ["tea"]);
    step!("after a 401, each change rests on the answer to the one before");
    Ok(())
}

async fn a_conflict_has_both_versions(app: &App) -> Result<(), Error> {
    let App { server, notes, .. } = app;
    for (key, kept) in [("a", "Mine"), ("b", "Theirs")] {
        let theirs = server.write("notes", key, Some(row("Theirs")));
        notes.put(key, &row("Mine")).await?;
        fails(app.flush().await, ErrorKind::Refused, "outboxRefused");
        let failed = until("a pull has brought their row", async || {
            let failed = app.outbox.failed(10).await.unwrap().pop()?;
            (failed.record.base_json() == Ok(theirs.clone())).then_some(failed)
        })
        .await;
        assert_eq!(failed.error.status(), Some(412));
        assert_eq!(failed.error.body(), Some(r#"{"message":"It has changed"}"#));
        assert_eq!(notes.get(key)?, Some(row("Mine")));
        assert_eq!(notes.status(key)?, RowStatus::Failed);

        assert!(match kept {
            "Mine" => app.outbox.retry(&failed.record.id).await?,
            _ => app.outbox.cancel(&failed.record.id).await?,
        });
        app.flush().await?;
        app.shows_the_note_of_the_server(key).await;
        assert_eq!(notes.get(key)?.unwrap().title, kept);
    }
    step!("after a 412, retry keeps mine, and cancel takes theirs");
    Ok(())
}

#[wasm_bindgen_test]
async fn a_pull_returns_a_page_or_a_response_and_shows_its_errors() -> Result<(), Error> {
    let cluster = open("pulls").await?;
    let table = cluster.table::<u64>("ids").await?;
    let answer = Rc::new(RefCell::new(Ok(Page::new())));
    let cursors = Rc::new(RefCell::new(Vec::new()));
    let (next, seen) = (Rc::clone(&answer), Rc::clone(&cursors));
    let pull = async move |request: PullRequest| {
        seen.borrow_mut().push(request.cursor::<String>()?);
        match next.borrow().clone() {
            Ok(page) => Ok::<Pulled, JsValue>(page.into()),
            Err((status, body)) => {
                let init = ResponseInit::new();
                init.set_status(status);
                Ok(Response::new_with_opt_str_and_init(Some(body), &init)?.into())
            }
        }
    };
    let builder = cluster.outbox("ids").pull(pull);
    let outbox = builder
        .pull_interval(Duration::from_millis(20))
        .retry_delays(Duration::from_millis(20), Duration::from_millis(20))
        .start(async |_| Ok(Verdict::Delivered))
        .await?;
    let has = async |ids: &[u64]| {
        until("the rows are pulled", async || {
            let rows = table.rows().unwrap().into_values().flatten();
            rows.eq(ids.iter().copied()).then_some(())
        })
        .await;
    };
    let error_with = async |words: &str| {
        until(words, async || {
            (outbox.state().error).filter(|error| error.to_string().contains(words))
        })
        .await
    };

    *answer.borrow_mut() = Ok(Page::new().put("ids", "a", &1)?.put("ids", "b", &2)?);
    has(&[1, 2]).await;
    *answer.borrow_mut() = Ok(Page::new().put("ids", "b", &3)?);
    has(&[3]).await;
    step!("a page without a cursor has all rows");

    let page = r#"{ "rows": [{ "key": "c", "value": 18446744073709551615 }], "cursor": "one" }"#;
    *answer.borrow_mut() = Err((200, page));
    has(&[3, u64::MAX]).await;
    *answer.borrow_mut() = Err((403, "No access"));
    let error = error_with("403").await;
    assert_eq!(
        (error.status(), error.body()),
        (Some(403), Some("No access"))
    );
    *answer.borrow_mut() = Err((200, r#"{ "rows": [{ "key": "c", "row": 1 }] }"#));
    error_with("missing field `value`").await;
    assert_eq!(cursors.borrow().last(), Some(&Some("one".into())));

    *answer.borrow_mut() = Ok(Page::new().delete("ids", "b").cursor(&"two")?);
    has(&[u64::MAX]).await;
    until("the error is cleared", async || {
        outbox.state().error.is_none().then_some(())
    })
    .await;
    step!("a response is parsed in Rust, and a bad one deletes nothing");

    drop(outbox);
    until("the closure is dropped", async || {
        (Rc::strong_count(&answer) == 1).then_some(())
    })
    .await;
    cluster.close().await
}

#[wasm_bindgen_test]
async fn send_may_fail_with_an_ordinary_error_and_be_tested_alone() -> Result<(), Error> {
    async fn send(request: OutboxRequest) -> Result<Verdict, Box<dyn StdError>> {
        let _: u32 = request.records()[0].key_text().parse()?;
        Ok(Verdict::Refused(serde_json::to_string(request.records())?))
    }

    let record = Record::to("orders").key("7").value([0xff]).timestamp(5);
    let record = record
        .header("hop", "a")
        .header("hop", "b")
        .header("by", "");
    let request = OutboxRequest::new([record]);
    assert!(!request.signal().aborted() && request.to_json().is_err());
    let Ok(Verdict::Refused(body)) = send(request).await else {
        panic!("the key is a number")
    };
    let expected = json!([{
        "id": "0", "topic": "orders", "key": "7", "value": [255],
        "headers": { "by": "", "hop": ["a", "b"] }, "timestamp": "5", "offset": "0", "tries": 0,
    }]);
    assert_eq!(serde_json::from_str(&body).ok(), Some(expected));
    assert_eq!(PullRequest::default().cursor::<u64>()?, None);
    assert_eq!(PullRequest::after(&u64::MAX)?.cursor()?, Some(u64::MAX));

    let cluster = open("ordinary").await?;
    let outbox = cluster.outbox("orders").start_with(send).await?;
    let record = Record::to("orders").key("ann").value("tea");
    cluster.producer().send(record).await?;
    let error = until("the error is shown", async || outbox.state().error).await;
    assert_eq!(error.to_string(), "invalid digit found in string");
    cluster.close().await
}
