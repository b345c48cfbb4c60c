//! Leaves a panic's message where the `edgereel studio` commands look for it.

use crate::Block;
use core::fmt::{Result, Write};
use core::panic::PanicInfo;

/// Text that is cut off so that it always ends with a zero byte.
struct Message {
    bytes: [u8; 512],
    length: usize,
}

impl Write for Message {
    fn write_str(&mut self, text: &str) -> Result {
        for (to, from) in self.bytes[..511].iter_mut().skip(self.length).zip(text.bytes()) {
            *to = from;
            self.length += 1;
        }
        Ok(())
    }
}

/// Writes the message over the step's input. Only the panic handler calls it.
pub fn record_panic(block: fn() -> &'static mut Block, info: &PanicInfo) {
    // The message may quote the input, so it is formatted elsewhere first.
    let mut message = Message { bytes: [0; 512], length: 0 };
    let _ = write!(message, "panic:{}", info);
    for (to, from) in block().bytes().iter_mut().zip(message.bytes) {
        // Safety: `to` is a reference. The write is volatile because only the host reads it.
        unsafe { core::ptr::write_volatile(to, from) }
    }
}
