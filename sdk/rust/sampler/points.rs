//! Draws that are spread more evenly than random ones.
//!
//! Each state has its own scrambled Sobol sequence, with a random shift. A round uses a sequence at
//! most once, so its draws are uniform and independent, whatever the game does.

/// The draws of a step that come from its sequence. Later ones are plain random values.
const DIMENSIONS: usize = 16;

/// The primitive polynomial and the first direction numbers of each dimension after the first, from
/// S. Joe and F. Y. Kuo, "Constructing Sobol sequences with better two-dimensional projections", 2008.
#[rustfmt::skip]
const SOBOL: [(u64, &[u64]); DIMENSIONS - 1] = [
    (3, &[1]), (7, &[1, 3]), (11, &[1, 3, 1]), (13, &[1, 1, 1]), (19, &[1, 1, 3, 3]), (25, &[1, 3, 5, 13]),
    (37, &[1, 1, 5, 5, 17]), (41, &[1, 1, 5, 5, 5]), (47, &[1, 1, 7, 11, 19]), (55, &[1, 1, 5, 1, 1]), (59, &[1, 1, 1, 3, 11]),
    (61, &[1, 3, 5, 5, 31]), (67, &[1, 3, 3, 9, 7, 49]), (91, &[1, 1, 1, 15, 21, 21]), (97, &[1, 3, 1, 13, 27, 49]),
];

type Point = [u64; DIMENSIONS];

/// A place in a sequence.
#[derive(Clone)]
pub struct Sequence {
    point: Point,
    count: u64,
}

/// The draws of one step.
#[derive(Clone, Default)]
pub struct StepDraws {
    point: Point,
    used: usize,
    random: u64,
}

pub struct Points {
    directions: [Point; 64],
    pub step: StepDraws,
}

/// Scrambles the bits of a number, as in SplitMix64.
#[inline(always)]
pub fn mix(x: u64) -> u64 {
    let x = (x ^ x >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let x = (x ^ x >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ x >> 31
}

impl StepDraws {
    #[inline(always)]
    fn random(&mut self) -> u64 {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.random)
    }

    /// Returns the next draw, as a fraction of 2⁶⁴.
    #[inline(always)]
    pub fn next(&mut self) -> u64 {
        self.used += 1;
        match self.point.get(self.used - 1) {
            Some(&x) => x,
            None => self.random(),
        }
    }
}

impl Points {
    pub fn new(seed: u64) -> Points {
        let mut points = Points { directions: [[0; DIMENSIONS]; 64], step: StepDraws { random: mix(seed), ..Default::default() } };
        for dimension in 0..DIMENSIONS {
            // The scrambling multiplies the digits by a random triangular matrix.
            let plain = directions(dimension);
            for digit in 0..64 {
                let column = (points.step.random() | 1 << 63) >> digit;
                for (direction, plain) in points.directions.iter_mut().zip(plain) {
                    direction[dimension] ^= column * (plain >> (63 - digit) & 1);
                }
            }
        }
        points
    }

    pub fn new_sequence(&mut self) -> Sequence {
        Sequence { point: [0; DIMENSIONS].map(|_| self.step.random()), count: 0 }
    }

    /// Begins a step whose draws depend only on a seed. compare.go makes the same ones for the module.
    pub fn begin_plain(&mut self, seed: u64) {
        self.step.used = DIMENSIONS;
        self.step.random = seed;
    }

    /// Begins the draws of a step, which are plain random values if it has no sequence.
    #[inline(always)]
    pub fn begin(&mut self, sequence: Option<&mut Sequence>) {
        self.step.used = DIMENSIONS;
        if let Some(Sequence { point, count }) = sequence {
            (self.step.point, self.step.used) = (*point, 0);
            *count += 1;
            let direction = self.directions[count.trailing_zeros() as usize % 64];
            point.iter_mut().zip(direction).for_each(|(x, direction)| *x ^= direction);
        }
    }
}

/// Continues a dimension's direction numbers by Sobol's recurrence.
fn directions(dimension: usize) -> [u64; 64] {
    let (polynomial, first) = dimension.checked_sub(1).map_or((0, &[1; 64][..]), |i| SOBOL[i]);
    let (degree, mut all) = (first.len(), [0; 64]);
    for bit in 0..64 {
        all[bit] = first.get(bit).map(|number| number << (63 - bit)).unwrap_or_else(|| {
            let terms = (1..=degree).filter(|k| polynomial >> (degree - k) & 1 == 1);
            terms.fold(all[bit - degree] >> degree, |sum, k| sum ^ all[bit - k])
        });
    }
    all
}
