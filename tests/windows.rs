//! Lets a test expect one text on all systems.

/// Returns a report of Windows as Linux prints it: with slashes in paths, and with replay lines for a POSIX shell.
pub fn as_on_linux(report: &str) -> String {
    if !cfg!(windows) {
        return report.to_string();
    }
    let lines = report.split('\n').map(|line| posix_line(line).unwrap_or(line.to_string()));
    Vec::from_iter(lines).join("\n").replace('\\', "/")
}

/// Translates `try { $env:A='1'; command } finally { $env:A=$null }`.
fn posix_line(line: &str) -> Option<String> {
    let (start, block) = line.split_once("try { ")?;
    let (mut command, _) = block.rsplit_once(" } finally { ")?;

    let mut posix = start.to_string();
    while let Some(rest) = command.strip_prefix("$env:") {
        let (name, rest) = rest.split_once("='")?;
        let (value, rest) = rest.split_once("'; ")?;
        let quote = if value.contains(' ') { "'" } else { "" };
        posix += &format!("{name}={quote}{value}{quote} ");
        command = rest;
    }
    Some(posix + command)
}
