//! Gives JMS a virtual host of its own, for a host whose JMS clients need no login while all others
//! do.
//!
//! The choice is made once, after loading, and depends only on the stored data. A later run
//! therefore finds the destinations whatever its logins are.

use crate::jms::{Address, OWN_VHOST, VHOST};
use crate::{Queues, VhostSpec};

impl Queues {
    /// Creates JMS's virtual host, unless `/` has data of JMS or the name is taken. Call it before
    /// any client connects.
    pub fn separate_jms(&mut self) {
        if self.vhost(OWN_VHOST).is_none() && !self.has_shared_jms_data() {
            let description = "ActiveMQ's destinations, whose ports may ask for no login".into();
            let spec = VhostSpec {
                description,
                tags: vec![OWN_VHOST.into()],
                ..VhostSpec::default()
            };
            self.jms.has_own_vhost = self.put_vhost(OWN_VHOST, spec).is_ok();
        }
    }

    /// True if JMS reaches only a virtual host that was made for it.
    pub fn is_jms_separate(&self) -> bool {
        self.jms.has_own_vhost && self.has_jms_vhost()
    }

    /// The virtual host of all destinations.
    pub fn jms_vhost(&self) -> &'static str {
        self.jms.vhost()
    }

    pub(in crate::calls) fn choose_jms_vhost(&mut self) {
        self.jms.has_own_vhost = self.has_jms_vhost() && !self.has_shared_jms_data();
    }

    /// True if JMS's virtual host exists. Its tag distinguishes it from a user's with the same
    /// name.
    fn has_jms_vhost(&self) -> bool {
        self.vhost(OWN_VHOST)
            .is_some_and(|spec| spec.tags.iter().any(|tag| tag == OWN_VHOST))
    }

    /// True if `/` has messages or subscriptions that JMS clients would miss elsewhere.
    fn has_shared_jms_data(&self) -> bool {
        self.queues
            .values()
            .filter(|queue| &*queue.vhost == VHOST)
            .any(|queue| {
                Address::of_queue(&queue.name)
                    .is_none_or(|address| address.virtual_topic().is_some())
                    || queue.ready.iter().any(|entry| entry.is_jms)
                    || queue.leaving.iter().any(|leaving| leaving.entry.is_jms)
            })
    }
}
