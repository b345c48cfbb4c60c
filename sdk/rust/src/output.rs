//! The output of a step.

use crate::{Refusal, MAX_PRESENTATION, MAX_STATE};
use core::marker::PhantomData;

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
    // In WebAssembly, stores at constant offsets from one pointer share a bounds check if the highest
    // comes first. Stores at indexes of an array would each have their own.
    start: *mut u8,
    at: *mut u8,   // at most stop
    stop: *mut u8, // one past the limit; `at` stays here after an overflow
    bytes: PhantomData<&'a mut [u8; SIZE]>,
    state: usize,
}

/// A JSON string of at most 12 bytes. For fast copying it is stored with its
/// quotes and a comma, and the length of all that in the last byte.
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
        text[NAME - 1] = i as u8 + 3;
        Name(text)
    }
}

/// Hides a pointer's origin from the optimizer, so that accesses use offsets from it and
/// the engine needs only one bounds check for them.
#[inline(always)]
fn apart<T>(pointer: *const T) -> *const T {
    if cfg!(target_arch = "wasm32") {
        // Safety: it reads a local variable.
        return unsafe { core::ptr::read_volatile(&pointer) };
    }
    pointer
}

/// Applies `apart` to names.
#[inline(always)]
pub(crate) fn names_apart(names: &[Name]) -> &[Name] {
    // Safety: they are the slice's own pointer and length.
    unsafe { core::slice::from_raw_parts(apart(names.as_ptr()), names.len()) }
}

/// A finished output. Only [`Output`] can create one.
#[must_use]
pub struct Answer(i32);

impl Answer {
    #[inline(always)]
    pub(crate) fn code(&self) -> i32 {
        self.0
    }
}

