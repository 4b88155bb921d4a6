use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use tabmq_queues::Table;

use super::rig::{on, raw, text};
use crate::frame::{FrameError, Splitter};
use crate::method::{Method, MethodError};

#[test]
fn a_method_has_the_bytes_of_the_specification() {
    let passive = false;
    let durable = true;
    let exclusive = false;
    let auto_delete = true;
    let nowait = false;
    let arguments = Table::default();
    let method = Method::QueueDeclare {
        queue: text("q"),
        passive,
        durable,
        exclusive,
        auto_delete,
        nowait,
        arguments,
    };
    assert_eq!(
        on(5, method),
        b"\x01\0\x05\0\0\0\x0d\0\x32\0\x0a\0\0\x01q\x0a\0\0\0\0\xce"
    );
}

#[test]
fn each_method_is_written_as_it_was_read_and_refused_at_any_other_length() {
    for &(class, id, name) in Method::ALL {
        let payload = |length| {
            [
                &class.to_be_bytes()[..],
                &id.to_be_bytes(),
                &vec![0; length],
            ]
            .concat()
        };
        let mut read = (0..40).filter_map(|length| match Method::decode(payload(length).into()) {
            Ok(method) => Some((length, method)),
            Err(MethodError::Fields(..)) => None,
            Err(error) => panic!("{name}: {error:?}"),
        });
        let (length, method) = read.next().expect(name);
        assert_eq!((read.next(), method.name()), (None, name));
        let mut written = Vec::new();
        method.encode(&mut written);
        assert_eq!(written, payload(length), "{name}");
    }
}

proptest! {
    #[test]
    fn chunks_of_any_size_give_the_same_frames(payloads in vec(vec(any::<u8>(), 0..40), 0..12), sizes in vec(0..30usize, 1..9)) {
        let mut stream = Bytes::from(payloads.iter().flat_map(|payload| raw(3, 7, payload)).collect::<Vec<_>>());
        let mut splitter = Splitter::default();
        let mut frames = Vec::new();
        let mut sizes = sizes.into_iter().chain([1]).cycle();
        while !stream.is_empty() {
            splitter.push(stream.split_to(sizes.next().unwrap().min(stream.len())));
            while let Some(next) = splitter.next_frame(30).transpose() {
                frames.push(next.map(|frame| frame.payload.to_vec()).map_err(|error| matches!(error, FrameError::TooLarge { .. })));
            }
        }
        let expected: Vec<_> = payloads.into_iter().map(|payload| if payload.len() > 30 { Err(true) } else { Ok(payload) }).collect();
        prop_assert_eq!((frames, splitter.len()), (expected, 0));
    }
}
