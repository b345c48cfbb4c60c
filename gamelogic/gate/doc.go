// Package gate implements the checks that a module must pass before it is released. It
// takes the module and its PAR sheet (the studio's declared odds), and produces a
// report of each check's result and an overall verdict.
//
// Reports are reproducible: the same module, sheet, seed and number of rounds produce
// the same bytes on any machine, unless the budget runs out. A report contains no
// timestamps, host names or timings.
//
// Even a file that is not a module gets a report. Check returns an error only
// if it cannot run, for example because the RTP floor is not a number or the context
// was canceled.
//
// Compiling a hostile module can exhaust the process. For untrusted input, call this
// package from a child process with CPU and memory limits. The gate checks a game's
// maths and behaviour, and its pay table. It does not review the texts of its rules or
// its artwork.
//
// # Order
//
// Stages run in the order that Stages returns, cheapest first. If a stage cannot run
// because an earlier one failed, it is reported as skipped, with the reason.
//
// # Statistics
//
// A cluster picks the seed at random, so a correct game must pass with almost every
// seed, and one outlying run never fails a module. If a simulated statistic is outside
// its 99.9% confidence interval, or a chi-square test has p < 1e-6 (with Bonferroni
// correction over all modes), the mode is simulated again with a new seed. The
// combined runs decide the verdict: a gap that chance can explain is a warning, and a
// wider one is a failure. docs/reference/game-checks.md describes the methods and their limits.
//
// # Concurrency
//
// Check is safe for concurrent use. Each call creates and closes its own host.
//
// # Errors
//
// ErrConfig means that the configuration is invalid. Problems with the module or its
// PAR sheet appear in the report.
package gate
