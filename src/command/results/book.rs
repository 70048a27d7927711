//! The pages of the manual for mdBook, whose output is the directory `book` of the site that `.ci/site` builds.

use super::markdown::{parse, playground};
use super::url;
use pulldown_cmark::{Event, Tag, TagEnd};

/// Returns a page of `docs/` with links to the lessons and the playground. A link to another file of the repository becomes its text.
pub fn book_chapter(markdown: &str) -> String {
    let events = parse(markdown);
    let mut chapter = markdown.to_string();

    // From the end, so that the earlier places stay valid.
    for (index, (event, link)) in events.iter().enumerate().rev() {
        let Event::Start(Tag::Link { dest_url, .. }) = event else { continue };
        let Some(outside) = dest_url.strip_prefix("../") else { continue };

        let inside = events[index + 1..].iter().take_while(|(event, _)| *event != Event::End(TagEnd::Link));
        let end = inside.map(|(_, place)| place.end).max().unwrap_or(link.start + 1);
        let text = &markdown[link.start + 1..end];
        let replacement = match lesson(outside) {
            Some(address) => format!("[{text}](../{address})"),
            None => text.to_string(),
        };
        chapter.replace_range(link.clone(), &replacement);
    }
    playground::with_built_in_links(&chapter, &format!("../{}", playground::PAGE))
}

/// Returns the address on the site for a file of the repository, if that is a lesson.
fn lesson(address: &str) -> Option<String> {
    let (path, anchor) = url::split(address);
    let name = path.strip_prefix("reports/")?.trim_start_matches("studies/").strip_suffix(".md")?;
    let name = if name == "README" { "index" } else { name };
    Some(format!("{name}.html{anchor}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_out_of_the_manual_lead_to_lessons_or_become_text() {
        let page = "[*A* b](../reports/studies/raft.md#c), [`d`](../src/d.rs), [e], [f](f.md)\n\n[e]: ../reports/README.md\n";
        assert!(
            book_chapter(page).starts_with("[*A* b](../raft.html#c), `d`, [e](../index.html), [f](f.md)\n")
        );
    }
}
