//! The usual mechanics of a slot. A step combines them in this order:
//!
//! 1. [`Round::read`] validates the input, and says whether this is a free spin.
//! 2. [`Reels::spin`] or [`Screen::fill`] makes a screen, and [`Screen::draw_multipliers`] puts multipliers on it.
//!    [`Screen::with_values`] and [`Screen::with_top_reel`] extend it by money values and a sideways reel.
//! 3. [`Screen::lines`], [`Screen::ways`], [`Screen::clusters`], [`Screen::anywhere`] and [`Screen::scatters`] find its wins.
//! 4. [`Spin`] adds the wins up and writes the presentation. After a [`Screen::tumble`], repeat from 3.
//! 5. [`Round::award`] adds free spins, and [`Spin::finish`] ends the step.
//!
//! In a game with held symbols, [`HoldAndWin::read`] and [`Hold::finish`] begin and end the step instead.
//!
//! Pays are in the units of the manifest's `unit_stake`, so at a unit stake of 100, a pay of 250 is 2.5 times the bet.
//! The exact rules are in docs/reference/slot-kit.md.

mod constants;
mod extended;
mod hold;
mod lines;
mod paytable;
mod round;
mod screen;
mod spin;
mod strips;
mod weights;
mod wins;

#[doc(hidden)]
pub use constants::{fill_in, filled_text};
pub use extended::{AnyScreen, ExtendedScreen};
pub use hold::{Hold, HoldAndWin};
pub use paytable::{by_count, Paytable, Role, Symbol};
pub use round::{Limits, Round, USES_ROUND};
pub use screen::{Cells, Reels, Screen};
pub use spin::Spin;
#[doc(hidden)]
pub use strips::{lay_out_strips, longest_strip, trim_strips, Counts};
pub use weights::{weighted, Tunable, Weights};
pub use wins::{Kind, Win};
