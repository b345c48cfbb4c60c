package node_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport"
)

// meshPeer is a process that has nothing but a certificate, and talks to the first pod.
type meshPeer struct {
	endpoint *transport.Endpoint
	mesh     *transport.Mesh
	rpc      *transport.RPC
}

func (p *pods) meshPeer(t *testing.T, ca *transport.Authority, issue transport.IssueConfig) meshPeer {
	t.Helper()
	issue.NotBefore, issue.NotAfter = time.Now().Add(-time.Minute), time.Now().Add(time.Hour)
	issued, err := ca.Issue(issue)
	must(t, err)
	issued.CAPEM = append(issued.CAPEM, p.authority.CertPEM()...)
	creds, err := issued.Credentials(nil)
	must(t, err)
	host := "host-" + keystore.KeyID(issued.KeyPEM)
	p.network.AddHost(host)
	socket, err := p.network.ListenPacket(host, 7443)
	must(t, err)
	var m meshPeer
	m.endpoint, err = transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: creds})
	must(t, err)
	m.mesh, err = transport.NewMesh(transport.MeshConfig{Endpoint: m.endpoint, Resolve: func(string) (string, error) { return p.configs[0].Self().Mesh, nil }})
	must(t, err)
	m.rpc, err = transport.NewRPC(transport.RPCConfig{Mesh: m.mesh})
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(m.mesh.Close(), m.endpoint.Close())) })
	return m
}

func nodeNamed(name string) transport.Identity {
	return transport.Identity{Region: "sa-east", Node: name, Role: transport.RoleNode}
}

// commitTrust replaces the trust record.
func (p *pods) commitTrust(t *testing.T, r keystore.Record) {
	t.Helper()
	r.Version, r.Cluster, r.Log = 1, cluster1, []keystore.Event{{Seq: r.Seq, Action: "test"}}
	text, err := json.Marshal(r)
	must(t, err)
	_, err = p.nodes[0].Registry().Submit(t.Context(), registry.Op{Person: "Bob", Trust: &registry.Trust{Seq: r.Seq, Record: text}})
	must(t, err)
	<-time.After(2 * time.Second) // virtual time, in which every node applies it
}

// admits reports whether the voter accepts a connection for a protocol, or starts the
// handler of a method.
func (m meshPeer) admits(ctx context.Context, voter, name string, body []byte) bool {
	if slices.Contains(transport.MeshALPNs(), name) {
		_, err := m.mesh.Conn(ctx, voter, name)
		return err == nil
	}
	_, err := m.rpc.Call(ctx, voter, name, body)
	failed, _ := errors.AsType[*transport.CallError](err)
	return err == nil || failed.Answered && failed.Code != transport.CodeForbidden && failed.Code != transport.CodeNoHandler
}

