//! Finds the addresses in HTML inside Markdown, such as `<img src="a.png" width="300">`.

/// Replaces the values of `src`, `href`, `data` and `poster`, and removes comments, which are the author's notes.
///
/// `address` gets a value and the number of lines before it.
pub(super) fn with_addresses(html: &str, address: &mut dyn FnMut(&str, usize) -> Option<String>) -> String {
    let (mut done, mut rest, mut is_in_tag) = (String::new(), html, false);
    while let Some(found) = rest.find(['<', '>', '=']) {
        done += &rest[..found];
        if let Some(comment) = rest[found..].strip_prefix("<!--") {
            rest = comment.split_once("-->").map_or("", |(_, after)| after);
            continue;
        }

        // The text of a script has no tags.
        if let Some((code, _)) = rest[found..]
            .split_once("</script")
            .filter(|_| is_in_tag && rest[found..].starts_with('>') && is_in_script_tag(&done))
        {
            done += code;
            rest = &rest[found + code.len()..];
            is_in_tag = false;
            continue;
        }

        let name = rest[..found].split_whitespace().last().unwrap_or_default().to_ascii_lowercase();
        let (mark, after) = rest[found..].split_at(1);
        done += mark;
        rest = after;
        if mark != "=" {
            is_in_tag = mark == "<" && rest.starts_with(|c: char| c.is_ascii_alphabetic());
        } else if is_in_tag {
            let [before, value, after] = split_value(rest);
            let lines = html[..html.len() - rest.len()].matches('\n').count();
            let is_address = ["src", "href", "data", "poster"].contains(&&*name);
            let replaced = if is_address { address(&value.replace("&amp;", "&"), lines) } else { None };
            done.extend([before, replaced.as_deref().unwrap_or(value)]);
            rest = after;
        }
    }
    done + rest
}

fn is_in_script_tag(before: &str) -> bool {
    before.rsplit_once('<').is_some_and(|(_, tag)| tag.starts_with("script"))
}

/// Splits the text after `=` around the value, which has no quotes then.
fn split_value(text: &str) -> [&str; 3] {
    let quote = text.trim_start().chars().next().filter(|c| ['"', '\''].contains(c));
    let (before, rest) = text.split_at(text.len() - text.trim_start().len() + usize::from(quote.is_some()));
    let is_end = |c: char| quote.map_or(c.is_whitespace() || c == '>', |quote| c == quote);
    let (value, after) = rest.split_at(rest.find(is_end).unwrap_or(rest.len()));
    [before, value, after]
}
