package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/bundle"
	"github.com/edgereel/edgereel/cmd/edgereel/internal/doctor"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
)

// supportBundle is `edgereel support-bundle`.
type supportBundle struct {
	reachFlags

	Config string `help:"The configuration of a node on this machine, which may be dead." placeholder:"FILE" type:"path"`
	Out    string `help:"The archive to write (default edgereel-support-TIME.tar.gz)." placeholder:"FILE" type:"path"`
}

// bundleReport is --json of support-bundle.
type bundleReport struct {
	Schema  int      `json:"schema"`
	File    string   `json:"file"`
	Bytes   int64    `json:"bytes"`
	Files   []string `json:"files"`
	Missing []string `json:"missing"` // what could not be had, and why
}

// Help is shown by --help.
func (*supportBundle) Help() string {
	return `Packs what somebody who helps you needs to know: what every node says of itself and of the
cluster, its metrics, and what edgereel doctor finds. With --config also a node's
configuration, limits and disk, and the names and sizes of its files; the node may be dead,
and the cluster too. No key, no token and no player is in it. Look through it all the same
before you send it.

Exit codes: 0 written, 1 nothing could be had, 2 usage.

Examples:
  edgereel support-bundle
  edgereel support-bundle --config /var/lib/edgereel/node.yaml --out help.tar.gz
  tar -tzf help.tar.gz`
}

// Run writes the archive.
func (s *supportBundle) Run(ctx context.Context, std *streams) (err error) {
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
		}
	}()
	b := bundle.New(file, now)
	if err := errors.Join(b.Add("version.txt", []byte(node.Build()+"\n")), s.cluster(ctx, b), s.host(b)); err != nil {
		return err
	}
	if len(b.Names) == 1 {
		return fmt.Errorf("nothing could be had: %s", b.Missing)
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

// cluster adds what the nodes say.
func (s *supportBundle) cluster(ctx context.Context, b *bundle.Bundle) error {
	cluster, err := s.discover(ctx, statusTime)
	if err != nil {
		b.Lacks("what the nodes say", err)
		return nil
	}
	defer cluster.Close()
	nodes := doctor.Look(ctx, cluster)
	if err := b.AddJSON("findings.json", notNil(doctor.Diagnose(nodes, cluster.Revoked))); err != nil {
		return err
	}
	for _, n := range nodes {
		if n.Status == nil {
			b.Lacks("what "+n.Name+" says", errors.New(n.Silence.Says))
		} else if text, err := protojson.Marshal(n.Status); err != nil {
			return fmt.Errorf("write what %s says: %w", n.Name, err)
		} else if err := b.Add("nodes/"+n.Name+"/status.json", text); err != nil {
			return err
		}
		if n.Metrics == nil {
			b.Lacks("the metrics of "+n.Name, n.MetricsErr)
		} else if err := b.Add("nodes/"+n.Name+"/metrics.txt", n.Metrics.Text); err != nil {
			return err
		}
	}
	return nil
}

func (s *supportBundle) host(b *bundle.Bundle) error {
	if s.Config == "" {
		return nil
	}
	cfg, err := config.Read(s.Config)
	if err != nil {
		return err
	}
	return b.AddHost(cfg)
}
