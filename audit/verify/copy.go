package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/bounded"
)

// copySchema is the format version of an offline ledger copy. A copy has one NODE.json
// per node. For each shard, that file holds the node's latest ledger position and
// lists, in order, the files ("parts") that contain the journal.
const copySchema = 2

const copySuffix = ".json"

// copyHead is the content of NODE.json, the index file of one node's ledger copy.
type copyHead struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	// Shards is a GetShardsResponse.
	Shards json.RawMessage `json:"shards"`
	// Journals lists, for each shard, the names of the files that contain its journal,
	// in order.
	Journals map[uint32][]string `json:"journals"`
}

// Copy saves a node's journals and the latest position of each of its shards in dir,
// so that they can be verified offline. Use one directory for all nodes of a cluster,
// because journal data that is identical on several nodes is stored only once.
func Copy(ctx context.Context, dir string, node Node) error {
	if err := copyNode(ctx, dir, node); err != nil {
		return fmt.Errorf("copy the ledger of %s: %w", node.Name(), err)
	}
	return nil
}

func copyNode(ctx context.Context, dir string, node Node) error {
	shards, err := node.GetShards(ctx)
	if err != nil {
		return err
	}
	head := copyHead{Schema: copySchema, Node: node.Name(), Journals: map[uint32][]string{}}
	if head.Shards, err = protojson.Marshal(shards); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(dir, partsDir), 0o700); err != nil {
		return err
	}
	for _, s := range shards.GetShards() {
		if s.GetShardSeq() == 0 {
			continue
		}
		if head.Journals[s.GetShard()], err = copyJournal(ctx, parts(filepath.Join(dir, partsDir)), node, s); err != nil {
			return err
		}
	}
	text, err := json.MarshalIndent(head, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, node.Name()+copySuffix), append(text, '\n'), 0o600)
}

func copyJournal(ctx context.Context, to parts, node Node, s *edgereelv1.ShardHead) (names []string, err error) {
	var content []byte
	end := func() error {
		if len(content) == 0 {
			return nil
		}
		name, err := to.put(content)
		names, content = append(names, name), content[:0]
		return err
	}
	err = node.ReadJournal(ctx, s.GetShard(), s.GetFirstSeq(), s.GetShardSeq(), func(entry *edgereelv1.JournalEntry) error {
		if entry.GetShardSeq()%partEntries == 0 {
			if err := end(); err != nil {
				return err
			}
		}
		var err error
		content, err = appendEntry(content, entry)
		return err
	})
	return names, errors.Join(err, end())
}

// copied is a Node read from files.
type copied struct {
	name     string
	shards   *edgereelv1.GetShardsResponse
	journals map[uint32][]string
	parts    parts
}

// OpenCopies opens all ledger copies in dir. It does not check the journal files yet.
// Each file's hash is checked when the file is read during verification.
func OpenCopies(dir string) ([]Node, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*"+copySuffix))
	if err != nil {
		return nil, fmt.Errorf("look for copies of ledgers: %w", err)
	}
	var nodes []Node
	for _, path := range files {
		c, err := openCopy(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		nodes = append(nodes, c)
	}
	return nodes, nil
}

func openCopy(path string) (*copied, error) {
	text, err := bounded.ReadFile(path, maxPartBytes)
	if err != nil {
		return nil, err
	}
	var head copyHead
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&head); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadCopy, err)
	}
	if head.Schema != copySchema || head.Node == "" {
		return nil, fmt.Errorf("schema %d, this build reads %d: %w", head.Schema, copySchema, ErrBadCopy)
	}
	shards := &edgereelv1.GetShardsResponse{}
	if err := protojson.Unmarshal(head.Shards, shards); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadCopy, err)
	}
	return &copied{name: head.Node, shards: shards, journals: head.Journals, parts: parts(filepath.Join(filepath.Dir(path), partsDir))}, nil
}

func (c *copied) Name() string { return c.name }

func (c *copied) GetShards(context.Context) (*edgereelv1.GetShardsResponse, error) {
	return c.shards, nil
}

// ReadJournal implements Node. The byte slices in the entries are not copied, so all
// entries from one file share a buffer.
func (c *copied) ReadJournal(ctx context.Context, shard uint32, fromSeq, toSeq uint64, visit func(*edgereelv1.JournalEntry) error) error {
	for _, name := range c.journals[shard] {
		content, err := c.parts.get(name)
		if err != nil {
			return err
		}
		for len(content) > 0 {
			var entry *edgereelv1.JournalEntry
			if entry, content, err = cutEntry(content); err != nil {
				return fmt.Errorf("part %s: %w", name, err)
			}
			if seq := entry.GetShardSeq(); seq < fromSeq || toSeq != 0 && seq > toSeq {
				continue
			}
			if err := visit(entry); err != nil {
				return err
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// same reports whether two copies hold byte-identical journals of a shard.
func (c *copied) same(other *copied, shard uint32) bool {
	return c.parts == other.parts && slices.Equal(c.journals[shard], other.journals[shard])
}

// Replay always returns ErrNoReplay, because an offline copy lacks the keys to decrypt
// server seeds.
func (c *copied) Replay(context.Context, uint32, uint64, uint64) (*edgereelv1.ReplayResponse, error) {
	return nil, ErrNoReplay
}
