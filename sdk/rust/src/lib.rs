//! Edgereel guest kit for Rust, ABI v1: `no_std`, no dependencies, no
//! allocation, and no `unsafe` for the game.
//!
//! A game implements [`Game`] and calls `export_game!` once:
//!
//! ```ignore
//! #![cfg_attr(target_arch = "wasm32", no_std)]
//! use edgereel::{export_game, Answer, Draws, Game, Input, Output, Refusal};
//!
//! struct Coin;
//!
//! impl Game for Coin {
//!     const MANIFEST: &'static str = r#"{"manifest":1, …}"#;
//!
//!     fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
//!         if input.action != 1 {
//!             return Err(Refusal::UnknownAction);
//!         }
//!         let win = if draws.draw(2) == 0 { input.stake_minor } else { 0 };
//!         Ok(out.close(win))
//!     }
//! }
//!
//! export_game!(Coin);
//! ```
//!
//! The module [`slot`] has reels, lines, ways, clusters, tumbles, free spins, money symbols and hold and win.
//!
//! Validate the input before drawing, because a refusal after a draw is an incident.
//! Amounts are integers in the units of [`Input::stake_minor`]. The ABI is specified in docs/reference/abi.md.

#![no_std]
#![deny(missing_docs)]

mod block;
mod output;
#[cfg(feature = "panic-message")]
mod panic;
pub mod slot;

pub use block::{advise, manifest, play, Block};
pub use output::{Answer, Name, Output};
#[cfg(feature = "panic-message")]
#[doc(hidden)]
pub use panic::record_panic;

/// Does nothing, so that the compiler can remove all messages from the module.
#[cfg(not(feature = "panic-message"))]
#[doc(hidden)]
#[inline(always)]
pub fn record_panic(_: fn() -> &'static mut Block, _: &core::panic::PanicInfo) {}

/// Most bytes of state the ABI allows.
pub const MAX_STATE: usize = 4096;
/// Most bytes of presentation the ABI allows.
pub const MAX_PRESENTATION: usize = 16384;

/// Whether steps write their presentation. Only the native build of `edgereel studio tune` omits it.
pub(crate) const SHOWS: bool = cfg!(target_arch = "wasm32") || option_env!("EDGEREEL_TUNING").is_none();

/// One game module.
pub trait Game {
    /// The manifest, JSON; see docs/reference/abi.md.
    const MANIFEST: &'static str;

    /// Evaluates one step. The result must depend only on the input and the draws.
    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal>;
}

/// The strategy that the declared RTP assumes, for a game in which the player
/// makes decisions. Export it with `export_game!(Name, advise)`.
pub trait Advise: Game {
    /// Returns the strategy's decision in an open round. The input's action is 0.
    fn advise(input: &Input) -> Result<Advice, Refusal>;
}

/// An action that is offered, and one of its choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Advice {
    /// Id of the action.
    pub action: u32,
    /// The option to pick, or 0 if the action has no choices.
    pub choice: u32,
}

/// The input of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Input<'a> {
    /// Id of the action.
    pub action: u32,
    /// Id of the bet mode.
    pub mode: u32,
    /// The option that the player picked, or 0 if the action has no choices.
    pub choice: u32,
    /// The manifest's `unit_stake`, or without one, the round's base stake in minor units.
    pub stake_minor: i64,
    /// The state that the previous step wrote. It is empty in a round's first step.
    pub state: &'a [u8],
}

/// The reason for rejecting a step. The values are the ABI's error codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub enum Refusal {
    /// The stake, mode or choice is invalid for this game.
    BadInput = -1,
    /// The state is not one that this game wrote.
    BadState = -3,
    /// There is no such action, or it is not offered now.
    UnknownAction = -4,
    /// The game cannot continue. This is always an incident.
    Internal = -5,
}

/// A source of uniform random values. A module uses the host's, and a test its own.
pub trait Draws {
    /// Returns a uniform value in [0, bound). The bound must be at least 1.
    fn draw(&mut self, bound: u32) -> u32;

