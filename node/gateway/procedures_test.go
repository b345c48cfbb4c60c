package gateway_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/leader"
)

// The rows of api.Procedures, the gateway's handlers and the list in node/leader/procedures.go
// are written apart. TestAuthorize_EveryProcedure finds a row without a handler; this one
// follows each row to the shards.
func TestProcedures_AgreeWithTheShards(t *testing.T) {
	// Only leaders send the first. The second needs a seamless operator, the third a list of players, and the fourth a wallet in ListBlocks.
	sent := map[string]bool{"ExchangeLimits": true, "SetCasinoToken": true, "FindPlayers": true, "FindOwner": true}
	for _, p := range api.Procedures() {
		request, routed := callWell(t, p)
		for _, r := range routed {
			name := leader.ProcedureOf(r)
			sent[name] = true
			if leader.NewRequest(name) == nil {
				t.Errorf("%s sends %s, which no shard answers", p.Path, name)
			}
			if p.Access == api.Reads && !onlyAsks(r) && (leader.BeginsWork(r) || leader.EndsWork(r)) {
				t.Errorf("%s is said to read, and sends %s, which begins or ends work", p.Path, name)
			}
		}
		if request == "edgereel.v1.RenewRequest" && len(routed) == 0 {
			t.Error("Renew does not ask the shard whether the player is blocked")
		}
		if request == "edgereel.v1.RedeemRequest" { // the gateway adds the contents of the code
			request = "edgereel.v1.CheckLaunchRequest"
		}
		if p.Has(api.Forwarded) && (len(routed) != 1 || proto.MessageName(routed[0]) != request) {
			t.Errorf("an edge forwards %s unchanged, but its handler sends %v", p.Path, routed)
		}
		// Only a shard refuses a keyed call whose token has expired.
		if p.Access == api.Keyed && !slices.ContainsFunc(routed, func(r proto.Message) bool { return proto.MessageName(r) == request }) {
			t.Errorf("%s is keyed, and its request reaches no shard", p.Path)
		}
	}
	protoregistry.GlobalTypes.RangeMessages(func(message protoreflect.MessageType) bool {
		if name := leader.ProcedureOf(message.New().Interface()); leader.NewRequest(name) != nil && !sent[name] {
			t.Errorf("shards answer %s, and no procedure sends it", name)
		}
		return true
	})
}

// onlyAsks is true of a claim that offers no wallet, and of a search that names only a player.
// Linking wallets only copies what the ledger already has, so it is as safe to retry. Matching players
// has the priority of a block only because an exclusion waits for it.
func onlyAsks(request proto.Message) bool {
	switch request.(type) {
	case *edgereelv1.LinkWalletsRequest, *edgereelv1.MatchPlayersRequest:
		return true
	}
	claim, ok := request.(*edgereelv1.ClaimRequest)
	return ok && claim.GetCandidate() == "" || proto.Equal(request, &edgereelv1.FindPlayerRequest{Player: "ann"})
}

// goodFields are enough for every request to pass the gateway's checks.
var goodFields = map[protoreflect.Name]any{
	"wallet": euWallet, "player": "ann", "currency": "EUR", "home_region": "eu", "transaction_id": "t", "reason": "r", "ttl_seconds": int64(60),
	"key": "a key of 16 bytes", "game": "g", "mode": "real",
}

// callWell calls a procedure with a good token and request. It gives the name of the request's
// message, and what the gateway sent to the shards for it.
func callWell(t *testing.T, p api.Procedure) (request protoreflect.FullName, routed []proto.Message) {
	t.Helper()
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.Replace(p.Path[1:], "/", ".", 1)))
	if err != nil {
		t.Fatal(err)
	}
	req := dynamicpb.NewMessage(found.(protoreflect.MethodDescriptor).Input())
	for name, value := range goodFields {
		if field := req.Descriptor().Fields().ByName(name); field != nil && field.Kind() != protoreflect.Uint32Kind {
			req.Set(field, protoreflect.ValueOf(value))
		}
	}
	if player := req.Descriptor().Fields().ByName("player"); player != nil && strings.Contains(p.Path, ".PromotionService/") {
		req.Clear(player) // these requests name a wallet or a player, but not both
	}
	if req.Descriptor().Name() == "SignOutRequest" { // so does this one
		req.Clear(req.Descriptor().Fields().ByName("wallet"))
	}
	if fields := req.Descriptor().Fields(); req.Descriptor().Name() == "MatchPlayersRequest" {
		req.Mutable(fields.ByName("players")).List().Append(protoreflect.ValueOf("ann"))
		req.Set(fields.ByName("list_id"), protoreflect.ValueOf("list"))
	}
	body, err := protojson.Marshal(req)
	if err != nil {
		t.Fatal(err)
	}
	d := newDoor(t, withBrands)
	d.shards.answer = func(res proto.Message) error {
		switch res := res.(type) {
		case *edgereelv1.ClaimResponse:
			res.Wallet = euWallet
		case *edgereelv1.FindPlayerResponse:
			res.Wallets, res.Currencies = []string{euWallet}, []string{"EUR"}
		case *edgereelv1.ReadDirectoryResponse:
			res.Wallets = []string{euWallet, strings.Repeat("7", len(euWallet))}
		case *edgereelv1.MatchPlayersResponse:
			res.Matches = []*edgereelv1.PlayerMatch{{}}
		case *edgereelv1.GetStatementResponse:
			res.Lines = []*edgereelv1.StatementLine{{WalletSeq: 1}} // or a watch would wait
		}
		return nil
	}
	bearer := d.player(t)
	if p.Roles[0] != token.RolePlayer {
		if bearer, err = d.issuer.Operator("acme", p.Roles[:1], time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	if renews := req.Descriptor().Name() == "RenewRequest"; renews || p.Roles[0] == token.RoleLaunch {
		launch := token.Launch{Wallet: euWallet, Game: "g", EndsAtMS: d.now.Add(time.Hour).UnixMilli()}
		if !renews {
			launch.Code = 1
		}
		if bearer, err = d.issuer.Launched("acme", launch, 0, time.Minute); err != nil {
			t.Fatal(err)
		}
	}
	d.post(t, strings.TrimPrefix(p.Path, "/edgereel.v1."), bearer, string(body))
	for _, call := range d.shards.calls {
		routed = append(routed, call.Request)
	}
	return req.Descriptor().FullName(), routed
}
