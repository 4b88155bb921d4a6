//! Packs and compares committed records for `www/sdk/remote/copier/`, so that they never become
//! JavaScript objects.

use std::ops::Range;
use std::rc::Rc;

use futures_channel::oneshot;
use js_sys::{Array, Function, Object, Promise, Uint8Array};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_futures::{future_to_promise, spawn_local};

use tabmq_base::types::{Compression, Offset, TopicName};
use tabmq_client::{Copier, CopierCall, CopierReply};
use tabmq_files::copy::{
    Committed, Comparison, Difference, Goal, Outcome, Packing, Position, Rules, Side, Step,
};
use tabmq_protocol::batch::BatchError;

use super::args::field;
use super::client::{Engine, set};
use super::copier::{CopierHost, offsets_of};

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl CopierHost {
    /// Fetches once, and packs the committed records from `start.source` up to `end` for the
    /// offsets from `start.target` on. `given`: `{ topic, partition, start, end, batchBytesMax,
    /// codec }`. Resolves with `{ bytes, ends, from, next
    /// }`, where `from` is the offset at which the fetch began. See `Chunk`.
    #[wasm_bindgen(js_name = readChunk)]
    pub fn read_chunk(&self, given: &JsValue) -> Result<Promise, JsValue> {
        let start = position(given, "start")?;
        let end = Offset(field::<f64>(given, "end")? as i64);
        let codec = field::<Option<i32>>(given, "codec")?
            .and_then(|bits| Compression::from_bits(bits as i16));
        let packing = Packing {
            batch_bytes_max: field(given, "batchBytesMax")?,
            codec,
        };

        let log = Log::new(self, given, end)?;
        Ok(future_to_promise(async move {
            let fetched = log.fetch(start.source).await?;
            let chunk = packing
                .pack(&fetched, start.target)
                .map_err(|error| log.damage(&error))?;
            let object = Object::new();
            set(&object, "bytes", &Uint8Array::from(&chunk.bytes[..]));
            set(
                &object,
                "ends",
                &chunk
                    .ends
                    .into_iter()
                    .map(position_object)
                    .collect::<Array>(),
            );
            set(&object, "from", &number(fetched.offsets.start));
            set(&object, "next", &number(chunk.next));
            Ok(object.into())
        }))
    }

    /// Compares a partition with its copy in `target`. `given`: `{ topic, partition, start, end,
    /// findsEnd, translate, sourceCompacts, removableBefore, keepsTimestamps }`. `on_progress` gets
    /// the number of equal records so far. Resolves with `{ records, gone, matched, translated,
    /// difference, lost
    /// }`. A difference lacks `source` or `target` if that side lacks the record. `lost` is the
    /// first offset that damage has destroyed in the source.
    pub fn compare(
        &self,
        target: &CopierHost,
        given: &JsValue,
        on_progress: Function,
    ) -> Result<Promise, JsValue> {
        let start = position(given, "start")?;
        let end = position(given, "end")?;
        let goal = match field(given, "translate")? {
            Some(offsets) => Goal::Translate(offsets_of(offsets).collect()),
            None if field(given, "findsEnd")? => Goal::FindEnd,
            None => Goal::Verify,
        };
        let rules = Rules {
            source_compacts: field(given, "sourceCompacts")?,
            removable_before: field::<f64>(given, "removableBefore")? as i64,
            keeps_timestamps: field(given, "keepsTimestamps")?,
        };
        let logs = [
            Log::new(self, given, end.source)?,
            Log::new(target, given, end.target)?,
        ];
        Ok(future_to_promise(async move {
            let mut comparison = Comparison::new(start, end, goal, rules);
            let mut lost = None;
            // Both clusters prepare their next response while this thread compares.
            let mut pending_fetches = [
                logs[0].fetch_ahead(start.source),
                logs[1].fetch_ahead(start.target),
            ];
            while let Step::Fetch(side, _) =
                comparison.step().map_err(|error| logs[0].damage(&error))?
            {
                let at = usize::from(side == Side::Target);
                let fetched = (&mut pending_fetches[at])
                    .await
                    .map_err(|_| "no fetch is under way")??;
                pending_fetches[at] = logs[at].fetch_ahead(fetched.offsets.end);
                lost = lost.or(fetched.lost.filter(|_| side == Side::Source));
                comparison.feed(side, fetched);
                on_progress.call1(
                    &JsValue::NULL,
                    &(comparison.outcome().records as f64).into(),
                )?;
            }
            Ok(outcome_object(comparison.outcome(), lost))
        }))
    }
}

