package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// joinLimit is the timeout for a step in replacing a node. It is long enough for the
// cluster to notice that the old node has exited.
const joinLimit = 30 * time.Second

// successor is an empty host that joins the cluster in place of a node.
type successor struct {
	in *spawned
	// host holds the configuration and directory of the node being replaced.
	host  keystore.Host
	token string
}

func (in *spawned) newSuccessor(ctx context.Context, nodes []string) (s *successor, err error) {
	dir, cfg, err := in.cluster.NodeConfig(nodes[0])
	if err = errors.Join(err, in.killAll(ctx, nodes)); err != nil {
		return nil, err
	}
	s = &successor{in: in, host: keystore.Host{Folder: dir, Cluster: cfg.Cluster, Node: cfg.Node, Listen: cfg.Addresses.Public, Admin: cfg.Addresses.Admin}}
	invite := &edgereelv1.InviteRequest{TtlSeconds: 600, Invitation: &edgereelv1.Invitation{
		Node: cfg.Node, Region: cfg.Region, Role: string(cfg.Roles[len(cfg.Roles)-1]), Address: cfg.Self().Public,
	}}
	err = s.ask(ctx, in.run.token, func(n *client.NodeCaller) error {
		res, err := n.Invite(ctx, invite)
		s.token = res.GetToken()
		return err
	})
	if err == nil {
		err = s.join(ctx, s.host.Folder+".new")
	}
	return s, err
}

// ask makes the given call on each of the other nodes in turn, until the call
// succeeds, is permanently rejected or exceeds joinLimit.
func (s *successor) ask(ctx context.Context, token string, call func(*client.NodeCaller) error) error {
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	others := slices.DeleteFunc(s.in.cluster.Names(), func(name string) bool { return name == s.host.Node })
	for i := 0; len(others) > 0; i++ {
		n, err := s.in.run.client.Node(others[i%len(others)], token)
		if err == nil {
			err = call(n)
		}
		if refusal, ok := errors.AsType[*client.Error](err); err == nil || ok && refusal.Effect == client.NotApplied || !wait.For(ctx, silence) {
			return err
		}
	}
	return errors.New("the cluster has no other node to ask")
}

func (s *successor) join(ctx context.Context, dir string) error {
	host := s.host
	host.Folder = dir
	_, err := host.Join(func(req *edgereelv1.JoinRequest) (res *edgereelv1.JoinResponse, err error) {
		err = s.ask(ctx, s.token, func(n *client.NodeCaller) (err error) {
			res, err = n.Join(ctx, req)
			return err
		})
		return res, err
	})
	return err
}

// start replaces the old node's directory with the successor's, starts the node and
// waits until the cluster admits it.
func (s *successor) start(ctx context.Context) error {
	err := errors.Join(s.in.killAll(ctx, []string{s.host.Node}),
		os.Rename(filepath.Join(s.host.Folder, "node.log"), filepath.Join(s.host.Folder+".new", "node.log")),
		os.RemoveAll(s.host.Folder), os.Rename(s.host.Folder+".new", s.host.Folder), s.in.cluster.Start(s.host.Node))
	if err != nil {
		return err
	}
	return s.ask(ctx, s.in.run.token, func(n *client.NodeCaller) error {
		res, err := n.GetTrust(ctx, &edgereelv1.GetTrustRequest{})
		if len(res.GetInvitations()) > 0 {
			return fmt.Errorf("%s is not admitted", s.host.Node)
		}
		return err
	})
}

func onlyOne(nodes []string) error {
	if len(nodes) != 1 {
		return fmt.Errorf("one node is replaced at a time, not %q", nodes)
	}
	return nil
}

func injectJoinTwice(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	if err := onlyOne(nodes); err != nil {
		return effect{}, err
	}
	s, err := in.newSuccessor(ctx, nodes)
	if err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	made := effect{heal: s.start}
	switch err := s.join(ctx, s.host.Folder+".second"); {
	case err == nil:
		made.watch = func(context.Context) string { return "a second host has joined with the token of " + s.host.Node }
	case client.CodeOf(err) != "invitation_ended":
		return made, err
	default:
		made.says = "the second host is refused"
	}
	return made, nil
}

func injectReplacedNode(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	if err := onlyOne(nodes); err != nil {
		return effect{}, err
	}
	s, err := in.newSuccessor(ctx, nodes)
	if err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	return effect{heal: s.start, watch: func(ctx context.Context) string {
		if in.cluster.Ready(ctx, s.host.Node) {
			return s.host.Node + " serves after it was replaced"
		}
		return ""
	}}, in.cluster.Start(s.host.Node)
}
