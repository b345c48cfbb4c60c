# Two of the seeded defects are of kinds that the chart does not have.
apiVersion: batch/v1
kind: CronJob
metadata: {name: other}
spec:
  schedule: "7 3 * * *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: other}
spec:
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: other}}
  template: {metadata: {labels: {app: other}}, spec: {containers: [{name: a, image: a}]}}
