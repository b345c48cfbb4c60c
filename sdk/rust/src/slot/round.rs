//! A round of a paid spin and the free spins that follow it, one step each.

use crate::{Input, Refusal, SHOWS};
use core::sync::atomic::{AtomicBool, Ordering};

/// Tells `edgereel studio tune` that the game's states have the round's win in bytes 8 to 15, where
/// only the maximum win depends on it.
#[doc(hidden)]
pub static USES_ROUND: AtomicBool = AtomicBool::new(false);

/// The id of the game's only action.
pub(super) const SPIN: u32 = 1;
/// The bytes with which every state begins.
const STATE: usize = 16;

/// What the rounds of a game have in common.
pub struct Limits {
    /// For each mode, the free spins that a round starts with. A feature buy has some, and other modes have 0.
    pub bought_spins: &'static [u16],
    /// The most free spins of a round, including retriggers.
    pub max_spins: u16,
    /// The manifest's `max_win_x`. A round ends when it has won that many stakes.
    pub max_win_x: i64,
}

/// The progress of a round. The manifest needs the action `{"id":1,"name":"spin"}`, and a `max_state`
/// of 16, plus 4 for each number in `more`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Round<const MORE: usize = 0> {
    /// A number that the game keeps from one free spin to the next, such as a growing multiplier.
    /// It starts at 0. The check also tries values that the game never wrote.
    pub kept: u32,
    /// Further numbers like `kept`, in a round from [`Round::read_more`].
    pub more: [u32; MORE],
    free: bool,
    pub(super) left: u16, // free spins after this step
    awarded: u16,
    max_spins: u16,
    won: i64,
    max_win: i64,
}

impl Round {
    /// Validates a step's input and reads its state. Call it before the first draw.
    #[inline(always)]
    pub fn read(input: &Input, limits: &Limits) -> Result<Round, Refusal> {
        Round::read_more(input, limits)
    }
}

impl<const MORE: usize> Round<MORE> {
    /// The length of the round's state, for the manifest's `max_state`.
    pub const MAX_STATE: usize = {
        assert!(MORE <= 512, "a round keeps at most 512 further numbers");
        STATE + 4 * MORE
    };

    /// Like `read`, for a game that keeps several numbers. `Round::<3>::read_more` has three in `more`.
    #[inline(always)]
    pub fn read_more(input: &Input, limits: &Limits) -> Result<Self, Refusal> {
        Self::read_step(input, limits, false)
    }

    /// Reads a round whose step may be a respin, which does not use up a free spin.
    #[inline(always)]
    pub(super) fn read_step(input: &Input, limits: &Limits, respin: bool) -> Result<Self, Refusal> {
        let bought = *limits.bought_spins.get(input.mode as usize).ok_or(Refusal::BadInput)?;
        if input.choice != 0 || input.stake_minor <= 0 || input.stake_minor > i64::MAX / limits.max_win_x {
            return Err(Refusal::BadInput);
        }
        if input.action != SPIN {
            return Err(Refusal::UnknownAction);
        }
        let (max_spins, max_win) = (limits.max_spins, input.stake_minor * limits.max_win_x);
        let mut more = [0; MORE];
        if input.state.is_empty() {
            let awarded = bought.min(max_spins);
            return Ok(Round { kept: 0, more, free: awarded > 0, left: awarded.saturating_sub(1), awarded, max_spins, won: 0, max_win });
        }
        if input.state.len() != Self::MAX_STATE {
            return Err(Refusal::BadState);
        }
        let state = u128::from_le_bytes(bytes_at(input.state, 0));
        let (left, awarded, kept, won) = (state as u16, (state >> 16) as u16, (state >> 32) as u32, (state >> 64) as i64);
        if (left == 0 && !respin) || left > awarded || awarded > max_spins || won < 0 || won >= max_win {
            return Err(Refusal::BadState);
        }
        for (i, number) in more.iter_mut().enumerate() {
            *number = u32::from_le_bytes(bytes_at(input.state, STATE + 4 * i));
        }
        Ok(Round { kept, more, free: !respin, left: left - !respin as u16, awarded, max_spins, won, max_win })
    }

    /// Reports whether this step is a free spin.
    #[inline(always)]
    pub fn is_free(&self) -> bool {
        self.free
    }

    /// Returns the number of free spins that follow this step, including those that it has awarded.
    #[inline(always)]
    pub fn spins_left(&self) -> u32 {
        self.left as u32
    }

    /// Starts or retriggers free spins, up to the limit of the round.
    #[inline(always)]
    pub fn award(&mut self, spins: u32) {
        let more = spins.min((self.max_spins - self.awarded) as u32) as u16;
        (self.left, self.awarded) = (self.left + more, self.awarded + more);
    }

    /// Adds a step's win. It returns the part within the maximum, and whether that was reached.
    #[inline(always)]
    pub(super) fn add(&mut self, win: i64) -> (i64, bool) {
        let paid = win.min(self.max_win - self.won);
        self.won += paid;
        if self.won == self.max_win {
            self.left = 0;
        }
        (paid, self.won == self.max_win)
    }

    /// Writes the first MAX_STATE bytes of a state.
    #[inline(always)]
    pub(super) fn write(&self, state: &mut [u8]) {
        if !SHOWS {
            USES_ROUND.store(true, Ordering::Relaxed);
        }
        let first = self.left as u128 | (self.awarded as u128) << 16 | (self.kept as u128) << 32 | (self.won as u128) << 64;
        state[..STATE].copy_from_slice(&first.to_le_bytes());
        for (i, number) in self.more.iter().enumerate() {
            state[STATE + 4 * i..][..4].copy_from_slice(&number.to_le_bytes());
        }
    }
}

/// Returns N bytes of a state.
#[inline(always)]
pub(super) fn bytes_at<const N: usize>(state: &[u8], at: usize) -> [u8; N] {
    let mut bytes = [0; N];
    bytes.copy_from_slice(&state[at..at + N]);
    bytes
}
