//! Reading a request, and writing its response.

pub mod audit;
pub mod call;
pub mod json;
pub mod listing;
pub mod login;
pub mod response;
pub mod url;
