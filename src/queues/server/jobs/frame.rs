//! A frame is two big-endian lengths of 32 bits, a head of JSON, and a body.
//! www/sdk/jobs/connection.js is the other side.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use tabmq_queues::JobRow;

/// The operation that a request asks for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Op {
    Open,
    Add,
    /// As `Add`, but it only asks whether the id is free.
    Probe,
    Limit,
    /// Asks for a job that the worker is still running.
    Claim,
    Done,
    Fail,
    Release,
    Retry,
    Remove,
    Cancel,
    Clear,
    Failed,
    List,
    /// Asks which of `ids` no job has, so that their files can be deleted.
    Unused,
    Progress,
    Listen,
    /// Pauses for some time if the request has a `status`, and otherwise until `Resume`.
    Pause,
    Resume,
    Counts,
    #[default]
    Pong,
}

/// The head of a client's frame. Each operation uses some of the fields.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Request {
    pub op: Op,
    pub call: u64,
    pub name: String,
    pub id: String,
    pub ids: Vec<String>,
    /// The delivery's tag. For `Failed`, it identifies the last message that was listed.
    pub tag: u64,
    /// When a job was added: the one that is claimed or done, or the last one that was listed.
    pub added: u64,
    pub state: Option<u8>,
    /// The messages whose contents the client has, sorted.
    pub known: Vec<u64>,
    pub count: u32,
    /// In ms. If it is absent, a job has failed for good, or a pause lasts for the backoff.
    pub delay: Option<u32>,
    /// In ms.
    pub backoff: u32,
    /// The status of an HTTP response.
    pub status: Option<u16>,
    pub pause: PauseState,
    /// The client's name, the options of a new job, a failure, progress, or why there is no result.
    /// The server only keeps it.
    pub note: String,
    pub content_type: String,
    pub files: Option<String>,
    pub has_pieces: bool,
    /// True if a job with this id may exist: the program has chosen the id, or an earlier
    /// connection may have carried this request out.
    pub is_repeat: bool,
    /// The client wants progress, results, and a sign of each change.
    pub listens: bool,
    #[serde(skip)]
    pub body: Bytes,
}

/// A `JobPause`, without the server's clock.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PauseState {
    pub revision: u64,
    pub is_manual: bool,
    pub status: Option<u16>,
    pub left_ms: u64,
}

#[derive(Debug, Serialize)]
#[serde(
    tag = "type",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
/// The head of a frame that the server sends.
pub enum Response<'a> {
    Reply {
        call: u64,
        ok: bool,
    },
    Refusal {
        call: u64,
        reason: &'a str,
    },
    /// For the worker, or with a `call`, a part of that call's reply.
    Job {
        call: u64,
        id: &'a str,
        tag: u64,
        added: u64,
        content_type: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        files: Option<&'a str>,
        options: Option<&'a str>,
        failure: Option<&'a str>,
        interruptions: i64,
    },
    /// A part of a reply.
    Rows {
        call: u64,
        rows: &'a [JobRow],
        /// The number of all jobs, which bounds a listing while jobs are being added.
        total: u64,
    },
    /// A part of a reply.
    Unused {
        call: u64,
        ids: &'a [String],
    },
    Claimed {
        added: u64,
        tag: u64,
    },
    /// A job was not added, because a failed one has the same id.
    Kept {
        id: &'a str,
    },
    /// A reset has deleted all jobs.
    Reset,
    Cancelled {
        tag: u64,
    },
    Progress {
        id: &'a str,
        note: &'a str,
    },
    /// Its body is the result, or with a `status`, the JSON of the response.
    Done {
        id: &'a str,
        note: &'a str,
        status: Option<u16>,
    },
    Failed {
        id: &'a str,
        note: &'a str,
    },
    Pause(PauseState),
    Counts {
        counts: [u64; 4],
    },
    Ping,
}

/// Takes the next request, if it is whole.
pub(crate) fn read(input: &mut BytesMut) -> Option<serde_json::Result<Request>> {
    let mut rest = &input[..];
    let head = rest.try_get_u32().ok()? as usize;
    let body = rest.try_get_u32().ok()? as usize;
    let request = serde_json::from_slice(&rest.get(..head.checked_add(body)?)?[..head]);
    input.advance(8 + head);
    let body = input.split_to(body).freeze();
    if input.is_empty() {
        *input = BytesMut::new();
    }
    Some(request.map(|request| Request { body, ..request }))
}

pub(crate) fn write(output: &mut Vec<u8>, response: &Response, body: &[u8]) {
    let head = serde_json::to_vec(response).expect("it has only texts and numbers");
    output.put_u32(head.len() as u32);
    output.put_u32(body.len() as u32);
    output.put_slice(&head);
    output.put_slice(body);
}
