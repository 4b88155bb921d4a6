//! The registry's state, which is built by applying the records of `_schemas` in order. Applying a
//! record parses no schema.

use std::cell::{Cell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::rc::Rc;

use apache_avro::Uuid;
use serde_json::json;

use crate::fingerprint::fingerprint;
use crate::record::{Fields, HIGHEST_ID, Key, KeyType, Record, StoredSchema, salvaged_id};
use crate::response::{ApiResult, Code, to_json};

/// The id of an unreadable record in which none was found.
const UNKNOWN_ID: i32 = 0;

/// One version of a subject, which may be soft-deleted.
pub struct Version {
    pub stored: StoredSchema,
    pub guid: Uuid,
    /// False if the record's value could not be parsed. Then `stored` has only the subject, the
    /// version and perhaps the id.
    pub is_readable: bool,
    /// The digests by which equal schemas are recognized, without and with normalization. Each is
    /// computed when it is first needed.
    pub identities: [OnceCell<Uuid>; 2],
    /// The cached body of the usual response to a lookup by id.
    pub shown: OnceCell<Box<str>>,
    is_deleted: Cell<bool>,
    /// Orders the versions as their records were applied.
    position: u64,
}

impl Version {
    pub fn is_live(&self) -> bool {
        !self.is_deleted.get()
    }

    /// The version's schema, or an error if its record is unreadable.
    pub fn read(&self) -> ApiResult<&StoredSchema> {
        if self.is_readable {
            return Ok(&self.stored);
        }
        Err(Code::Store.because(format!(
            "The record of {self} in _schemas is unreadable. Replace it, or delete that version with ?permanent=true."
        )))
    }
}

impl std::fmt::Display for Version {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        write!(
            f,
            "version {} of subject '{}'",
            self.stored.version, self.stored.subject
        )
    }
}

/// A key by which versions can be found.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum IndexKey {
    Id(i32),
    Guid(Uuid),
    Fingerprint(u64),
    /// A subject and a version number. It finds the versions that refer to that one.
    Reference(String, i32),
}

impl IndexKey {
    /// A version's entries in the index.
    fn all(version: &Version) -> impl Iterator<Item = (Self, u64)> {
        let stored = &version.stored;
        let fingerprint = fingerprint(stored.kind(), &stored.schema, stored.references());
        [
            Self::Id(stored.id),
            Self::Guid(version.guid),
            Self::Fingerprint(fingerprint),
        ]
        .into_iter()
        .chain(
            stored
                .references()
                .iter()
                .map(|to| Self::Reference(to.subject.clone(), to.version)),
        )
        .map(|index_key| (index_key, version.position))
    }
}

/// The subjects with their versions, and the settings.
#[derive(Default)]
pub struct State {
    /// The compatibility level while no record sets one.
    pub default_level: Option<&'static str>,
    subjects: BTreeMap<String, BTreeMap<i32, Rc<Version>>>,
    index: BTreeMap<(IndexKey, u64), Rc<Version>>,
    settings: BTreeMap<(KeyType, Option<String>), Fields>,
    /// The other spellings that a key has in the topic. Each needs its own tombstone, or compaction
    /// would revive it.
    spellings: BTreeMap<String, BTreeSet<String>>,
    highest_id: i32,
    /// The id in the record `HIGHEST_ID`.
    marked_id: i32,
    position: u64,
}

impl State {
    /// The versions with this key, in the order of their records. Soft-deleted ones are included.
    pub fn find(&self, index_key: IndexKey) -> impl DoubleEndedIterator<Item = &Version> {
        self.index
            .range((index_key.clone(), 0)..=(index_key, u64::MAX))
            .map(|(_, version)| &**version)
    }

    pub fn subjects<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a str> {
        let following = self
            .subjects
            .range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        following
            .map(|(name, _)| name.as_str())
            .take_while(move |name| name.starts_with(prefix))
    }

