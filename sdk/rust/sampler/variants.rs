//! Arithmetic on one number for each variant.

use std::ops::{AddAssign, Mul};

/// A number for each variant, and 0 for those that a run does not have.
#[derive(Clone, Copy, Default)]
pub struct Each(pub [f64; 8]);

impl Each {
    pub fn from(numbers: impl Iterator<Item = f64>) -> Each {
        let mut each = Each::default();
        each.0.iter_mut().zip(numbers).for_each(|(to, number)| *to = number);
        each
    }

    /// Returns each number's part of their sum.
    #[inline(always)]
    pub fn parts(self) -> Each {
        let [a, b, c, d, e, f, g, h] = self.0;
        self * (1.0 / (((a + e) + (c + g)) + ((b + f) + (d + h))))
    }
}

impl Mul for Each {
    type Output = Each;
    #[inline(always)]
    fn mul(mut self, other: Each) -> Each {
        self.0.iter_mut().zip(other.0).for_each(|(x, y)| *x *= y);
        self
    }
}

impl Mul<f64> for Each {
    type Output = Each;
    #[inline(always)]
    fn mul(self, factor: f64) -> Each {
        self * Each([factor; 8])
    }
}

impl AddAssign for Each {
    #[inline(always)]
    fn add_assign(&mut self, other: Each) {
        self.0.iter_mut().zip(other.0).for_each(|(x, y)| *x += y);
    }
}
