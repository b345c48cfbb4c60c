package leader

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"
)

// procedure is one call that a shard answers.
type procedure struct {
	request proto.Message // a nil pointer of the request's type
	serve   func(*Service, context.Context, *Call) (proto.Message, error)
	// searches is set where the call may read much of the journal.
	searches bool
}

var procedures = byName(
	answers((*Service).getWallet),
	answers((*Service).operatorGetWallet),
	answers((*Service).openSession),
	answers((*Service).play),
	searches((*Service).lookUpStep),
	answers((*Service).closeSession),
	answers((*Service).claim),
	answers((*Service).openClaimed),
	answers((*Service).deposit),
	answers((*Service).withdraw),
	answers((*Service).reverse),
	answers((*Service).setGame),
	answers((*Service).setOperator),
	answers((*Service).listOpenRounds),
	answers((*Service).resolveRound),
	answers((*Service).freezeRound),
	searches((*Service).lookUpTransaction),
	searches((*Service).getStatement),
	answers((*Service).findPlayer),
	answers((*Service).blockWallet),
	answers((*Service).confirmClocks),
)

type handler[R proto.Message] = func(*Service, context.Context, *Call, R) (proto.Message, error)

// answers makes the procedure of a handler's request type.
func answers[R proto.Message](handle handler[R]) procedure {
	var request R
	return procedure{request: request, serve: func(s *Service, ctx context.Context, call *Call) (proto.Message, error) {
		req, ok := call.Request.(R)
		if !ok {
			return nil, unknownProcedure(call)
		}
		return handle(s, ctx, call, req)
	}}
}

func searches[R proto.Message](handle handler[R]) procedure {
	p := answers(handle)
	p.searches = true
	return p
}

func byName(list ...procedure) map[string]procedure {
	named := map[string]procedure{}
	for _, p := range list {
		named[ProcedureOf(p.request)] = p
	}
	return named
}

// ProcedureOf is the name under which nodes forward a request: that of its message
// without "Request".
func ProcedureOf(request proto.Message) string {
	return strings.TrimSuffix(string(proto.MessageName(request).Name()), "Request")
}

// NewRequest gives an empty request of a procedure that shards answer, nil for any other.
func NewRequest(procedure string) proto.Message {
	if p, ok := procedures[procedure]; ok {
		return p.request.ProtoReflect().New().Interface()
	}
	return nil
}

// Searches says whether a procedure may read much of the journal.
func Searches(procedure string) bool { return procedures[procedure].searches }

func (s *Service) serve(ctx context.Context, call *Call) (proto.Message, error) {
	if p, ok := procedures[ProcedureOf(call.Request)]; ok {
		return p.serve(s, ctx, call)
	}
	return nil, unknownProcedure(call)
}

func unknownProcedure(call *Call) error {
	return refuse("unknown_procedure", "no shard answers %T", call.Request)
}
