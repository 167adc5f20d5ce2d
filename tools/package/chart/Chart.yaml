apiVersion: v2
name: holdfast
description: A replicated log, with listeners and backups (docs/operate/kubernetes.md)
type: application
version: 0.5.0
# From this release on, a StatefulSet makes a deleted claim again.
kubeVersion: ">=1.27.0-0"
