apiVersion: v2
name: edgereel
description: One region of an Edgereel cluster, configured from the cluster's plan file.
type: application
version: 0.1.0
kubeVersion: ">=1.29.0-0"
home: https://github.com/edgereel/edgereel
