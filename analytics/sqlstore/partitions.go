package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// In PostgreSQL, each detail table has a partition for each month of its column day, such as
// rounds_2026_11. The rows from before the table was partitioned are in one such as rounds_before_2026_11.

// errNoPartition means that a batch has the first row of a month.
var errNoPartition = errors.New("a table has no partition for a day")

var errPartitionDropped = errors.New("a partition was dropped while the report was being read")

// partition holds the months from first up to but not including end. first is empty for the oldest rows.
type partition struct{ table, first, end string }

func (p partition) name() string {
	if p.first == "" {
		return p.table + "_before_" + strings.Replace(p.end, "-", "_", 1)
	}
	return p.table + "_" + strings.Replace(p.first, "-", "_", 1)
}

// attach, unlike CREATE TABLE ... PARTITION OF, does not wait for the table's readers.
func (p partition) attach() string {
	from := "MINVALUE"
	if p.first != "" {
		from = "'" + p.first + "'"
	}
	return fmt.Sprintf("ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%s) TO ('%s')", p.table, p.name(), from, p.end)
}

// partitionsOf omits partitions that have other names, and returns none for SQLite.
func partitionsOf(ctx context.Context, tx dbTx, table string) (list []partition, _ error) {
	if !tx.isPostgres() {
		return nil, nil
	}
	var name string
	err := tx.query(ctx, "SELECT relname FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = to_regclass($1) ORDER BY relname", []any{table}, []any{&name}, func() {
		digits, isOldest := strings.CutPrefix(strings.TrimPrefix(name, table+"_"), "before_")
		month := strings.Replace(digits, "_", "-", 1)
		switch _, err := time.Parse(monthLayout, month); {
		case err != nil:
		case isOldest:
			list = append(list, partition{table, "", month})
		default:
			list = append(list, partition{table, month, nextMonth(month)})
		}
	})
	return list, err
}

func isPartitioned(ctx context.Context, tx dbTx, table string) (yes bool, _ error) {
	err := scan(ctx, tx, "SELECT relkind = 'p' FROM pg_class WHERE oid = to_regclass($1)", []any{table}, &yes)
	return yes, err
}

// partitionTables converts the tables that are not partitioned yet. The store also works with one
// that cannot be converted, so that is only logged.
func (s *Store) partitionTables(ctx context.Context) {
	for _, table := range detailTables {
		err := s.db.write(ctx, func(tx dbTx) error {
			if !tx.isPostgres() {
				return nil
			}
			if err := tx.lockSchema(ctx); err != nil {
				return err
			}
			if done, err := isPartitioned(ctx, tx, table); done || err != nil {
				return err
			}
			return partitionTable(ctx, tx, table)
		})
		if err != nil && ctx.Err() == nil {
			s.cfg.Logger.WarnContext(ctx, "a table of the report database stays unpartitioned until the next start", "table", table, "error", err)
		}
	}
}

// The queries below return text for the table $1.
const (
	// dependentsQuery finds what would follow the table when it is renamed, and then miss new rows.
	dependentsQuery = `SELECT DISTINCT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND refobjid = to_regclass($1)
		AND (deptype = 'n' OR classid IN ('pg_publication_rel'::regclass, 'pg_policy'::regclass, 'pg_trigger'::regclass))
		UNION SELECT 'row-level security' FROM pg_class WHERE oid = to_regclass($1) AND relrowsecurity`
	grantsQuery = `SELECT format('GRANT %s%s ON %I TO %s%s', privilege_type, columns, $1::text, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
			CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
		FROM (SELECT '' AS columns, relacl AS acl FROM pg_class WHERE oid = to_regclass($1)
			UNION ALL SELECT format(' (%I)', attname), attacl FROM pg_attribute WHERE attrelid = to_regclass($1) AND NOT attisdropped) AS lists, aclexplode(acl)`
	primaryKeyQuery = "SELECT quote_ident(conname) FROM pg_constraint WHERE conrelid = to_regclass($1) AND contype = 'p'"
)