    /// A subject's versions, oldest first.
    pub fn versions<'a>(
        &'a self,
        subject: &str,
        with_deleted: bool,
    ) -> impl DoubleEndedIterator<Item = &'a Version> + use<'a> {
        let all = self
            .subjects
            .get(subject)
            .into_iter()
            .flat_map(BTreeMap::values);
        all.map(Rc::as_ref)
            .filter(move |version| with_deleted || version.is_live())
    }

    pub fn latest(&self, subject: &str, with_deleted: bool) -> Option<&Version> {
        self.versions(subject, with_deleted).next_back()
    }

    /// The number -1 means the latest version.
    pub fn version(&self, subject: &str, number: i32, with_deleted: bool) -> Option<&Version> {
        if number == -1 {
            return self.latest(subject, with_deleted);
        }
        Some(&**self.subjects.get(subject)?.get(&number)?)
            .filter(|version| with_deleted || version.is_live())
    }

    pub fn settings(&self, keytype: KeyType, subject: Option<&str>) -> Option<&Fields> {
        self.settings.get(&(keytype, subject.map(Into::into)))
    }

    pub fn highest_id(&self) -> i32 {
        self.highest_id
    }

    /// The id for a new schema. This fails while there is an unreadable record that could hold any
    /// id.
    pub fn next_id(&self) -> ApiResult<i32> {
        self.find(IndexKey::Id(UNKNOWN_ID))
            .try_for_each(|version| version.read().map(drop))?;
        self.highest_id
            .checked_add(1)
            .ok_or_else(|| Code::Store.because("All schema ids are used up."))
    }

    /// A record that keeps the highest id from being reused after compaction has removed its
    /// schema. Returns `None` if such a record is stored already.
    pub fn id_mark(&self) -> Option<Record> {
        (self.marked_id < self.highest_id).then(|| {
            Key::new(KeyType::Noop, Some(HIGHEST_ID)).record(&json!({ "id": self.highest_id }))
        })
    }

    /// The records that delete a key in each of its spellings.
    pub fn tombstones(&self, key: &Key) -> Vec<Record> {
        let key = to_json(key);
        let others = self.spellings.get(&key).into_iter().flatten().cloned();
        others
            .chain([key])
            .map(|key| Record { key, value: None })
            .collect()
    }

    /// Applies the next record of `_schemas`. A record without a value is a tombstone.
    pub fn apply(&mut self, key_bytes: &[u8], value: Option<&[u8]>) {
        let value = value.filter(|value| !matches!(*value, b"" | b"null"));

        // Records of a schema context are skipped. A context has ids of its own, which would be
        // mistaken for those of the default context.
        let in_context = |key: &Key| {
            key.subject
                .as_ref()
                .is_some_and(|subject| subject.starts_with(":."))
        };
        let Some(key) = Key::read(key_bytes).filter(|key| !in_context(key)) else {
            return self.reserve_id(
                value.filter(|value| String::from_utf8_lossy(value).contains("\"subject\"")),
            );
        };
        self.note_spelling(&key, key_bytes, value.is_some());

        let fields = || serde_json::from_slice::<Fields>(value?).ok();
        match (key.keytype, key.subject, key.version) {
            (KeyType::Schema, Some(subject), Some(number @ 1..)) => {
                self.remove(&subject, number);
                if let Some(value) = value {
                    self.insert(subject, number, value);
                }
            }
            (KeyType::Schema, ..) => self.reserve_id(value),
            (keytype @ (KeyType::Config | KeyType::Mode), subject, _) => {
                match fields() {
                    Some(fields) => self.settings.insert((keytype, subject), fields),
                    None => self.settings.remove(&(keytype, subject)),
                };
            }
            (KeyType::DeleteSubject, Some(subject), _) => {
                let last = fields()
                    .and_then(|fields| fields.get("version")?.as_i64())
                    .unwrap_or(0);
                self.versions(&subject, false)
                    .take_while(|version| i64::from(version.stored.version) <= last)
                    .for_each(|version| version.is_deleted.set(true));
            }
            (KeyType::ClearSubject, subject, _) if value.is_some() => {
                self.clear(subject.as_deref())
            }
            (KeyType::Noop, Some(subject), _) if subject == HIGHEST_ID => {
                self.marked_id = value.and_then(salvaged_id).unwrap_or(0);
                self.reserve_id(value);
            }
            _ => {}
        }
    }

    /// Keeps the id in a record's value from being given to a new schema.
    fn reserve_id(&mut self, value: Option<&[u8]>) {
        self.highest_id = self
            .highest_id
            .max(value.and_then(salvaged_id).unwrap_or(0));
    }

    fn note_spelling(&mut self, key: &Key, bytes: &[u8], has_value: bool) {
        let key = to_json(key);
        let spelling = String::from_utf8_lossy(bytes);
        if key != spelling {
            let spellings = self.spellings.entry(key).or_default();
            if has_value {
                spellings.insert(spelling.into());
            } else {
                spellings.remove(&*spelling);
            }
        }
    }

    fn insert(&mut self, subject: String, number: i32, value: &[u8]) {
        let parsed = serde_json::from_slice::<StoredSchema>(value).ok();
        let is_readable = parsed.is_some();
        let salvage = || StoredSchema {
            id: salvaged_id(value).unwrap_or(UNKNOWN_ID),
            ..StoredSchema::default()
        };
        let stored = StoredSchema {
            subject: subject.clone(),
            version: number,
            ..parsed.unwrap_or_else(salvage)
        };

        self.highest_id = self.highest_id.max(stored.id);
        self.position += 1;
        let version = Rc::new(Version {
            guid: stored.guid(),
            is_readable,
            identities: Default::default(),
            shown: OnceCell::new(),
            is_deleted: Cell::new(stored.deleted),
            position: self.position,
            stored,
        });

        self.index
            .extend(IndexKey::all(&version).map(|index_key| (index_key, version.clone())));
        self.subjects
            .entry(subject)
            .or_default()
            .insert(number, version);
    }

    fn remove(&mut self, subject: &str, number: i32) {
        let Some(versions) = self.subjects.get_mut(subject) else {
            return;
        };
        let Some(version) = versions.remove(&number) else {
            return;
        };

        if versions.is_empty() {
            self.subjects.remove(subject);
        }
        for index_key in IndexKey::all(&version) {
            self.index.remove(&index_key);
        }
    }

    /// Removes the soft-deleted versions of one subject, or of all subjects.
    fn clear(&mut self, subject: Option<&str>) {
        let deleted: Vec<_> = self
            .subjects(subject.unwrap_or(""))
            .filter(|name| subject.is_none_or(|subject| subject == *name))
            .flat_map(|name| self.versions(name, true))
            .filter(|version| !version.is_live())
            .map(|version| (version.stored.subject.clone(), version.stored.version))
            .collect();
        for (subject, number) in deleted {
            self.remove(&subject, number);
        }
    }
}
