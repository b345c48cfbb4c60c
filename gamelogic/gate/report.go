package gate

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// ReportKind and ReportVersion identify the JSON format of a Report.
const (
	ReportKind    = "edgereel.gate-report"
	ReportVersion = 1
)

// Verdict is the result of a check.
type Verdict string

// The verdicts. A report passes if none of its checks is Fail or Unproved.
const (
	Pass Verdict = "pass"
	Fail Verdict = "fail"
	// Unproved means that no fault was found, but there is too little evidence to rule
	// one out, or that the rules' pay table differs from the listed wins. It is shown to
	// people as "needs review".
	Unproved Verdict = "unproved"
	Warn     Verdict = "warn" // should be reviewed, but does not block a release
	Skip     Verdict = "skip" // not run; the detail gives the reason
)

// Report holds the results of Check. The same Config always produces the same Report,
// regardless of Config.Workers, unless BudgetSpent is set.
type Report struct {
	Schema       int      `json:"schema"`
	Kind         string   `json:"kind"`    // edgereel.gate-report
	Verdict      Verdict  `json:"verdict"` // pass, fail or unproved
	ModuleDigest string   `json:"module_digest"`
	ModuleBytes  int      `json:"module_bytes"`
	PARDigest    string   `json:"par_digest"` // empty without a sheet
	ABI          string   `json:"abi"`        // "1.minor", empty when it has none
	Meter        int      `json:"meter"`      // version of the fuel meter
	Profile      string   `json:"profile"`    // empty if no module was loaded
	Fuel         Fuel     `json:"fuel"`
	Asked        Asked    `json:"asked"`
	Checks       []Result `json:"checks"`
	Modes        []Mode   `json:"modes"`
	// Manifest is nil if the module could not be loaded.
	Manifest *gamelogic.Manifest `json:"manifest"`
	// BudgetSpent is set if the budget cut the check short, so that the report depends on
	// the speed of the machine.
	BudgetSpent bool `json:"budget_spent,omitempty"`
}

// Fuel holds a module's fuel limits and its highest observed use.
type Fuel struct {
	PerStep int64 `json:"per_step"`
	PerInit int64 `json:"per_init"`
	Max     int64 `json:"max"` // most fuel used by any step played
}

// Asked records the configuration values that affect the report.
type Asked struct {
	Rounds   uint64 `json:"rounds"` // in each mode
	Seed     uint64 `json:"seed"`
	FloorRTP string `json:"floor_rtp"`
	// MaxRounds limits the simulation of a mode that is too large to enumerate. It is
	// omitted unless it exceeds Rounds.
	MaxRounds uint64 `json:"max_rounds,omitempty"`
	MarginRTP string `json:"margin_rtp,omitempty"` // largest RTP shortfall that may go undetected
	MaxLeaves uint64 `json:"max_leaves"`
}

// Result is one check.
type Result struct {
	Stage   Stage    `json:"stage"`
	Name    string   `json:"name"` // stable, lower case and dashes
	Mode    string   `json:"mode,omitempty"`
	Verdict Verdict  `json:"verdict"`
	Detail  string   `json:"detail"` // one sentence that describes the result
	Figures []Figure `json:"figures,omitempty"`
	Repeat  string   `json:"repeat,omitempty"` // the command that plays the round on which the check failed
}

// Figure is a named value of a check. It is a string so that no JSON parser rounds it.
type Figure struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Mode holds the results for one bet mode. RTPs and standard deviations are per unit
// of cost, and each observation is a whole round.
type Mode struct {
	Mode       string    `json:"mode"`
	StakeMinor int64     `json:"stake_minor"` // stake that the figures refer to
	CostMinor  int64     `json:"cost_minor"`
	Declared   Declared  `json:"declared"`
	Exact      *Exact    `json:"exact"`     // nil if enumeration failed
	Simulated  *Measured `json:"simulated"` // nil if simulation failed
	// Distribution is the distribution of a round's total win, or nil if it is
	// unknown. Live results can later be tested against it.
	Distribution *Distribution `json:"distribution"`
	FuelMax      int64         `json:"fuel_max"`  // most fuel used by one step
	DrawsMax     uint64        `json:"draws_max"` // most draws made by one step
	// FixedStrategies lists the strategies that were simulated because the mode has choices
	// and is too large to solve. Despite its name, it includes the bounds on all strategies.
	FixedStrategies *[]Strategy `json:"strategies,omitempty"`
	// HiddenDraws is "harmless" if the figures also hold for a player who knows the earlier draws
	// of a round, and otherwise "secret". It is empty without choices, and up to v0.6.0.
	HiddenDraws string `json:"hidden_draws,omitempty"`
	// Breakdown is exact for a small mode, and otherwise covers some of the simulated rounds. It is nil up to v0.7.0.
	Breakdown *breakdown.Parts `json:"breakdown,omitempty"`
}

