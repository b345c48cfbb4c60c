package fence

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

// inAreas puts shards 1 and 2 into us and shard 3 into eu. Shard 4 has no area.
func inAreas(cfg Config, held ...uint32) Config {
	cfg.AreaOf = func(group uint32) string { return map[uint32]string{1: "us", 2: "us", 3: "eu"}[group] }
	cfg.Held = func() []uint32 { return held }
	return cfg
}

func TestEnds_StopOnlyTheirArea(t *testing.T) {
	for lost, others := range map[uint32]wallet.Code{1: "", 4: leader.CodeClusterReplaced} {
		synctest.Test(t, func(t *testing.T) {
			us, _ := voter(t, inAreas(Config{Ends: endsOf(lost)}, 1, 2), nil, leading(lacks), leading(includes), nil, leading(lacks))
			eu, _ := voter(t, inAreas(Config{Ends: endsOf(lost)}, 3), us, nil, nil, leading(includes))
			advance(window)
			wantCode(t, us, 1, leader.CodeClusterReplaced)
			wantCode(t, us, 2, leader.CodeClusterReplaced)
			wantUploads(t, us, false)
			wantCode(t, eu, 3, others)
			wantCode(t, eu, backup.Registry, others)
			wantUploads(t, eu, others == "")
			if text := eu.Refusal(1).Error(); strings.Contains(text, "area us is read-only") != (others == "") {
				t.Error(text)
			}
		})
	}
}

func TestGrowth_OfAnotherAreaIsNoCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var us, eu atomic.Uint64
		f, _ := voter(t, inAreas(Config{Ends: func(context.Context) ([]backup.End, error) {
			return []backup.End{{Group: 1, Index: 9 + us.Load()}, {Group: 3, Index: eu.Add(1)}}, nil
		}}, 1), nil, leading(lacks), nil, leading(includes))
		for _, elsewhere := range []bool{false, true} {
			advance(time.Minute)
			if text := f.Refusal(1).Error(); strings.Contains(text, "elsewhere") != elsewhere {
				t.Error(text)
			}
			us.Add(1)
		}
	})
}
