//! `wasm-bindgen --target web`, with only the options that scripts/lib/wasm.mjs uses.

use std::{env, error::Error};

use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let mut bindgen = Bindgen::new();
    bindgen.typescript(true).omit_default_module_path(false);
    let mut out_dir = None;
    let mut args = env::args().skip(1);
    while let Some(arg) = args.next() {
        match arg.split_once('=').unwrap_or((&arg, "")) {
            ("--version", "") => {
                println!("tabmq-bindgen {}", env!("CARGO_PKG_VERSION"));
                return Ok(());
            }
            ("--target", "web") => _ = bindgen.web(true)?,
            ("--out-dir", dir) => out_dir = Some(dir.to_owned()),
            ("--out-name", name) => _ = bindgen.out_name(name),
            ("--omit-default-module-path", "") => _ = bindgen.omit_default_module_path(true),
            ("--remove-name-section", "") => _ = bindgen.remove_name_section(true),
            ("--remove-producers-section", "") => _ = bindgen.remove_producers_section(true),
            _ if arg.starts_with('-') => return Err(format!("unknown option {arg}").into()),
            _ => _ = bindgen.input_path(&arg),
        }
    }
    Ok(bindgen.generate(out_dir.ok_or("--out-dir=FOLDER is missing")?)?)
}
