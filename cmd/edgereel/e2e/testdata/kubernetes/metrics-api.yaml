# Sends the autoscaler's requests for CPU use to the test.
apiVersion: v1
kind: Service
metadata: {name: metrics, namespace: kube-system}
spec: {clusterIP: 198.19.0.2, ports: [{name: https, port: 443}]}
---
apiVersion: v1
kind: Endpoints
metadata: {name: metrics, namespace: kube-system}
subsets: [{addresses: [{ip: 198.51.100.2}], ports: [{name: https, port: 4443}]}]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: {namespace: kube-system, name: metrics}
