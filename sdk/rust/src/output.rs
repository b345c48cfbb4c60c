//! The output of a step.

use crate::{Refusal, MAX_PRESENTATION, MAX_STATE};

const HEADER: usize = 32;

/// Size of the block's output area. It exceeds the largest valid output, so a
/// short write past the limit stays in bounds.
pub(crate) const SIZE: usize = 49152;
/// The longest text that is copied without a loop. To avoid branches, appends write
/// first and clamp the position afterwards. They may write past the output limit,
/// but never past the block.
const SHORT: usize = 40;
/// Most names in a list.
const LIST: usize = 1024;
const _: () = assert!(HEADER + MAX_STATE + MAX_PRESENTATION + 1 + (LIST + 2) * NAME + 2 * SHORT <= SIZE);

/// The output of a step. Write the state first, if the round stays open, and then
/// the presentation. If either exceeds its size limit, the step ends as an
/// incident.
pub struct Output<'a> {
    bytes: &'a mut [u8; SIZE],
    at: usize,   // at most stop
    stop: usize, // one past the limit; `at` stays here after an overflow
    state: usize,
}

/// A JSON string of at most 12 bytes. For fast copying it is stored with its
/// quotes and a comma, and its length in the last byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C, align(8))]
pub struct Name([u8; NAME]);

const NAME: usize = 16;

impl Name {
    /// Creates a name, without escaping it. Meant for constants; panics above 12 bytes.
    pub const fn new(s: &str) -> Name {
        let (from, mut text, mut i) = (s.as_bytes(), [0; NAME], 0);
        text[0] = b'"';
        while i < from.len() {
            text[i + 1] = from[i];
            i += 1;
        }
        text[i + 1] = b'"';
        text[i + 2] = b',';
        assert!(i + 3 < NAME);
        text[NAME - 1] = i as u8 + 2;
        Name(text)
    }
}

/// Hides the slice's origin from the optimizer, so that reads use offsets from one
/// pointer and the engine needs only one bounds check.
#[inline(always)]
fn apart(names: &[Name]) -> &[Name] {
    let p = names.as_ptr();
    // Safety: the volatile read returns the slice's own pointer.
    unsafe { core::slice::from_raw_parts(core::ptr::read_volatile(&p), names.len()) }
}

/// A finished output. Only [`Output`] can create one.
#[must_use]
pub struct Answer(i32);

impl Answer {
    pub(crate) fn code(&self) -> i32 {
        self.0
    }
}