func TestMesh_EveryProtocolAndMethodAgainstEveryIdentity(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		p.start(t, 0)
		p.await(t, 0, http.StatusOK, "")
		p.commitTrust(t, keystore.Record{
			Seq: 9, Voters: map[string]bool{"joined": true, "demoted": false}, Nodes: map[string]uint64{"revoked": 9}, Out: map[string]bool{"revoked": true},
			Invitations: map[string]keystore.Invitation{"invited": {Role: "voter", UsedBy: []byte{1}}, "unredeemed": {Role: "voter"}},
		})
		ring, err := seeds.LoadRing(p.configs[0].Keys.Seeds, nil)
		must(t, err)

		const stranger, edge, voter, nobody = 0, 1, 2, 3
		target := p.configs[0].Node
		needs := map[string]int{
			transport.ALPNRaft: voter, transport.ALPNGossip: edge, transport.ALPNRPC: edge, transport.ALPNTrunk: edge, transport.ALPNBulk: edge,
			"browser-url": edge, "clock": edge, "digests": edge, "reach": edge, "registry-state": edge, "forward": edge, "relay": edge, "trust": edge,
			"compare": voter, "has": voter, "health": voter, "marks": voter, "member": voter, "operate": voter, "placement": voter, "registry-command": voter,
			"relay-message": voter, "retention": voter, "roots": voter, "key-file": voter, "segment": voter, "segment-index": voter, "history": voter, "shard-settings": voter, "tallies": voter, "game-stops": voter, "timing": voter,
			"backup-end": voter, "lineage": voter, "release-check": voter, "testify": voter, // TestReadiness_EdgeNeedsALeader asks the one question that an edge may
			"jackpot-pots": edge, "jackpot-reports": voter,
			"unknown": nobody,
		}
		for _, name := range slices.Concat(transport.MeshALPNs(), node.MeshMethods()) {
			if needs[name] == stranger || access.RuleFor(name) == access.Nobody {
				t.Errorf("%s needs a row in this test and in the table of package access", name)
			}
		}
		for _, id := range []struct {
			kind   string
			rights int
			ca     *transport.Authority
			issue  transport.IssueConfig
		}{
			{"a copy of the running voter", stranger, p.authority, transport.IssueConfig{Identity: nodeNamed(target)}},
			{"a voter in the trust record", voter, p.authority, transport.IssueConfig{Identity: nodeNamed("joined")}},
			{"an invited voter", voter, p.authority, transport.IssueConfig{Identity: nodeNamed("invited")}},
			{"a voter known only by its certificate", voter, p.authority, transport.IssueConfig{Identity: nodeNamed("new"), Voter: true}},
			{"an edge", edge, p.authority, transport.IssueConfig{Identity: nodeNamed(p.configs[1].Node)}},
			{"an edge whose name is in an open invitation", edge, p.authority, transport.IssueConfig{Identity: nodeNamed("unredeemed")}},
			{"a voter that rejoined as an edge", edge, p.authority, transport.IssueConfig{Identity: nodeNamed("demoted"), Voter: true}},
			{"a revoked voter", stranger, p.authority, transport.IssueConfig{Identity: nodeNamed("revoked"), Voter: true}},
			{"a voter of another CA", stranger, newAuthority(t), transport.IssueConfig{Identity: nodeNamed("joined"), Voter: true}},
			{"an operator certificate", stranger, p.authority, transport.IssueConfig{Identity: transport.Identity{Region: "r", Node: target, Role: transport.RoleOperator}}},
			{"a chaos certificate", stranger, p.authority, transport.IssueConfig{Identity: transport.Identity{Region: "r", Node: target, Role: transport.RoleChaos}}},
		} {
			peer := p.meshPeer(t, id.ca, id.issue)
			for name, needed := range needs {
				body := binary.BigEndian.AppendUint32(nil, 1)
				if got := peer.admits(t.Context(), target, name, body); got != (id.rights >= needed) {
					t.Errorf("%s uses %s: admitted is %t", id.kind, name, got)
				}
			}
			proof, err := ring.Proof(id.issue.Identity.Node)
			must(t, err)
			body, err := json.Marshal(map[string][]byte{"proof": proof})
			must(t, err)
			if got := peer.admits(t.Context(), target, "trust", body); got != (id.rights == voter) {
				t.Errorf("%s asks for the secrets with the founding seed key: admitted is %t", id.kind, got)
			}
		}

		raft, err := p.meshPeer(t, p.authority, transport.IssueConfig{Identity: nodeNamed("joined")}).mesh.Conn(t.Context(), target, transport.ALPNRaft)
		must(t, err)
		p.commitTrust(t, keystore.Record{Seq: 10})
		if raft.Err() == nil {
			t.Error("a Raft connection outlives its peer's rights")
		}
	})
}

type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

func (p *pods) publicClient(i int, text string) *connect.Client {
	calls := &http.Client{Transport: bearer{handlerTransport{p.nodes[i].PublicHandler()}, text}}
	return connect.NewClient(connecthttp.NewTransport(calls, "https://localhost"))
}