impl<'a> Output<'a> {
    #[inline(always)]
    pub(crate) fn new(bytes: &'a mut [u8; SIZE]) -> Output<'a> {
        let start = bytes.as_mut_ptr();
        let (at, stop) = (start.wrapping_add(HEADER), start.wrapping_add(HEADER + MAX_PRESENTATION + 1));
        Output { start, at, stop, bytes: PhantomData, state: 0 }
    }

    #[inline(always)]
    fn bytes(&mut self) -> &mut [u8; SIZE] {
        // Safety: `start` comes from a reference to them, which lives as long as self.
        unsafe { &mut *(self.start as *mut [u8; SIZE]) }
    }

    /// Writes the state for the next step. Call it at most once, before any presentation.
    #[inline]
    pub fn state(&mut self, state: &[u8]) {
        if self.position() != HEADER || state.len() > MAX_STATE {
            self.at = self.stop;
            return;
        }
        for (to, &from) in self.bytes()[HEADER..].iter_mut().zip(state) {
            *to = from;
        }
        self.at = self.start.wrapping_add(HEADER + state.len());
        self.stop = self.at.wrapping_add(MAX_PRESENTATION + 1);
        self.state = state.len();
    }

    /// Appends text to the presentation. A short literal compiles to a few stores
    /// instead of a call.
    #[inline(always)]
    pub fn text(&mut self, s: &str) {
        if s.len() > SHORT {
            return self.long(s);
        }
        self.put(0, s);
        self.advance(s.len());
    }

    /// Writes at most SHORT bytes, at an offset from the position.
    #[inline(always)]
    fn put(&mut self, offset: usize, s: &str) {
        let (n, from) = (s.len(), s.as_ptr());
        // Safety: the offset is small, and the block has room for a whole list after
        // `stop`. Each copy reads within the n bytes of s.
        unsafe {
            let to = self.at.add(offset);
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
            let at = self.position();
            let room = self.bytes()[at..].iter_mut();
            room.zip(part).for_each(|(to, &from)| *to = from);
            self.advance(part.len());
        }
    }

    /// Advances the write position, clamped to the limit.
    #[inline(always)]
    fn advance(&mut self, n: usize) {
        self.advance_to(self.at.wrapping_add(n));
    }

    #[inline(always)]
    fn advance_to(&mut self, end: *mut u8) {
        self.at = if end < self.stop { end } else { self.stop };
    }

    /// Writes a number and then the byte `then`, at an offset from the position. It returns the number of digits.
    #[inline(always)]
    fn put_number(&mut self, offset: usize, v: u64, then: u8) -> usize {
        // Safety: as in put.
        unsafe {
            if v >= 10 {
                return put_digits(self.at.add(offset), v, then);
            }
            (self.at.add(offset) as *mut [u8; 2]).write(u16::to_le_bytes((then as u16) << 8 | b'0' as u16 | v as u16));
        }
        1
    }

    /// Appends a number in decimal.
    #[inline(always)]
    pub fn number(&mut self, v: u64) {
        self.field("", v);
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
        // Safety: as in put.
        let n = unsafe { put_name(self.at, name) };
        self.advance(n - 1);
    }

    /// Appends a JSON array of names, selected by index, such as `["moon","fox"]`.
    #[inline(always)]
    pub fn list(&mut self, names: &[Name], numbers: &[u8]) {
        if numbers.len() > LIST {
            self.at = self.stop;
            return;
        }
        let (names, mut last) = (names_apart(names), self.at);
        // Safety: as in put.
        unsafe {
            *last = b'[';
            for &i in numbers {
                last = last.add(put_name(last.add(1), &names[i as usize]));
            }
            last = last.add(numbers.is_empty() as usize); // otherwise it is a trailing comma
            *last = b']';
            self.advance_to(last.add(1));
        }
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
        let n = self.put_number(key.len(), v, b' ');
        self.put(0, key);
        self.advance(key.len() + n);
    }

    /// Appends text followed by an amount.
    #[inline(always)]
    pub fn amount_field(&mut self, key: &str, minor: i64) {
        if key.len() > SHORT {
            self.long(key);
            return self.amount_field("", minor);
        }
        let n = self.put_number(key.len() + 1, minor as u64, b'"');
        self.put(key.len(), "\"");
        self.put(0, key);
        self.advance(key.len() + n + 2);
    }

    /// Closes the round with this step's win.
    #[inline(always)]
    pub fn close(self, win_minor: i64) -> Answer {
        self.answer(win_minor, 1, 0)
    }

    /// Keeps the round open. Bit i of `actions` offers the action with id i.
    #[inline(always)]
    pub fn keep_open(self, win_minor: i64, actions: u32) -> Answer {
        self.answer(win_minor, 0, actions)
    }

    #[inline(always)]
    fn answer(self, win_minor: i64, flags: u32, actions: u32) -> Answer {
        if self.at == self.stop {
            return Answer(Refusal::Internal as i32);
        }
        let (length, state) = (self.position(), self.state);
        let shown = (length - HEADER - state) as u64;
        // Safety: the output begins with its header.
        let b = unsafe { &mut *(apart(self.start) as *mut [u8; HEADER]) };
        b[24..32].copy_from_slice(&[0; 8]);
        b[16..24].copy_from_slice(&(shown << 32 | state as u64).to_le_bytes());
        b[8..16].copy_from_slice(&((actions as u64) << 32 | flags as u64).to_le_bytes());
        b[0..8].copy_from_slice(&win_minor.to_le_bytes());
        Answer(length as i32)
    }
}

/// Copies one T at the given offset from source to destination, with one load and store.
///
/// Safety: both pointers must be valid for offset + size_of::<T>() bytes.
#[inline(always)]
unsafe fn copy<T>(to: *mut u8, from: *const u8, offset: usize) {
    (to.add(offset) as *mut T).write_unaligned((from.add(offset) as *const T).read_unaligned());
}

/// Writes a name and a comma, and returns their length.
///
/// Safety: `to` must be valid for NAME bytes.
#[inline(always)]
unsafe fn put_name(to: *mut u8, name: &Name) -> usize {
    let from = name as *const Name as *const u64;
    let last = from.add(1).read();
    (to.add(8) as *mut u64).write_unaligned(last);
    (to as *mut u64).write_unaligned(from.read());
    (u64::from_le(last) >> 56) as usize
}

/// Writes a positive number in decimal and then the byte `then`, and returns the digit count.
///
/// Safety: `to` must be valid for SHORT bytes.
#[inline(never)]
unsafe fn put_digits(to: *mut u8, v: u64, then: u8) -> usize {
    if v >= 10_000_000 {
        let (mut n, mut rest) = (0, v);
        while rest > 0 {
            (n, rest) = (n + 1, rest / 10);
        }
        (*to.add(n), rest) = (then, v);
        for at in (0..n).rev() {
            (*to.add(at), rest) = (b'0' + (rest % 10) as u8, rest / 10);
        }
        return n;
    }
    // Each step divides all lanes of a word by multiplying, and splits them into quotients and remainders.
    let fours = (v * 109_951_163) >> 40;
    let fours = fours | (v - fours * 10_000) << 32;
    let twos = ((fours * 5243) >> 19) & 0x7f_0000_007f;
    let twos = twos | (fours - twos * 100) << 16;
    let tens = ((twos * 103) >> 10) & 0x000f_000f_000f_000f;
    let digits = tens | (twos - tens * 10) << 8;
    let zeros = digits.trailing_zeros() & !7; // eight bits for each leading zero
    let text = (digits | u64::from_le_bytes([b'0'; 8])) >> zeros | (then as u64) << (64 - zeros);
    (to as *mut u64).write_unaligned(text.to_le());
    8 - zeros as usize / 8
}

// The rest of this file serves the module `slot`.

impl Name {
    /// Returns the name in its quotes.
    #[inline(always)]
    pub(crate) fn quoted(&self) -> &str {
        core::str::from_utf8(&self.0[..self.0[NAME - 1] as usize - 1]).unwrap_or_default()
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
        self.at as usize - self.start as usize
    }

