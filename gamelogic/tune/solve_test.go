package tune

import (
	"math"
	"math/rand/v2"
	"testing"
)

func twoTables(t *testing.T) (tables, []float64) {
	t.Helper()
	var ts tables
	err := ts.learn("mix 5 1 2 3 4 0;values 3 50 30 15 5;mix 5 1 2 3 4 0;")
	shares := ts.source()
	if err != nil || len(ts) != 2 || len(shares) != 8 {
		t.Fatal(ts, shares, err)
	}
	return ts, shares
}

func TestLearn_RefusesTwoTablesOfOneName(t *testing.T) {
	for _, other := range []string{"values 3 50 30 15 6;", "values 2 50 30 15 5;"} {
		if ts, _ := twoTables(t); ts.learn(other) == nil {
			t.Errorf("%s was accepted", other)
		}
	}
}

func randomSlopes(r *rand.Rand) []float64 {
	slopes := make([]float64, 8)
	for k := range slopes {
		slopes[k] = r.NormFloat64()
	}
	return slopes
}

// The gaps are those of a change that is known to be allowed, and often near its limits.
func TestSolve_ClosesEveryGapThatCanBeClosed(t *testing.T) {
	ts, shares := twoTables(t)
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		known := make([]float64, len(shares))
		for _, table := range [][]int{{0, 1, 2, 3}, {5, 6, 7}} {
			winner := table[r.IntN(len(table))]
			for _, k := range table {
				lost := shares[k] * min(0.89, 2*r.Float64())
				known[k] -= lost
				known[winner] += lost
			}
		}
		var equations []equation
		for range 1 + r.IntN(4) {
			slopes := randomSlopes(r)
			equations = append(equations, equation{slopes, dot(slopes, known), rtpSlack})
		}
		change := ts.solve(shares, equations)
		for _, e := range equations {
			if math.Abs(dot(e.slopes, change)-e.gap) > 1e-5 {
				t.Fatalf("the change %v leaves a gap of %g that %v closes", change, dot(e.slopes, change)-e.gap, known)
			}
		}
		for k, x := range change {
			if x < -0.9*shares[k]-1e-9 || math.Abs(sum(change[:5]))+math.Abs(sum(change[5:])) > 1e-6 || change[4] != 0 {
				t.Fatalf("the change %v is not allowed", change)
			}
		}
	}
}

func TestWhole_KeepsTheOddsOfFixedWeights(t *testing.T) {
	ts, _ := twoTables(t)
	wanted := []float64{0.0000123456, 0.3, 1.0 / 3, 0.7 - 1.0/3 - 0.0000123456, 0, 0.4444444, 0.3555556, 0.15}
	weights, shares := ts.whole(wanted)
	for k, share := range shares {
		if math.Abs(share-wanted[k]) > 1e-4*wanted[k] {
			t.Errorf("share %d is %g, want %g", k, share, wanted[k])
		}
	}
	if values := weights["values"]; values[0]+values[1]+values[2] != 19*values[3] || weights["mix"][4] != 0 {
		t.Error(weights)
	}
}

func TestClearDirections_TellsSlopesFromNoise(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for signals := range 3 {
		wrong := 0
		for range 200 {
			rows := [][]float64{randomSlopes(r), randomSlopes(r), randomSlopes(r)}
			for i, row := range rows {
				if signals > 0 {
					row[i%signals] += 30 / float64(1+i)
				}
			}
			if len(clearDirections(rows)) != signals {
				wrong++
			}
		}
		if wrong > 2 {
			t.Errorf("%d of 200 samples with %d directions gave another number", wrong, signals)
		}
	}
}