// Strategies returns FixedStrategies, which is a pointer so that Mode stays comparable.
func (m Mode) Strategies() []Strategy {
	if m.FixedStrategies == nil {
		return nil
	}
	return *m.FixedStrategies
}

// Strategy holds the result of a player strategy.
type Strategy struct {
	Name     string     `json:"name"`
	Rounds   uint64     `json:"rounds"`
	RTP      float64    `json:"rtp"` // the declared RTP plus the measured gain over the declared strategy, limited to the interval
	RTPCI999 [2]float64 `json:"rtp_ci999"`
	Verdict  Verdict    `json:"verdict"` // pass, fail or unproved
}

// Declared holds the figures from the manifest.
type Declared struct {
	RTP          string `json:"rtp"`
	HitFrequency string `json:"hit_frequency"`
	MaxWinX      int64  `json:"max_win_x"` // whole stakes
}

// Exact holds the results of enumerating all draws of a mode. Fractions are in lowest
// terms.
type Exact struct {
	Countable       bool    `json:"countable"`
	States          uint64  `json:"states"`
	Leaves          uint64  `json:"leaves"`
	RTP             float64 `json:"rtp"`
	RTPNum          string  `json:"rtp_num"`
	RTPDen          string  `json:"rtp_den"`
	HitFrequency    float64 `json:"hit_frequency"`
	SD              float64 `json:"sd"`
	MaxWinX         float64 `json:"max_win_x"`   // in stakes; 0 if a paying cycle leaves only the declared maximum as a limit
	RTPOptimal      string  `json:"rtp_optimal"` // a fraction "n/d"; empty if the player has no choices
	RTPWorst        string  `json:"rtp_worst"`
	DeclaredByGame  bool    `json:"strategy_declared"` // RTP assumes the module's own strategy
	NoDistribution  string  `json:"no_distribution,omitempty"`
	DistinctWins    int     `json:"distinct_wins"`
	WhyNotCountable string  `json:"why_not_countable,omitempty"`
	// OnlyBounds is set if RTPOptimal and RTPWorst may be out of a player's reach, because there
	// are too many visible histories to solve.
	OnlyBounds bool   `json:"only_bounds,omitempty"`
	AtStakes   string `json:"at_stakes,omitempty"` // names the stakes at which the strategies were enumerated, if the module can see the stake
}

// Measured holds the results of a simulation.
type Measured struct {
	Rounds           uint64       `json:"rounds"`
	Seed             uint64       `json:"seed"`
	RTP              float64      `json:"rtp"`
	RTPCI99          [2]float64   `json:"rtp_ci99"`
	RTPCI999         [2]float64   `json:"rtp_ci999"`
	HitFrequency     float64      `json:"hit_frequency"`
	SD               float64      `json:"sd"`
	MaxWinX          float64      `json:"max_win_x"` // stakes
	FeatureFrequency float64      `json:"feature_frequency"`
	StepsMax         uint64       `json:"steps_max"` // most steps in one round
	OutcomeDigest    string       `json:"outcome_digest"`
	Convergence      []Checkpoint `json:"convergence"`
	// Again lists the seeds of additional runs, made to gather more rounds or to
	// retest an outlier. OutcomeDigest covers only the first run, and all other
	// figures cover all runs.
	Again []uint64 `json:"again,omitempty"`
	// RepeatLargest is the command that plays the round with the largest win. Only a local check
	// that ends within its budget gives it.
	RepeatLargest string `json:"repeat_largest,omitempty"`
}