    /// Returns how many more bytes the presentation can take.
    #[inline(always)]
    pub(crate) fn room(&self) -> usize {
        (self.stop as usize - self.at as usize).saturating_sub(1)
    }

    /// Appends a short text, and then up to ROWS names with commas between them. An index of `u8::MAX` has no name.
    #[inline(always)]
    pub(crate) fn names_after<const ROWS: usize>(&mut self, key: &str, names: &[Name], index: impl Fn(usize) -> u8) {
        assert!(key.len() <= SHORT && ROWS <= LIST);
        // Safety: as in put.
        unsafe {
            let first = self.at.add(key.len());
            let mut end = first;
            for row in 0..ROWS {
                match names.get(index(row) as usize) {
                    Some(name) => end = end.add(put_name(end, name)),
                    None => assert!(index(row) == u8::MAX, "a screen shows a symbol that is not in the paytable"),
                }
                if row == 0 {
                    self.put(0, key); // the name's bounds check covers it
                }
            }
            self.advance_to(end.sub((end != first) as usize)); // without the last comma
        }
    }

    /// Appends the lowest n of eight bytes.
    #[inline(always)]
    pub(crate) fn word(&mut self, bytes: u64, n: usize) {
        // Safety: as in put.
        unsafe { (self.at as *mut u64).write_unaligned(bytes.to_le()) };
        self.advance(n);
    }

    /// Moves what was written since position `from` back to position `to`, in front of what was there.
    #[inline(always)]
    pub(crate) fn move_back(&mut self, from: usize, to: usize) {
        let (end, bytes) = (self.position(), self.bytes());
        bytes.copy_within(to..end, to + (end - from));
        bytes.copy_within(end..end + (end - from), to);
    }

    /// Returns the bytes for the state of a step whose presentation is already written.
    #[inline(always)]
    pub(crate) fn state_in_front(&mut self, length: usize) -> &mut [u8] {
        assert!(self.state == 0 && length <= MAX_STATE);
        let end = self.position();
        self.bytes().copy_within(HEADER..end, HEADER + length);
        (self.at, self.stop, self.state) = (self.at.wrapping_add(length), self.stop.wrapping_add(length), length);
        &mut self.bytes()[HEADER..HEADER + length]
    }

    /// Removes what was written since a position, even if it did not fit.
    #[inline(always)]
    pub(crate) fn rewind(&mut self, position: usize) {
        self.advance_to(self.start.wrapping_add(position));
    }
}
