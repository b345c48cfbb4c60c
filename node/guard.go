package node

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/plain"
	"github.com/edgereel/edgereel/node/internal/meshcall"
	"github.com/edgereel/edgereel/storage"
)

// methodHello is the mesh call by which replicas exchange the terms and log
// positions that they remember of each voter (PROTOCOL 22).
const methodHello = "marks"

// folderMark is the mark that names the incarnation of the data folder.
const folderMark = "folder"

// readLife finds out which run of which data folder this node is. A folder gets
// its name at its first start; one of an older build gets it now, which is in
// time because nobody remembers anything of it yet.
func readLife(store *storage.Store, random io.Reader) (consensus.Life, error) {
	draw := make([]byte, 16)
	if _, err := io.ReadFull(random, draw); err != nil {
		return consensus.Life{}, fmt.Errorf("draw the name of this run: %w", err)
	}
	folder, named := store.Mark(folderMark)
	if !named {
		folder = []byte(hex.EncodeToString(draw[8:]))
		if err := store.SetMark(folderMark, folder); err != nil {
			return consensus.Life{}, fmt.Errorf("name the data folder: %w", err)
		}
	}
	return consensus.Life{Folder: string(folder), Boot: store.Boot(), Run: hex.EncodeToString(draw[:8])}, nil
}

// guard is what keeps this node out of a group where it lost what it promised. kept is
// the number under which the store has its copy.
func (p *peers) guard(life consensus.Life, store *storage.Store, group, kept uint32, log *slog.Logger) *consensus.GuardConfig {
	return &consensus.GuardConfig{
		Life: life, Store: store, Key: fmt.Sprintf("marks/%08x", kept), Logger: log.With("group", group),
		Ask: func(ctx context.Context, node string, hello consensus.Hello) (consensus.Hello, error) {
			return p.hello(ctx, node, group, hello)
		},
	}
}

// hello brings a replica's hello to another node.
func (p *peers) hello(ctx context.Context, node string, group uint32, hello consensus.Hello) (consensus.Hello, error) {
	req := &edgereelv1.MarkRequest{
		Version: peerVersion, Node: hello.Node, Group: group, Boot: hello.Life.Boot, Folder: hello.Life.Folder, Run: hello.Life.Run,
		Founded: hello.Founded, Marks: marksToWire(hello.Marks), Voters: hello.Voters, Config: hello.Config,
	}
	var reply edgereelv1.MarkReply
	err := meshcall.Ask(ctx, p.rpc, node, methodHello, req, &reply)
	switch {
	case meshcall.OlderBuild(err):
		// An older build remembers nothing; a rolling upgrade has to go on.
		return consensus.Hello{Node: node}, nil
	case err != nil:
		return consensus.Hello{}, err
	}
	return consensus.Hello{
		Node: node, Life: consensus.Life{Folder: reply.GetFolder(), Boot: reply.GetBoot(), Run: reply.GetRun()},
		Founded: reply.GetFounded(), Marks: marksFromWire(reply.GetMarks()), Voters: reply.GetVoters(), Config: reply.GetConfig(),
	}, nil
}

// serveHello answers another replica. Who asks is what its certificate says.
func serveHello(replicas map[uint32]*replica, registryLog *plain.Group, peer string, body []byte) ([]byte, error) {
	var req edgereelv1.MarkRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read marks: %w", err)
	}
	from := consensus.Hello{
		Node: peer, Life: consensus.Life{Folder: req.GetFolder(), Boot: req.GetBoot(), Run: req.GetRun()},
		Founded: req.GetFounded(), Marks: marksFromWire(req.GetMarks()), Voters: req.GetVoters(), Config: req.GetConfig(),
	}
	var answer consensus.Hello
	r := replicas[req.GetGroup()]
	switch {
	case req.GetGroup() == registryGroup && registryLog != nil:
		answer = registryLog.Hello(from)
	case r != nil:
		answer = r.group.Hello(from)
	default:
		return nil, fmt.Errorf("no replica of group %d", req.GetGroup())
	}
	return proto.Marshal(&edgereelv1.MarkReply{
		Version: peerVersion, Boot: answer.Life.Boot, Folder: answer.Life.Folder, Run: answer.Life.Run,
		Founded: answer.Founded, Marks: marksToWire(answer.Marks), Voters: answer.Voters, Config: answer.Config,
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
