package node

import (
	"errors"

	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust"
	"github.com/edgereel/edgereel/node/trust/identity"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

func (n *Node) startSecrets() (err error) {
	n.onClose("log of unwrapped keys", identity.LogUnwraps(&n.cfg, n.log))
	n.certificates = &identity.Certificates{Config: &n.cfg, SetCredentials: n.endpoints.setCredentials, Metrics: n.tel.Metrics, Log: n.log}
	n.files = &identity.FileWatcher{Report: n.tel.Metrics.FileChecked, Log: n.log}
	if err := n.files.Begin(n.ctx, n.secretFiles()); err != nil {
		return err
	}
	n.keys, err = keystore.OpenForService(&n.cfg, n.clock.Now, n.opts.Rand)
	n.certificates.Keys = n.keys
	return err
}

// loadIdentity reads the node's certificate. An edge without a valid one asks the voters for it.
func (n *Node) loadIdentity() error {
	if err := n.keys.LoadIdentity(); err != nil {
		return err
	}
	if unfit, dialer := n.keys.View().Unfit, n.readmissionDialer(); unfit != nil && dialer != nil {
		if err := trust.Readmit(n.ctx, n.keys, dialer); err != nil {
			return errors.Join(unfit, err)
		}
	}
	return n.keys.View().Unfit
}

func (n *Node) readmissionDialer() trust.Dialer {
	if n.cfg.HasRole(config.RoleVoter) {
		return nil
	}
	return n.opts.Sockets.Dialer
}

func (n *Node) newTrust() *trust.Service {
	return &trust.Service{
		Store: n.keys, Registry: n.registry, Members: members.AllGroups{Service: n.cluster}, Mesh: n.rpc, Apply: n.certificates.Apply, Fatal: n.fatal, Rand: n.opts.Rand, Logger: n.log,
		Trusts: n.policy.Trusts, RaftVoters: n.roster.RaftVoters,
		Follows: n.roster.FollowsRegistry, Dialer: n.readmissionDialer(), AwaitTime: n.clock.Await,
	}
}

func (n *Node) startTrust() error {
	if err := n.trust.Prepare(n.ctx); err != nil {
		return err
	}
	if file := n.keys.RotatedAuthorityFile(); file != "" && n.cfg.Keys.Authority == "" {
		n.log.Warn("this voter holds the CA key although keys.authority is not set, because every voter stores a rotated CA's key", "file", file)
	}
	n.runUntilClose("trust", n.trust.Run)
	return nil
}
