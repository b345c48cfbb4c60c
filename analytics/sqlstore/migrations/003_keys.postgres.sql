-- Wait for the batches of instances that are still running, and let the next migration read whole tables.
SELECT shard FROM cursors ORDER BY shard FOR UPDATE;
SET LOCAL enable_seqscan = on;

-- A published table cannot be updated unless it has a replica identity. An administrator may
-- have added a key for that reason.
DO $$
DECLARE
    keyed regclass[] := ARRAY(SELECT conrelid::regclass FROM pg_constraint WHERE contype = 'p');
BEGIN
    IF 'open_rounds'::regclass <> ALL (keyed) THEN
        ALTER TABLE open_rounds ADD PRIMARY KEY USING INDEX open_rounds_by_round;
    END IF;
    IF 'hourly_totals'::regclass <> ALL (keyed) THEN
        ALTER TABLE hourly_totals ADD PRIMARY KEY USING INDEX hourly_totals_key;
    END IF;
    IF 'store_state'::regclass <> ALL (keyed) THEN
        ALTER TABLE store_state ADD COLUMN id BIGINT NOT NULL DEFAULT 1 PRIMARY KEY;
    END IF;
END $$;
ALTER TABLE void_rounds REPLICA IDENTITY FULL;
ALTER TABLE void_steps REPLICA IDENTITY FULL;
ALTER TABLE void_transactions REPLICA IDENTITY FULL;
