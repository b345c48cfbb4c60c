package gateway

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
)

// Anyone can get a demo from a lobby, so demos have limits of their own and take nothing
// from those of real play.
const (
	maxDemoCalls   = 128
	maxDemoWatches = 1024
	// demoAllowance is appended to an operator's name to select the rate limits of its demos.
	demoAllowance = "\x00demo"
)

func isDemoLaunch(request any) bool {
	launch, ok := request.(*edgereelv1.LaunchRequest)
	return ok && launch.GetMode() == "demo"
}

// checkDemoWallet calls check with a new wallet ID, which only selects the shard whose leader runs the demo.
func (g *Gateway) checkDemoWallet(ctx context.Context, region string, check func(id string) error) error {
	directory, err := g.callersDirectory(ctx)
	if err != nil {
		return err
	}
	if region == "" {
		region = anyHome(directory)
	}
	id, err := (&operators{g}).surrogate(g.cfg.Router.Slots().Home(region), region)
	if err != nil {
		return err
	}
	return awaitingProfile(directory, check(id.String()))
}

// callDemo replaces callShard for a demo.
func (g *Gateway) callDemo(ctx context.Context, shard router.Shard, call leader.Call, res proto.Message) error {
	if refusal := admitted(ctx).limited; refusal != nil {
		return g.limitError(refusal)
	}
	defer g.demoCalls.Add(-1)
	if g.demoCalls.Add(1) > maxDemoCalls {
		return api.RefuseFor(time.Second, "rate_limited", "this node is serving too many demos")
	}
	return g.cfg.Router.Call(ctx, shard, leader.ProcedureOf(call.Request), call, res)
}

// watchDemo only waits, because nobody but its player changes a demo wallet.
func (g *Gateway) watchDemo(ctx context.Context) error {
	defer g.demoWatches.Add(-1)
	if g.demoWatches.Add(1) > maxDemoWatches {
		return api.RefuseFor(watchTime, "rate_limited", "this node is serving too many demos")
	}
	select {
	case <-g.watches.ended:
		return api.Refuse("draining", "this node is shutting down")
	case <-time.After(watchTime):
	case <-ctx.Done():
	}
	return nil
}
