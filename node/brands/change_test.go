package brands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

type fixedRegistry struct {
	Registry
	state *registry.State
}

func (r fixedRegistry) State() *registry.State { return r.state }

// foundLines starts a registry with the game "lines".
func foundLines() registry.Op {
	return registry.Op{ID: "1", Person: "test", Found: &registry.Found{Releases: []registry.Release{{
		Game: "lines", Version: "1.0.0", Studio: "reels", Kind: "wasm", Profile: "pure", MeterVersion: 1, FuelPerStep: 1, StakeMultipleMinor: 10,
		Module: registry.Digest{1}, ModuleBytes: 1, ParSheet: registry.Digest{2},
		Modes: []registry.Mode{{Name: "base", CostX100: 100, RTP: "0.96", MaxWinX: 100}, {ID: 1, Name: "ante", CostX100: 150, RTP: "0.96", MaxWinX: 100}},
	}}}}
}

func change(t *testing.T, current *wallet.Operator, fields string) (*wallet.Operator, error) {
	t.Helper()
	return changeUnder(t, int(registry.SupportedRules()), current, fields)
}

func changeUnder(t *testing.T, rules int, current *wallet.Operator, fields string) (*wallet.Operator, error) {
	t.Helper()
	found := foundLines()
	found.Version = rules
	state, res := registry.NewState().Apply(&found)
	req := &edgereelv1.SetBrandRequest{}
	if err := protojson.Unmarshal([]byte("{"+fields+"}"), req); err != nil || res.Refusal != nil {
		t.Fatal(err, res.Refusal)
	}
	return (&Store{Cluster: "prod", Registry: fixedRegistry{state: state}, Now: time.Now, MaxStakeMinor: 1_000_000}).next(current, Change{Operator: "acme", Request: req})
}

func TestChange_NamesWhatIsWrong(t *testing.T) {
	british, err := change(t, nil, `"create":true,"profile_name":"gb"`)
	if err != nil {
		t.Fatal(err)
	}
	bets := func(fields string) string {
		return `"catalogue":{"games":[{"game":"lines"}],"bets":[{"currency":"GBP",` + fields + `}]}`
	}
	for _, test := range [][2]string{
		{`"min_cycle_ms":2499`, "requires at least 2500"},
		{`"reality_check_interval_ms":3600001`, "at least every 3600000 ms"},
		{`"abandoned_after_ms":30`, "abandoned_after_ms is 30"},
		{`"profile_name":"UK"`, "use GB"},
		{`"profile":{}`, "needs a name"},
		{`"profile":{"name":"x","round_cost_limits":[{"currency":"EUR"}]}`, "positive round cost limit"},
		{`"time_zone":"Local"`, "IANA"},
		{`"time_zone":"Europe/Lodnon"`, "IANA"},
		{`"frame_origins":["https://casino.example/lobby"]`, "not an origin"},
		{`"frame_origins":["https://a.example; https://b.example"]`, "not an origin"},
		{`"frame_origins":["https://*.com"]`, "not an origin"},
		{`"frame_origins":["*","https://casino.example"]`, "pass it alone"},
		{`"frame_origins":["capacitor://localhost"]`, "or * for every site and app"},
		{`"catalogue":{},"remove_catalogue":true`, "either"},
		{`"catalogue":{"games":[{"game":"line"}]}`, `no released game "line"`},
		{`"catalogue":{"games":[{"game":"lines"},{"game":"lines"}]}`, "listed twice"},
		{`"catalogue":{"games":[{"game":"lines","modes":["buy"]}]}`, `no mode "buy": use base`},
		{`"catalogue":{"bets":[{"currency":"eur"}]}`, "ISO 4217"},
		{`"catalogue":{"games":[{}` + strings.Repeat(`,{}`, 1000) + `]}`, "1001 games; the limit is 1000"},
		{`"catalogue":{"games":[{"game":"` + strings.Repeat("x", 32<<10) + `"}]}`, "the limit is 32768"},
		{bets(`"levels_minor":[10,15]`), "only multiples of 10"},
		{`"catalogue":{"games":[{"game":"lines"}],"bets":[{"currency":"GBP"},{"currency":"EUR"}]}`, "profile GB does not allow EUR"},
		{bets(`"levels_minor":[10,510]`), "excludes the stake 510"},
		{bets(`"max_round_cost_minor":9`), "excludes the stake 10"},
		{bets(`"levels_minor":[10,5000000]`), "operator set acme --currency GBP --min-stake-minor 10 --max-stake-minor 5000000"},
		{`"profile_name":"none","catalogue":{"games":[{"game":"lines","modes":["base","ante"]}],"bets":[{"currency":"EUR","max_round_cost_minor":14}]}`, "excludes mode ante"},
		{`"currencies":[{"currency":"BTC","max_stake_minor":1}]`, "--decimals"},
		{`"currencies":[{"currency":"BTC","exponent":8}]`, "--max-stake-minor"},
		{`"currencies":[{"currency":"ETH","exponent":264,"max_stake_minor":1}]`, "at most 8 decimals"},
		{`"currencies":[{"currency":"<B>","exponent":0,"max_stake_minor":1}]`, "not a currency code"},
		{`"currencies":[{"currency":"IDR","exponent":0,"max_stake_minor":1}]`, "IDR has 2 decimals"},
		{`"currencies":[{"currency":"IDR","min_stake_minor":2,"max_stake_minor":1}]`, "must be a range"},
		{`"currencies":[{"currency":"IDR","max_stake_minor":1},{"currency":"IDR","max_stake_minor":2}]`, "listed twice"},
		{`"catalogue":{"games":[{"game":"lines"}],"bets":[{"currency":"GBP","levels_minor":[510]}]}`, "may cost at most 500"},
		{`"catalogue":{"games":[{"game":"lines","modes":["ante"]}]}`, "profile GB does not allow mode ante"},
		{bets(`"levels_minor":[20,10]`), "ascending"},
		{bets(`"levels_minor":[10],"default_minor":20`), "not one of the levels"},
		{bets(`"levels_minor":[1` + strings.Repeat(",1", 100) + `]`), "101 levels"},
	} {
		if _, err := change(t, british, test[0]); api.DetailOf(err).GetCode() != "invalid" || !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%.80s returned %v, want %q", test[0], err, test[1])
		}
	}
}

