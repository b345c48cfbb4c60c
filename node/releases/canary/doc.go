// Package canary monitors a new version of a game while a share of the wallets plays
// it. It rolls the version back automatically if its results do not match the report
// of its release check.
//
// # What is monitored
//
//   - Incidents: a single failed step of the canary's module causes a rollback.
//   - Return: the mean win per unit of cost over complete rounds is compared with the
//     distribution in the report.
//   - Frequencies: the number of rounds in each of the ledger's win classes is
//     compared with the same distribution. A prize that occurs too often or too rarely
//     shows up here long before it affects the return.
//   - Evaluation time: the 99th percentile is compared with that of the live version
//     on the same node, or with a fixed limit if there is no live version.
//
// Live versions that have a report are also tested against it, but are never rolled
// back automatically. Their findings go to [Alarms] instead. Every mode in play is also
// tested against the highest RTP that it declares, even if its report has no distribution.
//
// # Statistical tests
//
// No test assumes that sums of wins are normally distributed, because at a canary's
// sample sizes that is false in both tails. The tail probability of the return is
// estimated by importance sampling from an exponentially tilted distribution, so a
// probability of 1e-9 is as cheap to estimate as one of 1e-3. Frequencies are tested
// with exact binomial tails at any sample size.
//
// The tests are repeated as rounds accumulate. As in sequential analysis, each
// repetition is called a look and spends part of the false-alarm budget. Look j at a
// mode spends alpha / modes / (j (j+1)), half on the return and half on the classes,
// in two-sided tests. The total probability of a false alarm for a canary is therefore
// at most alpha (1e-4), apart from an error of a few per cent in the
// estimated tails.
//
// The first look is due when a mode reaches 1,000 rounds, and another each time the
// count grows by 50%. A watcher that takes over from another node tests immediately,
// which repeats at most one look per mode.
//
// If the report's distribution was simulated, the tests allow for its sampling error.
//
// In a mode with player choices, only the return is tested, with a bound that holds under
// every strategy. A shortfall then takes about 40 * maximum win / shortfall rounds to detect.
//
// # Limits
//
// The watcher sees only rounds that have been played. It cannot detect a module that
// is built to misbehave after the canary phase; that is the job of the release check.
// Evaluation times depend on the machine, so alpha does not cover them. Instead, three
// checks a minute apart must find the canary too slow.
//
// # Concurrency
//
// A [Watch] must be used by only one goroutine. A [Service] runs its own goroutine,
// and its methods are safe for concurrent use. Decisions depend only on the tallies,
// the report and a seed, so every node reaches the same decision from the same
// evidence.
package canary
