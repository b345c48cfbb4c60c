package peers

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/shards/replica"
)

// MethodHello is the mesh call by which replicas exchange the terms and log
// positions that they remember of each voter (PROTOCOL 22).
const MethodHello = "marks"

// Hello exchanges watermarks with another node's replica of a group. Watermarks are
// the terms and log positions that a replica remembers of each voter. They reveal a
// voter whose disk has lost acknowledged data.
func (p *Client) Hello(ctx context.Context, node string, group uint32, hello consensus.Hello) (consensus.Hello, error) {
	req := &edgereelv1.MarkRequest{
		Version: WireVersion, Node: hello.Node, Group: group, Boot: hello.Life.Boot, Folder: hello.Life.Folder, Run: hello.Life.Run,
		Founded: hello.Founded, Marks: marksToWire(hello.Marks), Voters: hello.Voters, Config: hello.Config,
	}
	var reply edgereelv1.MarkReply
	if err := meshcall.Ask(ctx, p.RPC, node, MethodHello, req, &reply); err != nil {
		return consensus.Hello{}, err
	}
	return consensus.Hello{
		Node: node, Life: consensus.Life{Folder: reply.GetFolder(), Boot: reply.GetBoot(), Run: reply.GetRun()},
		Founded: reply.GetFounded(), Marks: marksFromWire(reply.GetMarks()), Voters: reply.GetVoters(), Config: reply.GetConfig(),
		LastTerm: reply.GetLastTerm(), LastIndex: reply.GetLastIndex(),
	}, nil
}

// ServeHello handles MethodHello. The peer argument is the node name from the caller's
// certificate. It is used instead of the unverified name in the request.
func ServeHello(replicas *replica.Set, registryLog *plain.Group, peer string, body []byte) ([]byte, error) {
	var req edgereelv1.MarkRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read watermarks: %w", err)
	}
	from := consensus.Hello{
		Node: peer, Life: consensus.Life{Folder: req.GetFolder(), Boot: req.GetBoot(), Run: req.GetRun()},
		Founded: req.GetFounded(), Marks: marksFromWire(req.GetMarks()), Voters: req.GetVoters(), Config: req.GetConfig(),
	}
	var answer consensus.Hello
	r := replicas.Get(req.GetGroup())
	switch {
	case req.GetGroup() == replica.RegistryGroup && registryLog != nil:
		answer = registryLog.Hello(from)
	case r != nil:
		answer = r.Group.Hello(from)
	default:
		return nil, fmt.Errorf("no replica of group %d", req.GetGroup())
	}
	return proto.Marshal(&edgereelv1.MarkReply{
		Version: WireVersion, Boot: answer.Life.Boot, Folder: answer.Life.Folder, Run: answer.Life.Run,
		Founded: answer.Founded, Marks: marksToWire(answer.Marks), Voters: answer.Voters, Config: answer.Config,
		LastTerm: answer.LastTerm, LastIndex: answer.LastIndex,
	})
}

func marksToWire(marks map[string]consensus.Mark) []*edgereelv1.MemberMark {
	wire := make([]*edgereelv1.MemberMark, 0, len(marks))
	for node, m := range marks {
		wire = append(wire, &edgereelv1.MemberMark{
			Node: node, Since: m.Since, Folder: m.Folder, Boot: m.Boot, Run: m.Run, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index,
		})
	}
	return wire
}

func marksFromWire(wire []*edgereelv1.MemberMark) map[string]consensus.Mark {
	marks := make(map[string]consensus.Mark, len(wire))
	for _, m := range wire {
		marks[m.GetNode()] = consensus.Mark{
			Since: m.GetSince(), Life: consensus.Life{Folder: m.GetFolder(), Boot: m.GetBoot(), Run: m.GetRun()},
			Term: m.GetTerm(), LogTerm: m.GetLogTerm(), Index: m.GetIndex(),
		}
	}
	return marks
}
