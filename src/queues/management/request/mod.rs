//! Reading a request, and writing its response.

pub mod audit;
pub mod call;
pub mod host;
pub mod json;
pub mod listing;
pub mod login;
pub mod rates;
pub mod response;
pub mod url;
