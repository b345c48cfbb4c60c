package e2e

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// defaultEdgePlayers is what docs/reference/traffic.md promises for the chart's default memory.
const defaultEdgePlayers = 3174

// fillEdge connects more players than an edge takes. It must refuse them instead of running out of memory.
func (c *kubeCluster) fillEdge() {
	c.players.stop()
	c.selectRegion("eu")
	c.setValues("eu", `--wait --set edges.resources.cpu=600m,edges.resources.memory=1Gi `+
		`--set-json 'edges.env=[{"name": "EDGEREEL_TRAFFIC_STREAM_CONNECTIONS_PER_ADDRESS", "value": "10000"}]'`)
	wantOutput(c.t, c.run("kubectl logs edgereel-edge-0"), fmt.Sprintf(`"stream_connections":%d,`, defaultEdgePlayers))

	office := c.connect()
	defer office.Close()
	token, cfg := c.playerToken(office, 0), c.players.config
	cfg.Observe, cfg.AttemptTimeout = nil, 3*time.Second
	cfg.Nodes = slices.DeleteFunc(slices.Clone(cfg.Nodes), func(n client.Node) bool { return n.Name != "eu-e1" })
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	arriving := make(chan struct{}, 16)
	for range defaultEdgePlayers + 100 {
		running.Go(func() {
			arriving <- struct{}{}
			arrived := sync.OnceFunc(func() { <-arriving })
			defer arrived()
			connected, err := client.New(ctx, cfg)
			if err != nil {
				return
			}
			defer connected.Close()
			player := connected.Player(token, c.players.wallets[0])
			for more := true; more; more = wait.For(ctx, 10*time.Second) {
				_, _ = player.GetWallet(ctx, true) // a full edge may refuse the call
				arrived()
			}
		})
	}
	refused := regexp.MustCompile(`edgereel_limited_total\{[^}]*"stream_connections"[^}]*\} [1-9]`)
	c.await(func() error {
		pod, err := c.api.get(ctx, "namespaces/eu/pods/edgereel-edge-0")
		if err != nil {
			return err
		}
		if status := pod.list("status.containerStatuses")[0]; status.number("restartCount") > 0 {
			c.t.Fatalf("the edge has crashed: %v", status["lastState"])
		}
		metrics, err := webFetch(ctx, http.DefaultTransport, http.MethodGet, "http://"+pod.text("status.podIP")+":7444/metrics", http.Header{}, nil)
		if err != nil {
			return err
		}
		memory := regexp.MustCompile(`(?m)^process_resident_memory_bytes.*`).Find(metrics)
		if !refused.Match(metrics) {
			return fmt.Errorf("the edge has refused no play stream, at %s", memory)
		}
		c.t.Logf("the full edge has %s", memory)
		return nil
	})
}