impl<'a> Output<'a> {
    pub(crate) fn new(bytes: &'a mut [u8; SIZE]) -> Output<'a> {
        Output { bytes, at: HEADER, stop: HEADER + MAX_PRESENTATION + 1, state: 0 }
    }

    /// Writes the state for the next step. Call it at most once, before any presentation.
    pub fn state(&mut self, state: &[u8]) {
        if self.at != HEADER || state.len() > MAX_STATE {
            self.at = self.stop;
            return;
        }
        self.at = HEADER + state.len();
        for (to, &from) in self.bytes[HEADER..].iter_mut().zip(state) {
            *to = from;
        }
        self.stop = self.at + MAX_PRESENTATION + 1;
        self.state = state.len();
    }

    /// Appends text to the presentation. A short literal compiles to a few stores
    /// instead of a call.
    #[inline(always)]
    pub fn text(&mut self, s: &str) {
        if s.len() > SHORT {
            return self.long(s);
        }
        self.put(self.at, s);
        self.advance(s.len());
    }

    /// Writes at most SHORT bytes.
    #[inline(always)]
    fn put(&mut self, at: usize, s: &str) {
        let (n, from) = (s.len(), s.as_ptr());
        // Safety: `at` is at most slightly past `stop`, and the block has room for a whole
        // list after `stop`. Each copy reads within the n bytes of s.
        unsafe {
            let to = self.bytes.as_mut_ptr().add(at);
            if n >= 8 {
                copy::<u64>(to, from, n - 8); // highest offset first, so one bounds check covers all
                if n > 32 {
                    copy::<u64>(to, from, 24);
                }
                if n > 24 {
                    copy::<u64>(to, from, 16);
                }
                if n > 16 {
                    copy::<u64>(to, from, 8);
                }
                if n > 8 {
                    copy::<u64>(to, from, 0);
                }
            } else if n >= 4 {
                copy::<u32>(to, from, n - 4);
                if n > 4 {
                    copy::<u32>(to, from, 0);
                }
            } else if n > 0 {
                if n >= 2 {
                    copy::<u16>(to, from, n - 2);
                }
                if n != 2 {
                    copy::<u8>(to, from, 0);
                }
            }
        }
    }

    #[inline(never)]
    fn long(&mut self, s: &str) {
        for part in s.as_bytes().chunks(SHORT) {
            let room = self.bytes[self.at..].iter_mut();
            room.zip(part).for_each(|(to, &from)| *to = from);
            self.advance(part.len());
        }
    }

    /// Advances the write position, clamped to the limit.
    #[inline(always)]
    fn advance(&mut self, n: usize) {
        let end = self.at + n;
        self.at = if end < self.stop { end } else { self.stop };
    }

    #[inline(always)]
    fn put_byte(&mut self, at: usize, c: u8) {
        // Safety: as in put.
        unsafe { *self.bytes.as_mut_ptr().add(at) = c };
    }

    /// Writes a number and returns its length.
    #[inline(always)]
    fn put_number(&mut self, at: usize, v: u64) -> usize {
        if v >= 10 {
            return digits(self.bytes, at, v);
        }
        self.put_byte(at, b'0' + v as u8);
        1
    }

    /// Writes a name followed by a comma, and returns the length without the comma.
    #[inline(always)]
    fn put_name(&mut self, at: usize, name: &Name) -> usize {
        // Safety: as in put.
        unsafe {
            let (to, from) = (self.bytes.as_mut_ptr().add(at), name.0.as_ptr() as *const u64);
            let last = from.add(1).read();
            (to.add(8) as *mut u64).write_unaligned(last);
            (to as *mut u64).write_unaligned(from.read());
            (last >> 56) as usize
        }
    }

    /// Appends a number in decimal.
    #[inline(always)]
    pub fn number(&mut self, v: u64) {
        let n = self.put_number(self.at, v);
        self.advance(n);
    }

    /// Appends text in quotes, without escaping it.
    #[inline(always)]
    pub fn quoted(&mut self, s: &str) {
        self.text("\"");
        self.text(s);
        self.text("\"");
    }

    /// Appends a name in its quotes.
    #[inline(always)]
    pub fn name(&mut self, name: &Name) {
        let n = self.put_name(self.at, name);
        self.advance(n);
    }

    /// Appends a JSON array of names, selected by index, such as `["moon","fox"]`.
    #[inline(always)]
    pub fn list(&mut self, names: &[Name], numbers: &[u8]) {
        if numbers.len() > LIST {
            self.at = self.stop;
            return;
        }
        let (names, mut at) = (apart(names), self.at);
        self.put_byte(at, b'[');
        at += 1;
        for &i in numbers {
            at += self.put_name(at, &names[i as usize]) + 1; // with the comma
        }
        at -= !numbers.is_empty() as usize; // drop the trailing comma
        self.put_byte(at, b']');
        self.advance(at + 1 - self.at);
    }

    /// Appends an amount as a JSON string.
    #[inline(always)]
    pub fn amount(&mut self, minor: i64) {
        self.amount_field("", minor);
    }

    /// Appends text followed by a number, as in `field(",\"left\":", left)`.
    #[inline(always)]
    pub fn field(&mut self, key: &str, v: u64) {
        if key.len() > SHORT {
            self.long(key);
            return self.number(v);
        }
        self.put(self.at, key);
        let n = self.put_number(self.at + key.len(), v);
        self.advance(key.len() + n);
    }

    /// Appends text followed by an amount.
    #[inline(always)]
    pub fn amount_field(&mut self, key: &str, minor: i64) {
        if key.len() > SHORT {
            self.long(key);
            return self.amount_field("", minor);
        }
        self.put(self.at, key);
        let at = self.at + key.len();
        self.put_byte(at, b'"');
        let n = self.put_number(at + 1, minor as u64);
        self.put_byte(at + 1 + n, b'"');
        self.advance(key.len() + n + 2);
    }

    /// Closes the round with this step's win.
    pub fn close(self, win_minor: i64) -> Answer {
        self.answer(win_minor, 1, 0)
    }

    /// Keeps the round open. Bit i of `actions` offers the action with id i.
    pub fn keep_open(self, win_minor: i64, actions: u32) -> Answer {
        self.answer(win_minor, 0, actions)
    }

    #[inline(always)]
    fn answer(self, win_minor: i64, flags: u32, actions: u32) -> Answer {
        if self.at == self.stop {
            return Answer(Refusal::Internal as i32);
        }
        let b = self.bytes;
        let shown = (self.at - HEADER - self.state) as u64;
        b[24..32].copy_from_slice(&[0; 8]);
        b[16..24].copy_from_slice(&(shown << 32 | self.state as u64).to_le_bytes());
        b[8..16].copy_from_slice(&((actions as u64) << 32 | flags as u64).to_le_bytes());
        b[0..8].copy_from_slice(&win_minor.to_le_bytes());
        Answer(self.at as i32)
    }
}

/// Copies one T at the given offset from source to destination, with one load and store.
///
/// Safety: both pointers must be valid for offset + size_of::<T>() bytes.
#[inline(always)]
unsafe fn copy<T>(to: *mut u8, from: *const u8, offset: usize) {
    (to.add(offset) as *mut T).write_unaligned((from.add(offset) as *const T).read_unaligned());
}

/// Writes a number in decimal at the given position and returns the digit count.
#[inline(never)]
fn digits(bytes: &mut [u8; SIZE], at: usize, mut v: u64) -> usize {
    let mut digits = [0u8; 20];
    let mut n = digits.len();
    while v > u32::MAX as u64 {
        n -= 1;
        digits[n] = b'0' + (v % 10) as u8;
        v /= 10;
    }
    let mut v = v as u32; // cheaper to divide
    loop {
        n -= 1;
        digits[n] = b'0' + (v % 10) as u8;
        v /= 10;
        if v == 0 {
            break;
        }
    }
    let count = digits.len() - n;
    bytes[at..].iter_mut().zip(&digits[n..]).for_each(|(to, &from)| *to = from);
    count
}

// The rest of this file serves the module `slot`.

impl Name {
    /// Returns the name in its quotes.
    #[inline(always)]
    pub(crate) fn quoted(&self) -> &str {
        core::str::from_utf8(&self.0[..self.0[NAME - 1] as usize]).unwrap_or_default()
    }

