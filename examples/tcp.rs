//! A cluster that any Kafka client on this machine can connect to, for manual tests. The brokers
//! are those of the tab, with storage in memory. `cargo run --example tcp -- [BROKERS [PORT
//! [NAME=VALUE...]]]` prints the bootstrap address and runs until you stop it. By default there are
//! 3 brokers, on ports from 19092 on.

#[cfg(not(target_arch = "wasm32"))]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = std::env::args().skip(1);
    let brokers = arguments.next().map_or(Ok(3), |count| count.parse())?;
    let port = arguments.next().map_or(Ok(19092), |port| port.parse())?;
    let mut builder = tabmq::TcpCluster::builder().brokers(brokers).port(port);
    for config in arguments {
        let (name, value) = config
            .split_once('=')
            .ok_or("a config must be NAME=VALUE")?;
        builder = builder.config(name, value);
    }
    let cluster = builder.start()?;
    println!("{}", cluster.bootstrap_servers());
    loop {
        std::thread::park();
    }
}

// `cargo test` builds the examples for every target.
#[cfg(target_arch = "wasm32")]
fn main() {}