// partitionTable makes the table the first partition of a new one, so that no row is copied. Only
// the new primary key is built.
func partitionTable(ctx context.Context, tx dbTx, table string) error {
	found := map[string][]string{}
	for _, query := range []string{dependentsQuery, grantsQuery, primaryKeyQuery} {
		var text string
		if err := tx.query(ctx, query, []any{table}, []any{&text}, func() { found[query] = append(found[query], text) }); err != nil {
			return err
		}
	}
	if dependents := found[dependentsQuery]; len(dependents) > 0 {
		return fmt.Errorf("other objects depend on it: %s; drop them, restart the service and create them again", strings.Join(dependents, ", "))
	}
	var lastDay string
	if err := tx.exec(ctx, "SET LOCAL lock_timeout = '30s'; LOCK "+table); err != nil {
		return err
	}
	if err := scan(ctx, tx, "SELECT COALESCE(MAX(day), '') FROM "+table, nil, &lastDay); err != nil {
		return err
	}
	old, last := table+"_empty", "DROP TABLE "+table+"_empty"
	if lastDay != "" {
		p := partition{table: table, end: nextMonth(monthOf(lastDay))}
		old, last = p.name(), p.attach()
	}
	statements := []string{"ALTER TABLE " + table + " RENAME TO " + old}
	for _, key := range found[primaryKeyQuery] {
		statements = append(statements, "ALTER TABLE "+old+" DROP CONSTRAINT "+key)
	}
	statements = append(statements, "CREATE TABLE "+table+" (LIKE "+old+" INCLUDING ALL, PRIMARY KEY (shard, seq, day)) PARTITION BY RANGE (day)", last)
	return tx.exec(ctx, strings.Join(append(statements, found[grantsQuery]...), "; "))
}

// addPartitions creates those that the events can need in any time zone.
func (s *Store) addPartitions(ctx context.Context, events []*edgereelv1.FeedEvent) error {
	months := map[string]bool{}
	for _, e := range events {
		t := time.UnixMilli(e.GetTimeMs()).UTC()
		months[t.AddDate(0, 0, -1).Format(monthLayout)], months[t.AddDate(0, 0, 2).Format(monthLayout)] = true, true
	}
	for _, table := range detailTables {
		err := s.db.write(ctx, func(tx dbTx) error { return addMonths(ctx, tx, table, slices.Sorted(maps.Keys(months))) })
		if err != nil {
			return fmt.Errorf("add a partition to %s: %w", table, err)
		}
	}
	return nil
}

func addMonths(ctx context.Context, tx dbTx, table string, months []string) error {
	if err := tx.lockSchema(ctx); err != nil {
		return err
	}
	if partitioned, err := isPartitioned(ctx, tx, table); !partitioned || err != nil {
		return err
	}
	existing, err := partitionsOf(ctx, tx, table)
	for _, month := range months {
		if err == nil && !slices.ContainsFunc(existing, func(p partition) bool { return p.first <= month && month < p.end }) {
			p := partition{table, month, nextMonth(month)}
			err = tx.exec(ctx, "CREATE TABLE "+p.name()+" (LIKE "+table+" INCLUDING ALL); "+p.attach())
		}
	}
	return err
}

// dropPartition drops one partition that ends before a month, and returns false if there is none.
func dropPartition(ctx context.Context, tx dbTx, table, month string) (bool, error) {
	list, err := partitionsOf(ctx, tx, table)
	i := slices.IndexFunc(list, func(p partition) bool { return p.end <= month })
	if err != nil || i < 0 {
		return false, err
	}
	var shard, lastSeq int64
	var newest [][]any
	err = tx.query(ctx, "SELECT shard, (SELECT COALESCE(MAX(seq), 0) FROM "+list[i].name()+" WHERE shard = c.shard) FROM cursors AS c", nil,
		[]any{&shard, &lastSeq}, func() { newest = append(newest, []any{shard, lastSeq}) })
	if err != nil {
		return false, err
	}
	if err := notePruned(ctx, tx, newest); err != nil {
		return false, err
	}
	// Batches queue behind this statement, so it must not wait for a long query.
	return true, tx.exec(ctx, "SET LOCAL lock_timeout = '1s'; DROP TABLE "+list[i].name())
}

// checkPartitions fails if a partition has been dropped since the snapshot was taken, because its
// rows then disappear from the snapshot too. Call it after the query that reads the table.
func checkPartitions(ctx context.Context, tx dbTx, table string) error {
	if !tx.isPostgres() {
		return nil
	}
	// pg_inherits is read from the snapshot, but the function returns NULL for a table that is gone now.
	var dropped bool
	err := scan(ctx, tx, "SELECT EXISTS (SELECT FROM pg_inherits WHERE inhparent = to_regclass($1) AND pg_table_is_visible(inhrelid) IS NULL)", []any{table}, &dropped)
	if err == nil && dropped {
		return errPartitionDropped
	}
	return err
}