    /// Compares like `==`, but without a call.
    #[inline(always)]
    pub(crate) fn is(&self, other: Name) -> bool {
        u128::from_le_bytes(self.0) == u128::from_le_bytes(other.0)
    }
}

impl Output<'_> {
    /// Returns the position of the next byte.
    #[inline(always)]
    pub(crate) fn position(&self) -> usize {
        self.at
    }

    /// Returns how many more bytes the presentation can take.
    #[inline(always)]
    pub(crate) fn room(&self) -> usize {
        (self.stop - self.at).saturating_sub(1)
    }

    /// Appends the lowest n of eight bytes.
    #[inline(always)]
    pub(crate) fn word(&mut self, bytes: u64, n: usize) {
        self.bytes[self.at..self.at + 8].copy_from_slice(&bytes.to_le_bytes());
        self.advance(n);
    }

    /// Moves what was written since position `from` back to position `to`, in front of what was there.
    #[inline(always)]
    pub(crate) fn move_back(&mut self, from: usize, to: usize) {
        let n = self.at - from;
        self.bytes.copy_within(to..self.at, to + n);
        self.bytes.copy_within(self.at..self.at + n, to);
    }

    /// Returns the bytes for the state of a step whose presentation is already written.
    #[inline(always)]
    pub(crate) fn state_in_front(&mut self, length: usize) -> &mut [u8] {
        self.bytes.copy_within(HEADER..self.at, HEADER + length);
        (self.at, self.stop, self.state) = (self.at + length, self.stop + length, length);
        &mut self.bytes[HEADER..HEADER + length]
    }

    /// Removes what was written since a position, even if it did not fit.
    #[inline(always)]
    pub(crate) fn rewind(&mut self, position: usize) {
        self.at = position;
    }
}