// Checkpoint is the cumulative RTP after a number of rounds, with the half-width of
// its 99% confidence interval.
type Checkpoint struct {
	Rounds uint64  `json:"rounds"`
	RTP    float64 `json:"rtp"`
	Half99 float64 `json:"half99"`
}

// Distribution holds the probability of each total round win. The win per unit of cost
// is exactly WinMinor / CostMinor.
type Distribution struct {
	// Source is "exact" (all draws), "par" (the sheet's own), or "simulated".
	Source    string `json:"source"`
	CostMinor int64  `json:"cost_minor"` // cost of one round
	// Merged is set if neighbouring wins were combined at their mean, because there
	// were more than MaxPoints or the PAR sheet lists ranges.
	Merged bool    `json:"merged"`
	Points []Point `json:"points"` // ascending, 0 included
}

// MaxPoints is the maximum number of points in a Distribution.
const MaxPoints = 10_000

// Point is one win and its probability. Probabilities have twelve significant digits
// and sum to 1, up to rounding. Num and Den hold the exact fraction if it is known and
// not very long.
type Point struct {
	WinMinor    int64   `json:"win_minor"`
	Probability float64 `json:"probability"`
	Num         string  `json:"num,omitempty"`
	Den         string  `json:"den,omitempty"`
}

// Passed reports whether the report has checks and none is Fail or Unproved.
func (r *Report) Passed() bool {
	return len(r.Checks) > 0 && len(r.Failures()) == 0 && len(r.Open()) == 0
}

// Failures lists the checks that failed, in their order.
func (r *Report) Failures() []Result { return r.with(Fail) }

// EngineFailed reports whether the game engine computed a step of the module wrongly. The module cannot
// be released then, but no failure in the report shows a fault of its own.
func (r *Report) EngineFailed() bool {
	return slices.ContainsFunc(r.Failures(), func(c Result) bool { return c.Name == checkInterpreter })
}

// Open returns the checks whose verdict is Unproved, in order.
func (r *Report) Open() []Result { return r.with(Unproved) }

// Counts holds the number of checks with each verdict.
type Counts struct {
	Passed  int `json:"passed"`
	Warned  int `json:"warned"`
	Skipped int `json:"skipped"`
	Open    int `json:"open"`
	Failed  int `json:"failed"`
}

// Counts counts the checks by verdict.
func (r *Report) Counts() Counts {
	return Counts{Passed: len(r.with(Pass)), Warned: len(r.with(Warn)), Skipped: len(r.with(Skip)), Open: len(r.Open()), Failed: len(r.Failures())}
}

// Summary gives the counts and the margin in one line, such as "20 checks passed, 2
// warned, 4 skipped; RTP margin 0.005".
func (r *Report) Summary() string {
	n := r.Counts()
	text := fmt.Sprintf("%d checks passed, %d warned, %d skipped", n.Passed, n.Warned, n.Skipped)
	if n.Open > 0 {
		text += fmt.Sprintf(", %d open", n.Open)
	}
	if n.Failed > 0 {
		text += fmt.Sprintf(", %d failed", n.Failed)
	}
	if r.Asked.MarginRTP != "" {
		text += "; RTP margin " + r.Asked.MarginRTP
	}
	return text
}

// evidence returns the passed checks that rest on simulation instead of enumeration.
func (r *Report) evidence() []Result {
	if len(r.Failures()) > 0 {
		return nil
	}
	return slices.DeleteFunc(r.with(Pass), func(c Result) bool { return c.Name != "proof" && c.Name != "strategies" })
}

func (r *Report) with(v Verdict) []Result {
	var list []Result
	for _, c := range r.Checks {
		if c.Verdict == v {
			list = append(list, c)
		}
	}
	return list
}

// JSON encodes the report deterministically.
func (r *Report) JSON() ([]byte, error) {
	b, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("gate: encode the report: %w", err)
	}
	return b, nil
}

// ParseReport parses the output of Report.JSON. It ignores unknown fields, and rejects
// any other kind or schema version.
func ParseReport(b []byte) (*Report, error) {
	r := &Report{}
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("gate: read a report: %w", err)
	}
	if r.Kind != ReportKind || r.Schema != ReportVersion {
		return nil, fmt.Errorf("gate: read a report: kind %q version %d, want %q version %d", r.Kind, r.Schema, ReportKind, ReportVersion)
	}
	return r, nil
}
