//! Reading a request, and writing its response.

pub(crate) mod audit;
pub(crate) mod call;
pub mod host;
pub(crate) mod json;
pub(crate) mod listing;
pub(crate) mod login;
pub(crate) mod rates;
pub(crate) mod response;
pub(crate) mod url;
