//! Reports the tabs and workers that have open transactions, for
//! `www/sdk/tabs/abandoned-transactions.js`.

use std::cell::RefCell;

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedSet;
use tabmq_broker::Broker;

use super::BrokerHost;
use super::page::Page;

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// Aborts the open transactions of these tabs and workers.
    #[wasm_bindgen(js_name = setEndedHosts)]
    pub fn set_ended_hosts(&self, hosts: Vec<String>) {
        self.inner
            .turn(|broker, now| broker.set_ended_hosts(now, hosts));
    }
}

/// Tells the page once of each tab or worker that has an open transaction.
#[derive(Default)]
pub(crate) struct HostReport {
    reported: RefCell<SortedSet<String>>,
}

impl HostReport {
    /// Reports the producer's host if `event` shows an open transaction. A coordinator also emits
    /// that event for each transaction that it has loaded.
    pub(crate) fn follow(&self, event: &ClusterEvent, broker: &Broker, page: &Page) {
        if let ClusterEvent::TransactionState {
            id,
            state: "Ongoing",
            ..
        } = event
            && let Some(host) = broker.producer_host(id)
            && self.reported.borrow_mut().insert(host.to_owned())
        {
            page.post_report("producerHost", &host);
        }
    }
}
