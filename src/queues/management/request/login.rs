//! Who sends a request, and what the user's tags allow.
//!
//! | tag | may |
//! |---|---|
//! | `management` | use the virtual hosts in which the user has permissions, and see the user's own connections |
//! | `policymaker` | also manage the policies and shovels of these, and global parameters |
//! | `monitoring` | as `management`, and also see the node, all connections, and the totals of all virtual hosts |
//! | `administrator` | all of that, manage virtual hosts, users, permissions and definitions, and close any connection |

use tabmq_queues::{Name, Queues};

use crate::request::response::{Reply, Response, not_authorised};

/// The user who has sent a request.
pub(crate) struct Caller {
    /// `None` for the program that runs the server.
    pub user: Option<Name>,
    pub tags: Vec<String>,
}

impl Caller {
    pub(crate) fn log_in(login: Option<&(String, String)>, queues: &Queues) -> Reply<Self> {
        let Some((name, password)) = login else {
            return Ok(Self {
                user: None,
                tags: vec!["administrator".into()],
            });
        };
        let user = queues
            .user(name)
            .filter(|_| queues.authenticate(name, password.as_bytes()));
        let user = user.ok_or_else(|| Response::error(401, "not_authorized", "Not_Authorized"))?;
        let caller = Self {
            user: Some(name.as_str().into()),
            tags: user.tags.clone(),
        };
        let may = caller.is_monitor() || caller.is_policymaker() || caller.has("management");
        allowed(may, "Not management user").map(|()| caller)
    }

    pub(crate) fn is_administrator(&self) -> bool {
        self.has("administrator")
    }

    pub(crate) fn is_monitor(&self) -> bool {
        self.is_administrator() || self.has("monitoring")
    }

    pub(crate) fn is_policymaker(&self) -> bool {
        self.is_administrator() || self.has("policymaker")
    }

    /// True if the caller has permissions in this virtual host.
    pub(crate) fn has_access(&self, vhost: &str, queues: &Queues) -> bool {
        self.user
            .as_ref()
            .is_none_or(|user| queues.permission(vhost, user).is_some())
    }

    /// True if this is the caller's name.
    pub(crate) fn is(&self, user: &str) -> bool {
        self.user.as_deref() == Some(user)
    }

    fn has(&self, tag: &str) -> bool {
        self.tags.iter().any(|own| own == tag)
    }
}

/// Refuses with this reason unless the caller may.
pub(crate) fn allowed(may: bool, reason: &str) -> Reply<()> {
    if may {
        Ok(())
    } else {
        Err(not_authorised(reason))
    }
}
