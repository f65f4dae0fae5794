apiVersion: v2
name: tideline
description: A cluster of Tideline, the timeline store
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.30.0-0"
