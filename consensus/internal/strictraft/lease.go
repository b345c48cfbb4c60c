package strictraft

import (
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// The library (v1.8.0) reads the leader lease from its current configuration at every check, but
// ReloadConfig cannot change it. A node learns the round trips only after it has started, so the
// lease is stored into that configuration here. The lease only decides when a leader without a
// quorum steps down. No read or write relies on it (PROTOCOL 20).

// liveConfig returns the library's current configuration and the variable that holds it.
func liveConfig(r *raft.Raft) (raft.Config, *atomic.Value, error) {
	if field := reflect.ValueOf(r).Elem().FieldByName("conf"); field.IsValid() && field.Type() == reflect.TypeFor[atomic.Value]() {
		live := (*atomic.Value)(field.Addr().UnsafePointer())
		if config, ok := live.Load().(raft.Config); ok {
			return config, live, nil
		}
	}
	return raft.Config{}, nil, errors.New("this version of hashicorp/raft does not let the lease change")
}

// Retime sets the heartbeat timeout, the election timeout and the leader lease to wanted, unless
// they are close to it already. It returns the heartbeat timeout before and after.
func (t *Transport) Retime(wanted time.Duration) (before, after time.Duration, err error) {
	t.Settings.Lock()
	defer t.Settings.Unlock()
	config, live, err := liveConfig(t.raft.Load())
	if err != nil {
		return 0, 0, err
	}
	if before = config.HeartbeatTimeout; wanted*20 > before*21 || wanted*5 < before*4 {
		config.HeartbeatTimeout, config.ElectionTimeout = wanted, wanted
	}
	config.LeaderLeaseTimeout = config.HeartbeatTimeout
	if err := raft.ValidateConfig(&config); err != nil {
		return before, before, fmt.Errorf("set the timeouts to %s: %w", wanted, err)
	}
	live.Store(config)
	return before, config.HeartbeatTimeout, nil
}
