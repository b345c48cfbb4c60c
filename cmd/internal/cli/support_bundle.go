package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor"
	"github.com/edgereel/edgereel/cmd/internal/doctor/hostcheck"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

// supportBundle is `edgereel support-bundle`.
type supportBundle struct {
	reachFlags

	Config string `help:"Configuration of a node on this machine. The node need not be running." placeholder:"FILE" type:"path"`
	Out    string `help:"The archive to write (default edgereel-support-TIME.tar.gz)." placeholder:"FILE" type:"path"`

	CPUProfile time.Duration `name:"cpu-profile" help:"How long to record each node's CPU use, at most 1m; 0s records none." default:"3s" placeholder:"DURATION"`
}

// bundleReport is the --json output of support-bundle.
type bundleReport struct {
	Schema  int      `json:"schema"`
	File    string   `json:"file"`
	Bytes   int64    `json:"bytes"`
	Files   []string `json:"files"`
	Missing []string `json:"missing"` // the items that could not be collected, each with the reason
}

func (*supportBundle) Help() string {
	return `Collects every node's status and metrics, and the findings of edgereel doctor, into
one archive. With --config, it adds a local node's configuration, resource limits,
disk state, and the names and sizes of its files. That part works even if the node
and the cluster are down. The archive contains no keys, tokens or player data, but
review it before you send it.

With an administrator's token, it also collects each node's CPU, heap and goroutine
profiles for "go tool pprof", as nodes/NODE/KIND.pprof. Play continues meanwhile.

Exit codes: 0 written, 1 nothing could be collected, 2 usage.

Examples:
  edgereel support-bundle
  edgereel support-bundle --config /var/lib/edgereel/node.yaml --out help.tar.gz
  edgereel support-bundle --cpu-profile 30s
  tar -tzf help.tar.gz`
}

// Run writes the archive.
func (s *supportBundle) Run(ctx context.Context, std *streams) (err error) {
	if s.CPUProfile < 0 || s.CPUProfile > time.Minute {
		return usage("--cpu-profile must be between 0s and 1m")
	}
	now := time.Now()
	if s.Out == "" {
		s.Out = "edgereel-support-" + now.UTC().Format("20060102T150405Z") + ".tar.gz"
	}
	file, err := os.OpenFile(s.Out, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	defer func() {
		if err = errors.Join(err, file.Close()); err != nil {
			_ = os.Remove(s.Out)
		} else {
			noteChange(ctx)
		}
	}()
	b := hostcheck.New(file, now)
	if err := errors.Join(b.Add("version.txt", []byte(node.Build()+"\n")), s.cluster(ctx, std, b), s.host(b)); err != nil {
		return err
	}
	if len(b.Names) == 1 {
		return fmt.Errorf("nothing could be collected: %s", b.Missing)
	}
	if err := b.Close(); err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	if s.JSON {
		return printJSON(std.out, bundleReport{1, s.Out, info.Size(), b.Names, notNil(b.Missing)})
	}
	fmt.Fprintf(std.out, "%s has %d files, %d KB.\n", s.Out, len(b.Names), info.Size()/1000)
	for _, missing := range b.Missing {
		fmt.Fprintf(std.out, "  left out: %s\n", missing)
	}
	return nil
}

// cluster adds the doctor's findings and each node's status, metrics and profiles.
func (s *supportBundle) cluster(ctx context.Context, std *streams, b *hostcheck.Bundle) error {
	cluster, err := s.connect(ctx, admin.Options{Scope: admin.AllNodes, Progress: std.err})
	if err != nil {
		b.Lacks("the status of the nodes", err)
		return nil
	}
	defer cluster.Close()
	nodes := doctor.Look(ctx, cluster)
	if err := b.AddJSON("findings.json", notNil(doctor.Diagnose(nodes, cluster.Revoked))); err != nil {
		return err
	}
	for _, n := range nodes {
		if n.Status == nil {
			b.Lacks("the status of "+n.Name, errors.New(n.Silence.Says))
		} else if text, err := protojson.Marshal(n.Status); err != nil {
			return fmt.Errorf("encode the status of %s: %w", n.Name, err)
		} else if err := b.Add("nodes/"+n.Name+"/status.json", text); err != nil {
			return err
		}
		if n.Metrics == nil {
			b.Lacks("the metrics of "+n.Name, n.MetricsErr)
		} else if err := b.Add("nodes/"+n.Name+"/metrics.txt", n.Metrics.Text); err != nil {
			return err
		}
	}
	return s.profiles(ctx, cluster, b)
}

// profiles records all responding nodes at the same time.
func (s *supportBundle) profiles(ctx context.Context, cluster *admin.Client, b *hostcheck.Bundle) error {
	request := &edgereelv1.CollectProfilesRequest{CpuMs: s.CPUProfile.Milliseconds()}
	profiles, errs := make([][]*edgereelv1.RuntimeProfile, len(cluster.Nodes)), make([]error, len(cluster.Nodes))
	var calls sync.WaitGroup
	for i, n := range cluster.Nodes {
		caller, err := cluster.Node(n.Name, cluster.Token)
		if errs[i] = cmp.Or(n.Err, err); errs[i] == nil {
			calls.Go(func() { profiles[i], errs[i] = caller.CollectProfiles(ctx, request) })
		}
	}
	calls.Wait()
	for i, n := range cluster.Nodes {
		switch what := "the profiles of " + n.Name; {
		case client.CodeOf(errs[i]) == "wrong_role":
			b.Lacks(what, errors.New("they require an administrator's token"))
		case errs[i] != nil:
			b.Lacks(what, errs[i])
		}
		for _, p := range profiles[i] {
			// An edge is not trusted to choose a path in the archive.
			if err := b.Add("nodes/"+n.Name+"/"+url.PathEscape(p.GetKind())+".pprof", p.GetData()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *supportBundle) host(b *hostcheck.Bundle) error {
	if s.Config == "" {
		return nil
	}
	cfg, err := config.Read(s.Config)
	if err != nil {
		return err
	}
	return b.AddHost(cfg)
}
