//! Protects the file that a flag such as `--trace` names. No list says who wrote it, so its first bytes must tell.

use super::written::Written;
use anyhow::{Result, ensure};
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// A sign is among so many bytes at the start of a file. In a PNG, it follows the palette.
const START: u64 = 2_048;

/// Fails if the file of a `flag` exists, and is not an earlier output of this `kind`. Such a file has one of the `signs`.
pub(crate) fn refuse(flag: &str, path: &Path, kind: &str, signs: &[&[u8]]) -> Result<()> {
    // Devices, pipes and empty files lose nothing.
    if !path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0) {
        return Ok(());
    }

    // A file that cannot be read has no sign.
    let mut start = Vec::new();
    let _ = File::open(path).and_then(|file| file.take(START).read_to_end(&mut start));
    let has_sign = signs.iter().any(|sign| start.windows(sign.len()).any(|window| window == *sign));

    // The figures of `--out` begin like diagrams.
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_result = Written::read(path.parent().unwrap_or(path)).is_ok_and(|written| written.lists(&name));
    ensure!(
        has_sign && !is_result,
        "{flag} {}: the file exists and is not {kind}; choose another name",
        path.display()
    );
    Ok(())
}
