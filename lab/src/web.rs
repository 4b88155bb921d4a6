//! The Lab's WebAssembly bindings. Arguments and results are JSON text. An error is thrown as the
//! JSON of an `InputError`.

use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::input::{InputError, parse};
use crate::lesson::Lesson;
use crate::run::Run;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = console)]
    fn error(text: &str);
}

#[wasm_bindgen(start)]
fn start() {
    std::panic::set_hook(Box::new(|panic| error(&panic.to_string())));
}

impl From<InputError> for JsValue {
    fn from(error: InputError) -> Self {
        json!(error).to_string().into()
    }
}

#[wasm_bindgen]
pub struct LabRun(Run);

#[wasm_bindgen]
impl LabRun {
    #[wasm_bindgen(constructor)]
    pub fn new(script: &str) -> Result<LabRun, InputError> {
        Run::open(&parse(script)?).map(Self)
    }

    pub fn rules() -> String {
        crate::rules::rules().to_string()
    }

    pub fn fork(&self) -> LabRun {
        Self(self.0.clone())
    }

    pub fn call(&mut self, call: &str) -> Result<String, InputError> {
        Ok(self.0.call(&parse(call)?)?.to_string())
    }
}

/// Plays a lesson's runs, and returns their outcomes if they are what the lesson says.
#[wasm_bindgen(js_name = playLesson)]
pub fn play_lesson(text: &str) -> Result<String, InputError> {
    let lesson = Lesson::read(text)?;
    let outcomes = lesson.play()?;
    lesson.confirm(&outcomes)?;
    Ok(json!(outcomes).to_string())
}
