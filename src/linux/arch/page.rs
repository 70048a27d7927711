//! The bounds of the page with the clocks. The assembly of each architecture defines its symbols.

unsafe extern "C" {
    static netsplit_page: u8;
    static netsplit_end: u8;
}

/// Returns the start and the length of the page's initial content.
pub(crate) fn content() -> (*const u8, usize) {
    (&raw const netsplit_page, offset_of(&raw const netsplit_end) as usize)
}

pub(super) fn offset_of(symbol: *const u8) -> u64 {
    symbol as u64 - &raw const netsplit_page as u64
}