    /// Replaces each bound by a value below it, in order, in one call.
    fn draw_many(&mut self, bounds: &mut [u32]) {
        for b in bounds {
            *b = self.draw(*b);
        }
    }

    /// Lets `edgereel studio tune` choose the entry of a [`slot::Tunable`], of whose weights the
    /// first `changing` may change.
    #[doc(hidden)]
    #[inline(always)]
    fn tuned_entry(&mut self, _name: &'static str, _weights: &[u32], _changing: usize) -> Option<usize> {
        None
    }
}

/// Defines the exports, the I/O block and a trapping panic handler for a [`Game`].
/// Use it once, at the top level of the crate. It exports nothing unless the target
/// is wasm32, so that native tests can use the game directly.
#[macro_export]
macro_rules! export_game {
    ($game:ty) => {
        $crate::export_game!(@minor 0, $game,);
    };
    ($game:ty, advise) => {
        $crate::export_game!(@minor 1, $game,
            #[no_mangle]
            extern "C" fn edgereel_advise(length: i32) -> i32 {
                $crate::advise::<$game>(block(), length)
            }
        );
    };
    (@minor $minor:literal, $game:ty, $($advise:item)?) => {
        /// Plays a step for `edgereel studio tune`.
        #[cfg(not(target_arch = "wasm32"))]
        #[doc(hidden)]
        #[allow(dead_code)]
        #[inline(always)]
        pub fn play_natively<D: $crate::Draws>(block: &mut $crate::Block, length: i32, draws: &mut D) -> i32 {
            $crate::play::<$game, D>(block, length, draws)
        }

        #[cfg(target_arch = "wasm32")]
        const _: () = {
            fn block() -> &'static mut $crate::Block {
                static mut BLOCK: $crate::Block = $crate::Block::new();
                // Safety: a module is single-threaded and the host does not run
                // concurrently. Only these exports borrow the block, each for the
                // duration of its call, and they never call each other. The panic
                // handler borrows it too, but never returns to the export.
                unsafe { &mut *core::ptr::addr_of_mut!(BLOCK) }
            }

            $($advise)?

            #[no_mangle]
            extern "C" fn edgereel_abi_1() -> i32 {
                $minor
            }

            #[no_mangle]
            extern "C" fn edgereel_io() -> *mut u8 {
                block().bytes().as_mut_ptr()
            }

            #[no_mangle]
            extern "C" fn edgereel_manifest() -> i32 {
                $crate::manifest::<$game>(block())
            }

            #[no_mangle]
            extern "C" fn edgereel_play(length: i32) -> i32 {
                $crate::play::<$game, _>(block(), length, &mut $crate::HostDraws)
            }

            #[panic_handler]
            fn panic(info: &core::panic::PanicInfo) -> ! {
                $crate::record_panic(block, info);
                core::arch::wasm32::unreachable()
            }
        };
    };
}

/// The draws supplied by the host. Available only on wasm32.
#[cfg(target_arch = "wasm32")]
pub struct HostDraws;

#[cfg(target_arch = "wasm32")]
mod host {
    #[link(wasm_import_module = "edgereel")]
    extern "C" {
        pub fn draw(bound: u32) -> u32;
        pub fn draw_many(bounds: *const u32, values: *mut u32, n: u32);
    }
}

#[cfg(target_arch = "wasm32")]
impl Draws for HostDraws {
    #[inline(always)]
    fn draw(&mut self, bound: u32) -> u32 {
        // Safety: the import only takes and returns integers.
        unsafe { host::draw(bound) }
    }

    #[inline(always)]
    fn draw_many(&mut self, bounds: &mut [u32]) {
        let p = bounds.as_mut_ptr();
        // Safety: the host accesses only the given length of the slice, and the
        // ABI allows the bounds and values to be the same array.
        unsafe { host::draw_many(p, p, bounds.len() as u32) }
    }
}
