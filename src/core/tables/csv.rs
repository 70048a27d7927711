//! Writes the cells of CSV files.

/// Writes `text` as a CSV cell, with quotes if it needs them.
///
/// Text that a spreadsheet would take for a formula, such as `=1+1`, gets a leading apostrophe. So does text that already has
/// one before a formula, so that readers can undo this.
pub fn csv_cell(text: &str) -> String {
    let is_number = text.parse::<f64>().is_ok_and(f64::is_finite);
    let is_formula = text.trim_start_matches('\'').starts_with(['=', '+', '-', '@', '\t', '\r']);
    let apostrophe = if is_formula && !is_number { "'" } else { "" };
    match text.contains([',', '"', '\n', '\r']) {
        true => format!("\"{apostrophe}{}\"", text.replace('"', "\"\"")),
        false => format!("{apostrophe}{text}"),
    }
}

#[cfg(test)]
mod tests {
    use super::csv_cell;

    #[test]
    fn text_is_no_formula_and_numbers_stay_numbers() {
        for (text, cell) in [
            ("=1+1", "'=1+1"),
            ("@x", "'@x"),
            ("+a", "'+a"),
            ("-5ms", "'-5ms"),
            ("-inf", "'-inf"),
            ("\tx", "'\tx"),
            ("\rx", "\"'\rx\""),
            ("=a,\"b\"", "\"'=a,\"\"b\"\"\""),
            ("'=1+1", "''=1+1"),
            ("'quoted'", "'quoted'"),
            ("-5", "-5"),
            ("+2.5e-3", "+2.5e-3"),
            ("5-3", "5-3"),
            ("", ""),
        ] {
            assert_eq!(csv_cell(text), cell, "{text:?}");
            // A reader drops one apostrophe before a formula.
            let inner = cell.strip_prefix('"').and_then(|cell| cell.strip_suffix('"')).unwrap_or(cell);
            let read = inner.replace("\"\"", "\"");
            let formula = read.trim_start_matches('\'').starts_with(['=', '+', '-', '@', '\t', '\r']);
            let value = read.strip_prefix('\'').filter(|_| formula).unwrap_or(&read);
            assert_eq!(value, text);
        }
    }
}
