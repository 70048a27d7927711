//! Converts the definition of latency in saved runs, which had only a label up to engine 10.

pub(crate) fn includes_processing(label: &str) -> bool {
    label == "publish to confirmation of processing"
}
