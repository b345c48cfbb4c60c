# Adds a directory target and the restore drill to compose.yaml; see docs/operate/backup.md#schedule-the-drill.
# The plan's backup.target.url must be /var/backups/edgereel.
x-node: &node
  volumes:
    - &target "${BACKUP_DIR:?set it to the backup directory, owned by EDGEREEL_USER}:/var/backups/edgereel:z"

services:
  eu-west-1: *node
  us-east-1: *node
  ap-south-1: *node

  # The profile keeps `up` from starting it.
  drill:
    profiles: [drill]
    image: edgereel
    user: ${EDGEREEL_USER}
    network_mode: none
    command: [backup, drill, --target, /var/backups/edgereel, --identity, /backup-key.txt, --work-dir, /tmp]
    read_only: true
    tmpfs: ["/tmp:mode=1777"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits: {core: 0}
    volumes:
      - *target
      - ./backup-key.txt:/backup-key.txt:ro,z
