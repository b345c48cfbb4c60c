package experiment

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// File names in the directory of a run.
const (
	scenarioFile    = "scenario.yaml"
	environmentFile = "environment.json"
	historyFile     = "history.jsonl"
	timelineFile    = "timeline.json"
	casinoFile      = "casino.json"
	ledgerDir       = "ledger"
	logsDir         = "logs"
	resultFile      = "result.json"
	junitFile       = "junit.xml"
)

// Schema is the format version of timeline.json, environment.json, casino.json and result.json.
const Schema = 1

// Environment records the seed, build and machine of a run.
type Environment struct {
	Schema int    `json:"schema"`
	Seed   uint64 `json:"seed"`
	Build  string `json:"build"`
	Go     string `json:"go"`
	OS     string `json:"os"`
	CPUs   int    `json:"cpus"`
	// Replay is the command that repeats the run.
	Replay string `json:"replay"`
	// Runner is the version of edgereel-chaos that made the run. It is missing up to v0.6.0.
	Runner string `json:"runner,omitempty"`
}

// Timeline is the chronological record of a run's events.
type Timeline struct {
	Schema  int     `json:"schema"`
	BeganNS int64   `json:"began_ns"`
	EndedNS int64   `json:"ended_ns"`
	Events  []Event `json:"events"`
	// Records is the number of lines in the history file. Cluster lists the nodes and
	// each shard's voters. Both are missing from files written by early builds.
	Records int      `json:"records,omitempty"`
	Cluster *Cluster `json:"cluster,omitempty"`
	// BusyPercent is the share of the run during which some task on this machine
	// waited for a CPU. It is 0 if the operating system does not report it.
	BusyPercent float64 `json:"busy_percent,omitempty"`
	// Clients is set if the scenario has load.own_clients.
	Clients *load.Clients `json:"clients,omitempty"`
	// Pots has the jackpots that players saw.
	Pots []prizes.Display `json:"pots,omitempty"`
	// Launches has an entry for each node if the scenario has load.launches.
	Launches []Launches `json:"launches,omitempty"`
	// Lag has a sample for each second of the load. Runs of v0.5.0 and older have none.
	Lag []LagSample `json:"lag,omitempty"`
	// Observed is the part of the layout that the nodes reported. It is missing up to v0.6.0.
	Observed Layout `json:"observed,omitzero"`
	// Ports is set for an existing cluster. It is missing up to v0.7.0.
	Ports []Port `json:"ports,omitempty"`
	// Losses has an entry for each area that was restored. PlayerShards then has each player's shard.
	Losses       []undone.Loss     `json:"losses,omitempty"`
	PlayerShards map[string]uint32 `json:"player_shards,omitempty"`
}

// Kinds of events.
const (
	EventSteady     = "steady"      // the steady state holds, before or after the faults
	EventNoSteady   = "no_steady"   // the steady state was not reached in time
	EventInject     = "inject"      // a fault began
	EventHeal       = "heal"        // a fault was healed
	EventTrouble    = "trouble"     // a fault could not be injected or healed
	EventRefused    = "refused"     // a node correctly refused to serve
	EventNotRefused = "not_refused" // a node served although it should have refused
	EventLeader     = "leader"      // a shard's leader changed
	EventReturned   = "returned"    // a healed node serves again
	EventTurnedAway = "turned_away" // a healed node does not serve although its disk is intact
	EventBehind     = "behind"      // a voter did not catch up after the load had ended
	EventMoves      = "moves"       // the progress of a rebalance was observed
	EventWinsHeld   = "wins_held"   // every shard has a jackpot win at the step in Text
	EventAbort      = "abort"       // the run was ended early
)

// Event is one line of a timeline.
type Event struct {
	AtNS int64  `json:"at_ns"`
	Kind string `json:"kind"`
	// ID identifies a fault. The events for injecting and healing a fault have the
	// same ID.
	ID    int      `json:"id,omitempty"`
	Fault string   `json:"fault,omitempty"`
	Nodes []string `json:"nodes,omitempty"`
	Shard uint32   `json:"shard,omitempty"`
	Term  uint64   `json:"term,omitempty"`
	Text  string   `json:"text,omitempty"`
	// Packets is the number of packets that a link fault affected.
	Packets uint64 `json:"packets,omitempty"`
	// ShowedNS is for how long the other nodes reported a fault of an existing cluster. It is set for EventHeal.
	ShowedNS int64 `json:"showed_ns,omitempty"`
	// LeaderlessNS is how long no node had reported itself as the shard's leader
	// before this event.
	LeaderlessNS int64 `json:"leaderless_ns,omitempty"`
	// AckedPerSecond and P99MS are the measurements of EventSteady.
	AckedPerSecond float64 `json:"acked_per_second,omitempty"`
	P99MS          float64 `json:"p99_ms,omitempty"`
	// Moves is set for EventMoves.
	Moves *Moves `json:"moves,omitempty"`
}

// runDir is the results directory of a run.
type runDir string

func (f runDir) path(name string) string { return filepath.Join(string(f), name) }

func (f runDir) writeJSON(name string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err == nil {
		err = os.WriteFile(f.path(name), append(b, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}

func (f runDir) readJSON(name string, schema *int, v any) error {
	b, err := os.ReadFile(f.path(name))
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if *schema != Schema {
		return fmt.Errorf("read %s: schema %d, this build reads %d", name, *schema, Schema)
	}
	return nil
}

// evidence holds all inputs of a verdict.
type evidence struct {
	scenario    *scenario.Scenario
	environment Environment
	timeline    Timeline
	records     []history.Record
	copies      []verify.Node
	casino      *casinoBooks
}

// read loads the files of a run.
func (f runDir) read() (*evidence, error) {
	e := &evidence{}
	var err error
	if e.scenario, err = scenario.ReadPlayed(f.path(scenarioFile)); err != nil {
		return nil, err
	}
	if err := f.readJSON(environmentFile, &e.environment.Schema, &e.environment); err != nil {
		return nil, err
	}
	if err := f.readJSON(timelineFile, &e.timeline.Schema, &e.timeline); err != nil {
		return nil, err
	}
	if e.records, err = f.history(); err != nil {
		return nil, err
	}
	if e.copies, err = verify.OpenCopies(f.path(ledgerDir)); err != nil {
		return nil, err
	}
	if e.casino, err = f.casinoBooks(); err != nil {
		return nil, err
	}
	return e, nil
}

func (f runDir) history() ([]history.Record, error) {
	file, err := os.Open(f.path(historyFile))
	if err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	defer func() { _ = file.Close() }()
	records, err := history.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	return inOrder(records), nil
}

// inOrder sorts records by return time, since concurrent writers leave the lines in no
// particular order. It sorts pointers so that each large record is copied once.
func inOrder(records []history.Record) []history.Record {
	order := make([]*history.Record, len(records))
	for i := range records {
		order[i] = &records[i]
	}
	slices.SortStableFunc(order, func(a, b *history.Record) int { return cmp.Compare(a.ReturnNS, b.ReturnNS) })
	sorted := make([]history.Record, len(records))
	for i, r := range order {
		sorted[i] = *r
	}
	return sorted
}

// Played returns the scenario of the run in dir.
func Played(dir string) (*scenario.Scenario, error) {
	return scenario.ReadPlayed(runDir(dir).path(scenarioFile))
}