/// A partition up to an offset.
#[derive(Clone)]
struct Log {
    engine: Rc<Engine<Copier>>,
    topic: TopicName,
    partition: i32,
    end: Offset,
}

impl Log {
    fn new(host: &CopierHost, given: &JsValue, end: Offset) -> Result<Self, JsValue> {
        let topic = field(given, "topic")?;
        let partition = field(given, "partition")?;
        Ok(Self {
            engine: Rc::clone(&host.engine),
            topic,
            partition,
            end,
        })
    }

    async fn fetch(&self, start: Offset) -> Result<Committed, JsValue> {
        let offsets = Range {
            start,
            end: self.end,
        };
        let call = CopierCall::ReadCommitted {
            topic: self.topic.clone(),
            partition: self.partition,
            offsets,
        };
        match Rc::clone(&self.engine).call(call).await? {
            CopierReply::Committed(fetched) => Ok(fetched),
            _ => Err("a read has another result".into()),
        }
    }

    /// Begins a fetch, unless `start` is the end.
    fn fetch_ahead(&self, start: Offset) -> oneshot::Receiver<Result<Committed, JsValue>> {
        let (sender, receiver) = oneshot::channel();
        if start < self.end {
            let log = self.clone();
            // Sending fails if the comparison has ended meanwhile.
            spawn_local(async move { drop(sender.send(log.fetch(start).await)) });
        }
        receiver
    }

    fn damage(&self, error: &BatchError) -> JsValue {
        let Self {
            topic, partition, ..
        } = self;
        js_sys::Error::new(&format!(
            "A batch in partition {partition} of topic '{topic}' is damaged: {error}"
        ))
        .into()
    }
}

fn position(given: &JsValue, name: &str) -> Result<Position, JsValue> {
    let object = js_sys::Reflect::get(given, &name.into())?;
    let offset = |name| field::<f64>(&object, name).map(|offset| Offset(offset as i64));
    Ok(Position {
        source: offset("source")?,
        target: offset("target")?,
    })
}

fn number(offset: Offset) -> JsValue {
    (offset.0 as f64).into()
}

fn position_object(position: Position) -> JsValue {
    offsets_object(Some(position.source), Some(position.target))
}

fn offsets_object(source: Option<Offset>, target: Option<Offset>) -> JsValue {
    let object = Object::new();
    set(
        &object,
        "source",
        &source.map_or(JsValue::UNDEFINED, number),
    );
    set(
        &object,
        "target",
        &target.map_or(JsValue::UNDEFINED, number),
    );
    object.into()
}

fn outcome_object(outcome: &Outcome, lost: Option<Offset>) -> JsValue {
    let difference = match outcome.difference {
        None => JsValue::UNDEFINED,
        Some(Difference::Missing(source)) => offsets_object(Some(source), None),
        Some(Difference::Extra(target)) => offsets_object(None, Some(target)),
        Some(Difference::Changed(position)) => position_object(position),
    };
    let object = Object::new();
    set(&object, "records", &(outcome.records as f64).into());
    set(&object, "gone", &(outcome.gone as f64).into());
    set(&object, "matched", &position_object(outcome.matched));
    set(
        &object,
        "translated",
        &outcome
            .translated
            .iter()
            .copied()
            .map(number)
            .collect::<Array>(),
    );
    set(&object, "difference", &difference);
    set(&object, "lost", &lost.map_or(JsValue::UNDEFINED, number));
    object.into()
}
