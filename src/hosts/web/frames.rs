//! Frames that JavaScript passes on without reading them: those of the frame log, and those with
//! which `reset` removes quotas.

use bytes::{Buf, Bytes};
use js_sys::{Array, Error};
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_protocol::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use tabmq_protocol::messages::{AlterClientQuotasRequest, DescribeClientQuotasRequest};
use tabmq_protocol::{ApiKey, Request, Response, decode_response, encode_request};

const LENGTH_BYTES: usize = 4;
const QUOTAS_VERSION: i16 = 1;
/// Brokers serve this client during a reset.
const RESET_CLIENT_ID: &str = "tabmq-reset";

/// `[correlation id, description]` from the first 12 bytes of a request's frame. The description is
/// in kafkajs's words.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = requestHead, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = requestHead))]
pub fn request_head(head: &[u8]) -> Option<Array> {
    let mut header = head.get(LENGTH_BYTES..)?;
    let key = header.try_get_i16().ok()?;
    let version = header.try_get_i16().ok()?;
    let id = header.try_get_i32().ok()?;
    let name = ApiKey::try_from(key).map_or_else(|()| key.to_string(), |key| format!("{key:?}"));
    Some(Array::of2(
        &id.into(),
        &format!("{name}(key: {key}, version: {version})").into(),
    ))
}

/// The correlation id in the first 8 bytes of a response's frame.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = responseId, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = responseId))]
pub fn response_id(head: &[u8]) -> Option<i32> {
    head.get(LENGTH_BYTES..)?.try_get_i32().ok()
}

/// A request for the quotas of all users, clients and addresses.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = quotasRequest, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = quotasRequest))]
pub fn quotas_request() -> Result<Vec<u8>, Error> {
    frame(DescribeClientQuotasRequest::default().into())
}

/// A request that removes the quotas in the response to `quotasRequest`. Undefined if there are
/// none.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = quotasRemoval, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = quotasRemoval))]
pub fn quotas_removal(response: Vec<u8>) -> Result<Option<Vec<u8>>, Error> {
    let body = Bytes::copy_from_slice(response.get(LENGTH_BYTES..).unwrap_or_default());
    let Ok((_, Response::DescribeClientQuotas(found))) =
        decode_response(ApiKey::DescribeClientQuotas, QUOTAS_VERSION, body)
    else {
        return Err(Error::new("The broker's list of quotas is malformed"));
    };
    let entries = found.entries.into_iter().flatten().map(|entry| {
        let entity = entry.entity.into_iter().map(|it| EntityData {
            entity_type: it.entity_type,
            entity_name: it.entity_name,
        });
        let ops = entry
            .values
            .into_iter()
            .map(|it| OpData::default().with_key(it.key).with_remove(true));
        EntryData {
            entity: entity.collect(),
            ops: ops.collect(),
        }
    });
    let removal = AlterClientQuotasRequest::default().with_entries(entries.collect());
    (!removal.entries.is_empty())
        .then(|| frame(removal.into()))
        .transpose()
}

fn frame(request: Request) -> Result<Vec<u8>, Error> {
    let frame = encode_request(QUOTAS_VERSION, 0, Some(RESET_CLIENT_ID), request);
    frame
        .map(Vec::from)
        .map_err(|error| Error::new(&error.to_string()))
}
