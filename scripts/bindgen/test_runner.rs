//! wasm-bindgen's test runner, without TLS: it talks only to a WebDriver on this machine.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    Ok(wasm_bindgen_cli::wasm_bindgen_test_runner::run_cli_with_args(std::env::args_os())?)
}
