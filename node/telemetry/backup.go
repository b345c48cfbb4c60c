package telemetry

import "github.com/prometheus/client_golang/prometheus"

// backupMetrics have no series unless the node is a voter with a backup target.
type backupMetrics struct {
	restorePoint, snapshot, complete *prometheus.GaugeVec
	uploading, failing               *prometheus.GaugeVec
	lastDrill, lastPassedDrill       *prometheus.GaugeVec
	uploaded, gaps                   *prometheus.CounterVec
}

// create initializes the metrics and returns them for registration.
func (b *backupMetrics) create() []prometheus.Collector {
	*b = backupMetrics{
		restorePoint:    gauge("backup_restore_point_seconds", "Time up to which the backup is complete, in Unix seconds; 0 if it cannot be restored yet. Shard 0 is the registry.", "shard"),
		snapshot:        gauge("backup_snapshot_seconds", "Time of the backup's current snapshot, in Unix seconds; 0 if there is none.", "shard"),
		complete:        gauge("backup_history_complete", "1 if the backup has all older journal segments, or for shard 0, all game modules.", "shard"),
		uploading:       gauge("backup_uploading", "1 if this node uploads the shard's backup.", "shard"),
		failing:         gauge("backup_failing", "1 if this node cannot read or write the shard's backup.", "shard"),
		lastDrill:       gauge("backup_last_drill_seconds", "End of the last restore drill, in Unix seconds; 0 if there was none."),
		lastPassedDrill: gauge("backup_last_passed_drill_seconds", "End of the last restore drill that passed, in Unix seconds; 0 if there was none."),
		uploaded:        counter("backup_uploaded_bytes_total", "Compressed size of the snapshots and Raft entries that this node uploaded.", "shard"),
		gaps:            counter("backup_gaps_total", "Times that Raft entries were compacted before this node could upload them.", "shard"),
	}
	return []prometheus.Collector{b.restorePoint, b.snapshot, b.complete, b.uploading, b.failing, b.lastDrill, b.lastPassedDrill, b.uploaded, b.gaps}
}

// BackupGroup sets the state of a Raft group's backup.
func (m *Metrics) BackupGroup(group uint32, restorePointMS, snapshotMS int64, historyComplete, uploading, failing bool) {
	b, shard := &m.backup, label(group)
	b.restorePoint.WithLabelValues(shard).Set(float64(restorePointMS) / 1000)
	b.snapshot.WithLabelValues(shard).Set(float64(snapshotMS) / 1000)
	b.complete.WithLabelValues(shard).Set(oneIf(historyComplete))
	b.uploading.WithLabelValues(shard).Set(oneIf(uploading))
	b.failing.WithLabelValues(shard).Set(oneIf(failing))
	b.gaps.WithLabelValues(shard) // start at 0, so that the first gap is an increase
}

// BackupUploaded counts the bytes of an uploaded object.
func (m *Metrics) BackupUploaded(group uint32, bytes int64) {
	m.backup.uploaded.WithLabelValues(label(group)).Add(float64(bytes))
}

// BackupGap counts a range of entries that the backup lacks.
func (m *Metrics) BackupGap(group uint32) { m.backup.gaps.WithLabelValues(label(group)).Inc() }

// BackupDrills sets the times of the last drill and of the last one that passed.
func (m *Metrics) BackupDrills(lastMS, lastPassedMS int64) {
	m.backup.lastDrill.WithLabelValues().Set(float64(lastMS) / 1000)
	m.backup.lastPassedDrill.WithLabelValues().Set(float64(lastPassedMS) / 1000)
}
