apiVersion: v2
name: henge
description: An always-writeable key-value cluster with a Redis port
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.28.0-0"
keywords: [database, key-value, redis, memcached]
