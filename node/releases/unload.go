package releases

import (
	"context"
	"maps"
	"time"

	"github.com/edgereel/edgereel/storage/blobs"
)

// A game that is not needed is unloaded once nobody has asked for it in a number of rounds. A table
// stays longer, because it takes little memory, and minutes to open.
const (
	unloadEvery      = time.Minute
	idleModuleRounds = 2
	idleTableRounds  = 60
)

// unloadIdle frees the games that can no longer be played. Their files stay.
func (in *installer) unloadIdle(ctx context.Context) {
	state, _ := in.cfg.Registry.Changed()
	needed := in.needed(state)
	maps.DeleteFunc(in.unloaded, func(d blobs.Digest, _ bool) bool { return !needed[d] })
	var modules []blobs.Digest
	in.mu.Lock()
	for d, l := range in.loaded {
		_, busy := in.busy[d]
		if builtIn := in.builtin[d] != nil || in.tablePaths[d] != ""; needed[d] || builtIn || busy {
			l.idleRounds = 0
			continue
		}
		switch l.idleRounds++; {
		case l.file == nil && l.idleRounds > idleModuleRounds:
			delete(in.loaded, d)
			modules = append(modules, d)
		case l.idleRounds > idleTableRounds:
			delete(in.loaded, d) // as after stop, the garbage collector closes the file
		}
	}
	in.mu.Unlock()
	for _, d := range modules {
		if err := in.cfg.Host.Unload(ctx, d); err != nil && ctx.Err() == nil {
			in.cfg.Logger.Warn("cannot unload a retired game", "digest", d.String(), "error", err)
		}
	}
}
