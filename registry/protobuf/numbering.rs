//! The indexes by which a record names its message.
//!
//! The entry of a map is a nested message, which shifts those after it. As in Confluent's registry
//! and Java client, it counts if it is declared as a message or in a descriptor, and not if
//! `map<…>` implies it.
//!
//! tabmq 0.5.0 stored both kinds as `map<…>`, and counted them all. Its texts keep that meaning, so
//! a newer text in which it matters begins with [`NOTE`].

use std::collections::BTreeSet;

use prost_reflect::prost::Message;
use prost_reflect::prost_types::FileDescriptorProto;
use prost_reflect::{DynamicMessage, FileDescriptor, MessageDescriptor, ReflectMessage, Value};

use super::{Schema, declared};

pub const NOTE: &str = "// Message indexes do not count the entries of map<> fields.\n";

/// The nested messages by their index.
type Slots = Vec<Option<MessageDescriptor>>;

/// The full names of the entries that come before a message.
#[derive(Default, PartialEq)]
pub struct Numbering {
    pub declared: BTreeSet<String>,
    pub implied: BTreeSet<String>,
    /// The text is of 0.5.0, and has such entries.
    pub is_old: bool,
}

impl Numbering {
    /// `implied` has the entries of all `map<…>` fields in the text.
    pub fn new(file: &FileDescriptor, implied: &BTreeSet<String>, is_bare_print: bool) -> Self {
        let early = declared(file).flat_map(|outer| {
            let mut nested = Vec::from_iter(outer.child_messages());
            while nested.pop_if(|it| it.is_map_entry()).is_some() {}
            nested
                .into_iter()
                .filter(|it| it.is_map_entry())
                .map(|it| it.full_name().to_owned())
        });
        let (implied, declared): (BTreeSet<_>, _) = early.partition(|name| implied.contains(name));
        if is_bare_print && !implied.is_empty() {
            return Self {
                is_old: true,
                ..Self::default()
            };
        }
        Self {
            declared,
            implied,
            is_old: false,
        }
    }

    pub fn indexes(&self, message: &MessageDescriptor) -> Vec<usize> {
        let position = message.path().last().map_or(0, |last| *last as usize);
        let Some(outer) = message.parent_message() else {
            return vec![position];
        };
        let index = outer
            .child_messages()
            .take(position)
            .filter(|it| self.counts(it))
            .count();
        [self.indexes(&outer), vec![index]].concat()
    }

    pub fn message_at(
        &self,
        file: &FileDescriptor,
        indexes: &[usize],
    ) -> Option<MessageDescriptor> {
        let (first, rest) = indexes.split_first()?;
        // `messages().nth()` takes linear time.
        let name = file
            .file_descriptor_proto()
            .message_type
            .get(*first)?
            .name();
        let outermost = file
            .parent_pool()
            .get_message_by_name(&format!("{}.{name}", file.package_name()))?;
        rest.iter().try_fold(outermost, |outer, index| {
            self.read(&outer).into_iter().nth(*index)?
        })
    }

    /// The FileDescriptorProto. Its readers count every entry, so the implied ones move to the end.
    pub fn descriptor(&self, file: &FileDescriptor) -> Vec<u8> {
        let bytes = file.encode_to_vec();
        if self.implied.is_empty() {
            return bytes;
        }
        // The pool has decoded the same bytes. Unlike the generated type, this one keeps custom
        // options.
        let mut proto =
            DynamicMessage::decode(FileDescriptorProto::default().descriptor(), &bytes[..])
                .expect("a linked descriptor");
        self.move_implied(&mut proto, "message_type", file.messages().collect());
        proto.encode_to_vec()
    }

    fn move_implied(
        &self,
        proto: &mut DynamicMessage,
        field: &str,
        messages: Vec<MessageDescriptor>,
    ) {
        let Some(Value::List(list)) = proto.get_field_by_name_mut(field) else {
            return;
        };
        let mut last = Vec::new();
        for (mut value, message) in std::mem::take(list).into_iter().zip(messages) {
            if let Value::Message(inner) = &mut value {
                self.move_implied(inner, "nested_type", message.child_messages().collect());
            }
            if message.is_map_entry() && !self.declared.contains(message.full_name()) {
                last.push(value);
            } else {
                list.push(value);
            }
        }
        list.append(&mut last);
    }

    fn counts(&self, message: &MessageDescriptor) -> bool {
        !self.implied.contains(message.full_name())
    }

    /// What writers mean by each index. An entry is never a record.
    fn written(&self, outer: &MessageDescriptor) -> Slots {
        let counted = outer.child_messages().filter(|it| self.counts(it));
        counted
            .map(|it| Some(it).filter(|it| !it.is_map_entry()))
            .collect()
    }

    /// An index that names nothing is from a client with a fixed rule: Go's counts all entries, and
    /// JavaScript's none.
    fn read(&self, outer: &MessageDescriptor) -> Slots {
        let mut written = self.written(outer).into_iter();
        let mut records = outer.child_messages().filter(|it| !it.is_map_entry());
        let all = Self::default().written(outer).into_iter();
        all.map(|nth| written.next().flatten().or(nth).or(records.next()))
            .collect()
    }
}

impl Schema {
    /// Whether a client that sent this schema may write with the id of `stored`, which has the same
    /// identity.
    ///
    /// A registration can get a new id. A lookup cannot, so it is enough that no reader gets
    /// another message.
    pub fn may_use(&self, stored: &Self, is_lookup: bool) -> bool {
        let ours = &self.numbering;
        let theirs = &stored.numbering;
        let is_read = || self.is_found_in(stored, Numbering::read);
        if theirs.is_old {
            // Java's reader does not count the entries that its writer declared.
            let is_kept = is_lookup || !self.declares_entries();
            return !ours.implied.is_empty() || (is_kept && is_read());
        }
        self.is_found_in(stored, Numbering::written)
            || (is_lookup && theirs.declared.is_empty() && is_read())
    }

    pub fn is_old(&self) -> bool {
        self.numbering.is_old
    }

    /// Java's client prints such a text. With `normalize.schemas`, it counts no entries all the
    /// same.
    pub fn declares_entries(&self) -> bool {
        !self.is_descriptor && !self.numbering.declared.is_empty()
    }

    /// Another text for what the sender of this one means, if there is one.
    pub fn as_meant(&self, is_renumbered: bool) -> Option<String> {
        (is_renumbered || self.numbering.is_old).then(|| format!("{NOTE}{}", self.bare))
    }

    fn is_found_in(
        &self,
        stored: &Self,
        slots: fn(&Numbering, &MessageDescriptor) -> Slots,
    ) -> bool {
        declared(&self.file).all(|outer| {
            let other = stored
                .file
                .parent_pool()
                .get_message_by_name(outer.full_name());
            let found = other
                .map(|it| slots(&stored.numbering, &it))
                .unwrap_or_default();
            self.numbering
                .written(&outer)
                .iter()
                .enumerate()
                .all(|(index, written)| {
                    let name = found
                        .get(index)
                        .and_then(Option::as_ref)
                        .map(MessageDescriptor::name);
                    written.as_ref().is_none_or(|it| name == Some(it.name()))
                })
        })
    }
}
