//! A form sends orders to a topic, and a consumer lists them. Several tabs share the orders between
//! them.

use tabmq::{Cluster, Producer, Record};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{Document, Element, Event, HtmlInputElement};

fn main() {
    spawn_local(async { report(run().await) });
}

async fn run() -> Result<(), tabmq::Error> {
    let cluster = Cluster::builder("shop")
        .brokers(3)
        .topic("orders", 3)
        .open()
        .await?;
    let mut consumer = cluster
        .consumer("billing")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    enable_form(cluster.producer());
    element("status").set_text_content(Some("Ready."));

    while let Some(message) = consumer.next().await {
        let message = message?;
        let item = document().create_element("li").unwrap_throw();
        item.set_text_content(Some(&format!(
            "{} (partition {})",
            message.text(),
            message.partition
        )));
        element("billed").append_child(&item).unwrap_throw();
        // If the commit fails, the group gets the order again.
        report(consumer.commit(&message).await);
    }
    Ok(())
}

fn enable_form(producer: Producer) {
    let submit = Closure::<dyn Fn(Event)>::new(move |event: Event| {
        event.prevent_default();
        let order = element("order")
            .unchecked_into::<HtmlInputElement>()
            .value();
        let sent = producer.send(Record::to("orders").key(&order).value(&order));
        spawn_local(async { report(sent.await) });
    });
    element("form")
        .add_event_listener_with_callback("submit", submit.into_js_value().unchecked_ref())
        .unwrap_throw();
    element("send").remove_attribute("disabled").unwrap_throw();
}

fn report<T>(result: Result<T, tabmq::Error>) {
    if let Err(error) = result {
        element("status").set_text_content(Some(&error.to_string()));
    }
}

fn document() -> Document {
    web_sys::window()
        .and_then(|window| window.document())
        .unwrap_throw()
}

fn element(id: &str) -> Element {
    document().get_element_by_id(id).unwrap_throw()
}