func TestChange_KeepsStricterSettingsOfTheOperator(t *testing.T) {
	var profile *wallet.Operator
	for _, step := range [][2]string{
		{`"create":true,"profile_name":"GB"`, "GB 2500 3600000"},
		{`"profile_name":"none"`, "GB 0 0"},
		{`"min_cycle_ms":3000,"reality_check_interval_ms":7200000`, "GB 3000 7200000"},
		{`"profile_name":"GB"`, "GB 3000 3600000"},
		{`"reality_check_interval_ms":60000`, "GB 3000 60000"},
		{`"reality_check_interval_ms":0`, "GB 3000 3600000"},
		{`"profile":{"name":"DE","min_cycle_ms":5000},"allow_removal":["round_cost_limits","no_feature_buy","reality_check_interval_ms","confirm_increases",
			"presentation/no_autoplay","presentation/no_turbo","presentation/no_loss_celebration","presentation/show_net_position","presentation/show_elapsed_time"]`, "DE 5000 0"},
	} {
		var err error
		if profile, err = change(t, profile, step[0]); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%s %d %d", profile.Jurisdiction, profile.MinCycleMS, profile.RealityCheckIntervalMS()); got != step[1] {
			t.Errorf("%s led to %q, want %q", step[0], got, step[1])
		}
	}
}

func TestEnforces_AcceptsALaterRevisionOnlyAfterACommit(t *testing.T) {
	revision := func(number uint64, atMS int64) *wallet.Operator {
		return &wallet.Operator{Settings: &wallet.OperatorSettings{Revision: number, ChangedAtMS: atMS}}
	}
	for name, test := range map[string]struct {
		held            *wallet.Operator
		unchanged, want bool
	}{
		"the same":                      {revision(5, 50), true, true},
		"earlier":                       {revision(4, 40), false, false},
		"a concurrent change":           {revision(6, 60), false, true},
		"the local registry is lagging": {revision(6, 60), true, false},
		"lost by a restored registry":   {revision(6, 40), false, false},
	} {
		if got := (Committed{Profile: revision(5, 50), unchanged: test.unchanged}).EnforcedBy(test.held); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
