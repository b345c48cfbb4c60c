package leader

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// procedure describes one RPC that a shard's leader handles.
type procedure struct {
	request proto.Message // a nil pointer of the request's type
	serve   func(*Service, context.Context, *Call) (proto.Message, error)
	traits  traits
}

// traits is a set of flags that determine how a node treats a procedure when the node
// is busy or its disk is full.
type traits uint8

const (
	searches    traits = 1 << iota // see [Searches]
	begins                         // see [BeginsWork]
	ends                           // see [EndsWork]
	fansOut                        // see [FansOut]
	callsCasino                    // see [CallsCasino]

	ordinary traits = 0
)

var procedures = byName(
	answers((*Service).getWallet, callsCasino),
	answers((*Service).operatorGetWallet, ordinary),
	answers((*Service).openSession, begins|fansOut),
	answers((*Service).checkLaunch, ordinary),
	answers((*Service).play, begins|ends|callsCasino),
	answers((*Service).lookUpStep, searches),
	answers((*Service).closeSession, ends),
	answers((*Service).claim, begins),
	answers((*Service).openClaimed, begins),
	answers((*Service).deposit, begins),
	answers((*Service).withdraw, ordinary),
	answers((*Service).reverse, ordinary),
	answers((*Service).chargeback, ordinary),
	answers((*Service).correct, ordinary),
	answers((*Service).grantFreeRounds, begins),
	answers((*Service).listFreeRounds, ordinary),
	answers((*Service).cancelFreeRounds, ordinary),
	answers((*Service).setGame, begins),
	answers((*Service).setOperator, ordinary),
	answers((*Service).syncOperator, ordinary),
	answers((*Service).listOpenRounds, ordinary),
	answers((*Service).resolveRound, ends),
	answers((*Service).freezeRound, ordinary),
	answers((*Service).lookUpTransaction, searches),
	answers((*Service).getStatement, searches),
	answers((*Service).findPlayer, ends),
	answers((*Service).findPlayers, searches|ends),
	answers((*Service).findOwner, searches),
	answers((*Service).matchPlayers, searches|ends),
	answers((*Service).blockWallet, ends),
	answers((*Service).setLimits, ends|fansOut),
	answers((*Service).linkWallets, ends|fansOut),
	answers((*Service).exchangeLimits, ends),
	answers((*Service).readDirectory, ordinary),
	answers((*Service).signOutWallet, ends),
	answers((*Service).closeWallet, ordinary),
	answers((*Service).eraseReasons, ordinary),
	answers((*Service).unlinkWallet, ordinary),
	answers((*Service).confirmClocks, ordinary),
	answers((*Service).revealSeeds, ordinary),
	answers((*Service).setCasinoToken, ordinary),
	answers((*Service).listOutbox, ordinary),
	answers((*Service).settleOutboxItem, ends),
)

type handler[R proto.Message] = func(*Service, context.Context, *Call, R) (proto.Message, error)

// answers wraps a handler for requests of type R in a procedure.
func answers[R proto.Message](handle handler[R], traits traits) procedure {
	var request R
	return procedure{request: request, traits: traits, serve: func(s *Service, ctx context.Context, call *Call) (proto.Message, error) {
		req, ok := call.Request.(R)
		if !ok {
			return nil, unknownProcedure(call)
		}
		return handle(s, ctx, call, req)
	}}
}

func byName(list ...procedure) map[string]procedure {
	named := map[string]procedure{}
	for _, p := range list {
		named[ProcedureOf(p.request)] = p
	}
	return named
}

// ProcedureOf returns the name under which a request is forwarded, which is its
// message name without the suffix "Request".
func ProcedureOf(request proto.Message) string {
	return strings.TrimSuffix(string(proto.MessageName(request).Name()), "Request")
}

// NewRequest returns an empty request for a procedure, or nil if shards do not serve
// it.
func NewRequest(procedure string) proto.Message {
	if p, ok := procedures[procedure]; ok {
		return p.request.ProtoReflect().New().Interface()
	}
	return nil
}

// Searches reports whether a procedure may read much of the journal or the player directory.
func Searches(procedure string) bool { return procedures[procedure].traits&searches != 0 }

// FansOut reports whether a procedure may wait for other shards.
func FansOut(procedure string) bool { return procedures[procedure].traits&fansOut != 0 }

// CallsCasino reports whether a procedure waits for the casino if the wallet is seamless.
func CallsCasino(procedure string) bool { return procedures[procedure].traits&callsCasino != 0 }

// BeginsWork reports whether a request starts new work, such as a session or a round.
// A Play request without a stake continues an open round, so it is not new work.
func BeginsWork(request proto.Message) bool {
	if play, ok := request.(*edgereelv1.PlayRequest); ok && play.GetStakeMinor() <= 0 {
		return false
	}
	return procedures[ProcedureOf(request)].traits&begins != 0
}

// EndsWork reports whether a request can end a round or a session, or block a player.
func EndsWork(request proto.Message) bool { return procedures[ProcedureOf(request)].traits&ends != 0 }

func (s *Service) serve(ctx context.Context, call *Call) (proto.Message, error) {
	if p, ok := procedures[ProcedureOf(call.Request)]; ok {
		return p.serve(s, ctx, call)
	}
	return nil, unknownProcedure(call)
}

func unknownProcedure(call *Call) error {
	return refuse("unknown_procedure", "no shard answers %T", call.Request)
}
