//! The page of a sweep, which opens its runs in an embedded trace viewer. `web/sweep/data.js` describes its JSON.

use super::{Page, Run, script};
use crate::base::mask::masked;
use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine};
use miniz_oxide::deflate::compress_to_vec_zlib;
use std::sync::LazyLock;

const MODULES: [&str; 6] = [
    include_str!("web/view/dom.js"),
    include_str!("web/sweep/data.js"),
    include_str!("web/sweep/dialog.js"),
    include_str!("web/sweep/figure.js"),
    include_str!("web/sweep/table.js"),
    include_str!("web/sweep/main.js"),
];

/// Returns the page with this JSON, as an HTML document that needs no other file.
pub fn sweep_page(data: &str) -> String {
    // A sweep asks for the size of its page before it fills it.
    static VIEWER: LazyLock<String> = LazyLock::new(|| format!("\"{}\"", packed(&Page::default().to_html())));
    include_str!("web/sweep/index.html")
        .replace("/* style */", concat!(include_str!("web/base.css"), include_str!("web/sweep/style.css")))
        .replace("/* script */", &script(&MODULES))
        .replace("/* viewer */", &VIEWER)
        .replace("/* data */", &masked(data).replace('<', "\\u003c"))
}

/// Returns the JSON of a run as the page of a sweep embeds it.
pub fn packed_run(run: &Run) -> String {
    packed(&run.to_json())
}

/// Returns a text compressed with zlib, in Base64.
fn packed(text: &str) -> String {
    const LEVEL: u8 = 3;
    base64(&compress_to_vec_zlib(text.as_bytes(), LEVEL))
}

/// Encodes bytes for `atob`, which needs no padding.
pub fn base64(bytes: &[u8]) -> String {
    BASE64_STANDARD_NO_PAD.encode(bytes)
}
