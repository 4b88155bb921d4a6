//! The app of tabs.test.mjs. Each tab sends the fragment of its address, and shows all records in
//! its title.

#[cfg(target_arch = "wasm32")]
fn main() {
    use tabmq::{Cluster, Error, Record};
    use wasm_bindgen::prelude::*;

    #[wasm_bindgen]
    extern "C" {
        type Document;
        #[wasm_bindgen(method, setter)]
        fn set_title(this: &Document, title: &str);
        #[wasm_bindgen(method, getter, js_name = URL)]
        fn url(this: &Document) -> String;
        #[wasm_bindgen(thread_local_v2, js_name = document)]
        static DOCUMENT: Document;
        #[wasm_bindgen(thread_local_v2, js_name = givenCluster)]
        static GIVEN: Option<JsValue>;
    }

    // tabs.test.mjs writes this file. wasm-bindgen imports a function without arguments in another
    // way.
    #[wasm_bindgen(raw_module = "./own.js")]
    extern "C" {
        fn opened(cluster: &JsValue, tab: &str);
        fn work();
    }

    // The engine has exports with these names.
    #[wasm_bindgen(js_name = deleteDatabase)]
    pub fn delete_database() {}
    #[wasm_bindgen]
    pub struct BrokerHost;

    async fn run(tab: &str) -> Result<(), Error> {
        let cluster = match GIVEN.with(Clone::clone) {
            Some(given) => Cluster::from_js(given)?,
            None => {
                Cluster::builder("shop")
                    .brokers(3)
                    .topic("orders", 1)
                    .open()
                    .await?
            }
        };
        opened(cluster.as_js(), tab);
        cluster
            .producer()
            .send(Record::to("orders").value(tab))
            .await?;
        let mut consumer = cluster
            .consumer(tab)
            .from_beginning()
            .subscribe(["orders"])
            .await?;
        let mut seen = std::collections::BTreeMap::new();
        while let Some(message) = consumer.next().await {
            let message = message?;
            seen.insert(message.offset, message.text().into_owned());
            let title = Vec::from_iter(seen.values().cloned()).join(" ");
            DOCUMENT.with(|document| document.set_title(&title));
            work();
            consumer.commit(&message).await.ok();
        }
        Ok(())
    }

    // A worker has no document, so this would end a broker that ran `main`.
    let url = DOCUMENT.with(Document::url);
    wasm_bindgen_futures::spawn_local(async move {
        if let Err(error) = run(url.rsplit('#').next().unwrap()).await {
            DOCUMENT.with(|document| document.set_title(&format!("{:?}: {error}", error.kind())));
        }
    });
}

// `cargo test` builds the examples for every target.
#[cfg(not(target_arch = "wasm32"))]
fn main() {}
