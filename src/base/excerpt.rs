//! Keeps errors short, although they quote inputs of any length.

/// The most bytes of an error's message.
pub const MESSAGE_BYTES_MAX: usize = 1000;

/// The text, without its middle if it has more than `bytes_max` bytes. Its end stays, because an
/// error's reason often follows what it quotes.
pub fn excerpt(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        return text.to_owned();
    }
    let half = bytes_max.saturating_sub('…'.len_utf8()) / 2;
    let start = &text[..text.floor_char_boundary(half)];
    let end = &text[text.ceil_char_boundary(text.len() - half)..];
    [start, "…", end].concat()
}

/// An error's message within [`MESSAGE_BYTES_MAX`].
pub fn short_message(message: &str) -> String {
    excerpt(message, MESSAGE_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::excerpt;

    #[test]
    fn a_long_text_loses_its_middle_between_characters() {
        assert_eq!(excerpt("0123456789", 10), "0123456789");
        assert_eq!(excerpt("0123456789", 9), "012…789");
        assert_eq!(excerpt("가나다라마", 13), "가…마");
    }
}
