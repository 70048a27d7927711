//! Bytes as short text for people, and the bounded buffer in which decoders collect them.

use netsplit::internal::viewer::cut;

/// The max number of characters of a text.
pub(super) const LONGEST: usize = 100;
/// The max number of bytes that are kept of a line or a message.
pub(super) const KEPT: usize = 512;

/// A larger number is no length prefix.
const MAX_FRAME: u64 = 1 << 24;

pub(super) fn size(bytes: u64) -> String {
    if bytes == 1 { "1 byte".to_string() } else { format!("{bytes} bytes") }
}

/// Returns the beginning of `bytes` on one line, or `None` if they are binary.
pub(super) fn plain(bytes: &[u8]) -> Option<String> {
    let head = &bytes[..bytes.len().min(KEPT)];
    let text = match str::from_utf8(head) {
        Ok(text) => text,
        // The last character is cut off.
        Err(error) if error.error_len().is_none() && error.valid_up_to() > 0 => {
            head.utf8_chunks().next()?.valid()
        }
        Err(_) => return None,
    };
    let is_text = text.chars().all(|c| !c.is_control() || c.is_ascii_whitespace());
    is_text.then(|| cut(&text.split_whitespace().collect::<Vec<_>>().join(" "), LONGEST))
}

/// Returns the beginning of `bytes` on one line, or else their number.
pub(super) fn shown(bytes: &[u8]) -> String {
    plain(bytes).unwrap_or_else(|| format!("({})", size(bytes.len() as u64)))
}

/// Returns the first line of text in quotes, or `None` for binary data.
pub(super) fn first_line(bytes: &[u8]) -> Option<String> {
    plain(bytes)?;
    let line = bytes.trim_ascii_start().split(|byte| *byte == b'\n').next()?;
    Some(format!("\"{}\"", plain(line)?))
}

/// Returns the first line of text in quotes, also after a length prefix, or else the size of the binary data.
pub(crate) fn describe(bytes: &[u8]) -> String {
    let text = first_line(bytes).or_else(|| frames(bytes).into_iter().find_map(first_line));
    text.unwrap_or_else(|| size(bytes.len() as u64))
}

/// Returns the first message for each length prefix that the bytes can begin with: of either byte order, or a varint.
fn frames(bytes: &[u8]) -> Vec<&[u8]> {
    let number =
        |prefix: &mut dyn Iterator<Item = &u8>| prefix.fold(0, |sum, byte| sum << 8 | u64::from(*byte));
    let fixed = [8, 4, 2, 1].into_iter().filter_map(|width| bytes.get(..width));
    let fixed = fixed.flat_map(move |prefix| {
        [number(&mut prefix.iter()), number(&mut prefix.iter().rev())].map(|length| (prefix.len(), length))
    });
    let varint = match *bytes {
        [low @ 0x80..=0xff, high @ 0..=0x7f, ..] => Some((2, u64::from(high) << 7 | u64::from(low & 0x7f))),
        _ => None,
    };

    // A prefix can count itself. A short one is only believed if it fits, because any bytes look like one.
    let prefixes = Vec::from_iter(fixed.chain(varint));
    let fits =
        |(width, length): &&(usize, u64)| [bytes.len() - width, bytes.len()].contains(&(*length as usize));
    let whole = prefixes.iter().filter(fits).map(|(width, _)| &bytes[*width..]);

    // More messages may follow, or the rest of this one.
    let long = prefixes.iter().filter(|(width, length)| *width >= 4 && *length < MAX_FRAME);
    let first = long.map(|(width, length)| &bytes[*width..bytes.len().min(width + *length as usize)]);
    whole.chain(first).filter(|message| !message.is_empty()).collect()
}

/// The beginning of a line or a message that may span segments.
#[derive(Clone, Debug, Default)]
pub(super) struct Head(Vec<u8>);

impl Head {
    /// Consumes bytes up to a newline. Returns the line without its end, once it is complete.
    pub(super) fn line(&mut self, bytes: &mut &[u8]) -> Option<Vec<u8>> {
        let end = bytes.iter().position(|byte| *byte == b'\n');
        self.keep(&bytes[..end.unwrap_or(bytes.len())]);
        *bytes = end.map_or(&[], |end| &bytes[end + 1..]);
        let mut line = end.map(|_| std::mem::take(&mut self.0))?;
        line.pop_if(|byte| *byte == b'\r');
        Some(line)
    }

    /// Consumes up to `left` bytes, and counts them down. Returns the message once it is complete.
    pub(super) fn counted(&mut self, bytes: &mut &[u8], left: &mut u64) -> Option<Vec<u8>> {
        self.keep(advance(bytes, left));
        (*left == 0).then(|| std::mem::take(&mut self.0))
    }

    /// Consumes bytes until it has `length` of them, and then returns them.
    pub(super) fn exactly(&mut self, bytes: &mut &[u8], length: usize) -> Option<Vec<u8>> {
        self.counted(bytes, &mut (length.saturating_sub(self.0.len()) as u64))
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    fn keep(&mut self, bytes: &[u8]) {
        self.0.extend(&bytes[..bytes.len().min(KEPT - self.0.len())]);
    }
}

/// Consumes and returns up to `left` bytes, and counts them down.
pub(super) fn advance<'b>(bytes: &mut &'b [u8], left: &mut u64) -> &'b [u8] {
    let taken;
    (taken, *bytes) = bytes.split_at((*left).min(bytes.len() as u64) as usize);
    *left -= taken.len() as u64;
    taken
}

pub(super) fn number<T: std::str::FromStr>(digits: &[u8]) -> Option<T> {
    str::from_utf8(digits).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::describe;

    #[test]
    fn text_is_shown_after_a_length_prefix() {
        for prefix in [
            &[0, 0, 0, 5][..],
            &[5, 0, 0, 0],
            &[0, 0, 0, 9],
            &[0, 5],
            &[5],
            &[0, 0, 0, 0, 0, 0, 0, 5],
            &[0, 0, 9, 0],
        ] {
            assert_eq!(describe(&[prefix, b"hello"].concat()), "\"hello\"", "{prefix:?}");
        }
        assert_eq!(describe(b"\0\0\0\x02ab\0\0\0\x02cd"), "\"ab\"");
        assert!(describe(&[&[0xc8, 1][..], &[b'x'; 200]].concat()).starts_with("\"xxx"));

        assert_eq!(describe(b"\x01\x07hello"), "7 bytes");
        assert_eq!(describe(b"\0\0\0\x02\x01\x02"), "6 bytes");
    }
}
