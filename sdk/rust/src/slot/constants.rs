//! Writes a game's constants into its manifest, at compile time.

/// Joins texts like `concat!`, and replaces the names of some constants by their values. The
/// constants are whole numbers that are not negative.
///
/// ```
/// const MAX_WIN_X: i64 = 5000;
/// const MODE: &str = edgereel::with_constants!([MAX_WIN_X], r#"{"id":0,"#, r#""max_win_x":MAX_WIN_X}"#);
/// assert_eq!(MODE, r#"{"id":0,"max_win_x":5000}"#);
/// ```
#[macro_export]
macro_rules! with_constants {
    ([$($name:ident),+ $(,)?], $($text:expr),+ $(,)?) => {{
        const FILLED_TEXT: &str = concat!($($text),+);
        const FILLED_NAMES: &[(&str, u64)] = &[$((stringify!($name), $name as u64)),+];
        const FILLED_BYTES: &[u8; $crate::slot::fill_in::<0>(FILLED_TEXT, FILLED_NAMES).1] = &$crate::slot::fill_in(FILLED_TEXT, FILLED_NAMES).0;
        $crate::slot::filled_text(FILLED_BYTES)
    }};
}

/// Returns the first N bytes of a text in which names are replaced by numbers, and its whole length.
pub const fn fill_in<const N: usize>(text: &str, constants: &[(&str, u64)]) -> ([u8; N], usize) {
    let (text, mut filled, mut from, mut length) = (text.as_bytes(), [0; N], 0, 0);
    while from < text.len() {
        let mut i = 0;
        while i < constants.len() && !is_word(text, from, constants[i].0.as_bytes()) {
            i += 1;
        }
        let mut power = 1;
        while i < constants.len() && constants[i].1 / power >= 10 {
            power *= 10;
        }
        while power > 0 {
            if length < N {
                filled[length] = if i < constants.len() { b'0' + (constants[i].1 / power % 10) as u8 } else { text[from] };
            }
            (length, power) = (length + 1, power / 10);
        }
        from += if i < constants.len() { constants[i].0.len() } else { 1 };
    }
    (filled, length)
}

/// Converts the result of `fill_in`.
pub const fn filled_text(bytes: &[u8]) -> &str {
    match core::str::from_utf8(bytes) {
        Ok(text) => text,
        Err(_) => panic!("the text is not UTF-8"),
    }
}

/// Reports whether a word starts at a position of a text, and is not part of a longer one.
const fn is_word(text: &[u8], at: usize, word: &[u8]) -> bool {
    let mut i = 0;
    while i < word.len() && at + i < text.len() && text[at + i] == word[i] {
        i += 1;
    }
    i == word.len() && !is_in_word(text, at.wrapping_sub(1)) && !is_in_word(text, at + i)
}

const fn is_in_word(text: &[u8], at: usize) -> bool {
    at < text.len() && (text[at].is_ascii_alphanumeric() || text[at] == b'_')
}
