//! Names of new files that do not mean what they say.

use super::terminal::warn_once;
use anyhow::{Result, bail};
use std::path::{Component, Path};

/// Fails if Windows cannot create a file or a directory at this path.
pub(super) fn check(path: &Path) -> Result<()> {
    if path.starts_with("~") && !Path::new("~").exists() {
        let path = path.display();
        warn_once(&format!(
            "{path}: the shell has not expanded ~, so it is a directory of that name; write $HOME"
        ));
    }

    for component in path.components() {
        if cfg!(windows)
            && let Component::Normal(name) = component
            && let Some(problem) = problem_on_windows(&name.to_string_lossy())
        {
            bail!("{}: {problem}; choose another name", path.display());
        }
    }
    Ok(())
}

fn problem_on_windows(name: &str) -> Option<String> {
    // A colon gives no error: it hides the content in a stream of another file.
    if let Some(sign) = name.chars().find(|sign| "<>:\"|?*".contains(*sign)) {
        return Some(format!("Windows allows no {sign} in the name of a file"));
    }

    let stem = name.split('.').next()?.to_uppercase();
    let is_port =
        matches!(stem.as_bytes(), [b'C', b'O', b'M', b'1'..=b'9'] | [b'L', b'P', b'T', b'1'..=b'9']);
    let is_device = is_port || ["AUX", "CON", "NUL", "PRN"].contains(&stem.as_str());
    is_device.then(|| format!("Windows reserves the name {stem} for a device"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_and_some_signs_are_no_names_on_windows() {
        for name in ["con", "Aux.svg", "com3.a.b", "10:30.svg", "p*"] {
            assert!(problem_on_windows(name).is_some(), "{name}");
        }
        for name in ["consensus", "com10", "a.con", ".netsplit", "it's 5 %"] {
            assert_eq!(problem_on_windows(name), None);
        }
    }
}