func TestEdge_HasNoMoreRightsThanItsCallers(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		p.start(t, 0, 1)
		p.await(t, 1, http.StatusOK, "")
		ctx, voter := t.Context(), p.configs[0].Node
		staff := func(holder, role string, life time.Duration) string {
			text, err := p.issuer(t, cluster1, 0).Operator(holder, []string{role}, life)
			must(t, err)
			return text
		}
		acme, brief := staff("acme", token.RoleOperator, time.Hour), staff("acme", token.RoleOperator, 20*time.Second)

		// An honest edge serves multi-step calls, wallet calls and long polls.
		operator := edgereelv1connect.NewOperatorServiceClient(p.publicClient(1, acme))
		open := func(player string) string {
			return poll.Value(t, "open a wallet", patience, func(ctx context.Context) (*edgereelv1.OpenWalletResponse, error) {
				return operator.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: "eu-west"})
			}).GetWallet().GetWallet()
		}
		own, other := open("anna"), open("ben")
		deposit := func(id string) *edgereelv1.DepositRequest {
			return &edgereelv1.DepositRequest{Wallet: own, TransactionId: id, AmountMinor: 100, Currency: "EUR"}
		}
		_, err := edgereelv1connect.NewOperatorServiceClient(p.publicClient(1, brief)).Deposit(ctx, deposit("private-id"))
		must(t, err)
		issued, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Player: "anna", Wallet: own, TtlSeconds: 600})
		must(t, err)
		anna := issued.GetToken()
		watched, err := edgereelv1connect.NewLobbyServiceClient(p.publicClient(1, anna)).WatchWallet(ctx, &edgereelv1.WatchWalletRequest{Wallet: own, AfterSeq: 1})
		if err != nil || len(watched.GetChanges()) != 1 || watched.GetChanges()[0].GetChangeMinor() != 100 {
			t.Errorf("the player sees %v, %v", watched, err)
		}
		_, err = operator.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: "ben", Key: "k", Person: "Carla", Reason: "a test"})
		must(t, err)
		_, err = edgereelv1connect.NewUpgradeServiceClient(p.publicClient(1, staff("root", token.RoleAdmin, time.Hour))).Hold(ctx, &edgereelv1.HoldRequest{})
		must(t, err)
		<-time.After(20 * time.Second) // the brief token expires while the voter has it cached

		edge := p.meshPeer(t, p.authority, transport.IssueConfig{Identity: nodeNamed(p.configs[2].Node)})
		call := func(method, procedure, text string, req, res proto.Message) string {
			head := &edgereelv1.Forwarded{Shard: 1, Procedure: procedure, Principal: &edgereelv1.Principal{Operator: "acme", Roles: []string{token.RoleOperator, token.RoleAdmin}}}
			if text != "" {
				head.Credentials = &edgereelv1.Credentials{Token: text}
			}
			err := meshcall.Call(ctx, edge.rpc, voter, method, head, req, res)
			if !meshcall.Answered(err) {
				t.Fatalf("%s: %v", procedure, err)
			}
			return api.DetailOf(err).GetCode()
		}
		for _, c := range []struct {
			name, token string
			request     proto.Message
			want        string
		}{
			{"no token", "", deposit("a"), "not_here"},
			{"another token's signature", acme[:strings.LastIndex(acme, ".")] + anna[strings.LastIndex(anna, "."):], deposit("a"), "token_forged"},
			{"a player's token", anna, deposit("a"), "wrong_role"},
			{"another operator's token", staff("rival", token.RoleOperator, time.Hour), deposit("a"), "wrong_operator"},
			{"an expired token", brief, deposit("a"), "token_expired"},
			{"an expired token and a committed key", brief, deposit("private-id"), ""},
			{"another wallet", anna, &edgereelv1.PlayRequest{Wallet: other}, "wrong_wallet"},
			{"another wallet", anna, &edgereelv1.GetStatementRequest{Wallet: other}, "wrong_wallet"},
			{"a valid token", acme, &edgereelv1.ClaimRequest{Player: "eve", Currency: "EUR", Candidate: own}, "not_here"},
			{"a valid token", acme, &edgereelv1.OpenClaimedRequest{Wallet: other, Currency: "EUR"}, "not_here"},
			{"a valid token", acme, &edgereelv1.FindPlayerRequest{Player: "ben"}, "not_here"},
			{"a valid token", acme, &edgereelv1.BlockWalletRequest{Wallet: other}, "not_here"},
		} {
			if got := call(router.Method, leader.ProcedureOf(c.request), c.token, c.request, &edgereelv1.CashResponse{}); got != c.want {
				t.Errorf("%s with %s: got %q, want %q", leader.ProcedureOf(c.request), c.name, got, c.want)
			}
		}
		var page edgereelv1.GetStatementResponse
		if code := call(router.Method, "GetStatement", anna, &edgereelv1.GetStatementRequest{Wallet: own}, &page); len(page.GetLines()) == 0 || strings.Contains(page.String(), "private-id") {
			t.Errorf("a player's token reads %v %s", &page, code)
		}
		for _, procedure := range api.Procedures() {
			refusals := map[string]string{"": "token_missing", anna: "wrong_role"}
			if slices.Contains(procedure.Roles, token.RolePlayer) {
				refusals[anna] = "wrong_wallet"
			}
			switch procedure.Path {
			case edgereelv1connect.PlayerServiceListGamesProcedure:
				refusals[anna] = "" // it names no wallet
			case edgereelv1connect.LobbyServiceGetRulesProcedure:
				refusals[anna] = "invalid" // it names a module instead of a wallet
			case edgereelv1connect.RoundLinkServiceGetLinkedRoundProcedure:
				refusals[anna] = "invalid" // it names a round, and TestAuthorization tries another player's
			case edgereelv1connect.LaunchServiceRenewProcedure:
				refusals[anna] = "invalid" // only a token from a launch can be renewed
			}
			for text, want := range refusals {
				if got := call(relay.Method, procedure.Path, text, relay.NewRequest(procedure.Path), &edgereelv1.RelayedMessage{}); got != want && got != "not_here" {
					t.Errorf("relayed %s: got %q, want %q", procedure.Path, got, want)
				}
			}
		}
		if read, err := operator.GetWallet(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: own}); read.GetWallet().GetBalanceMinor() != 100 {
			t.Errorf("the wallet is %v, %v", read, err)
		}
		p.commitTrust(t, keystore.Record{Seq: 9, Holders: map[string]uint64{"acme": 9}})
		if got := call(router.Method, "Deposit", acme, deposit("a"), &edgereelv1.CashResponse{}); got != "token_revoked" {
			t.Errorf("a cached token that was revoked: got %q", got)
		}
	})
}

func TestEdge_GainsNothingByGossip(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		p.start(t, 0, 1)
		p.await(t, 1, http.StatusOK, "")
		const name = "a-edge" // sorts before the real leader
		edge := p.meshPeer(t, p.authority, transport.IssueConfig{Identity: nodeNamed(name)})
		address := edge.endpoint.Addr().String()
		carrier, err := transport.NewGossip(transport.GossipConfig{Endpoint: edge.endpoint, Advertise: address})
		must(t, err)
		go func() { _ = edge.endpoint.Run(t.Context()) }()
		gossip, err := membership.New(membership.Config{
			Node: name, Roles: []string{"voter"}, Mesh: address, Transport: carrier, Join: []membership.Peer{{Node: p.configs[0].Node, Mesh: p.configs[0].Self().Mesh}},
		})
		must(t, err)
		defer gossip.Close()
		must(t, gossip.UpdateMeta(func(s *membership.Status) { s.Leads, s.Keeps = []uint32{1}, []uint32{1} }))
		for i, n := range p.nodes[:2] {
			roster := n.Roster()
			poll.Value(t, "the claim spreads", patience, func(context.Context) (any, error) {
				if m, _ := roster.Gossip.Member(name); m.State != membership.StateAlive || len(m.Leads) == 0 {
					return nil, fmt.Errorf("node %d has %+v", i, m)
				}
				return nil, nil
			})
			for use, nodes := range map[string][]string{
				"forwarded calls":             append(roster.VotersOf(1, nil), roster.GossipedLeader(1)),
				"relayed calls":               roster.RelayTargets(),
				"blobs and canary statistics": roster.AlivePeers(),
				"the registry":                n.Registry().Presumed(),
				"the trust record":            members.AllGroups{Service: &members.Service{Roster: roster}}.Voters(),
			} {
				if slices.Contains(nodes, name) || i == 1 && !slices.Contains(nodes, p.configs[0].Node) {
					t.Errorf("for %s, node %d turns to %q", use, i, nodes)
				}
			}
		}
	})
}
