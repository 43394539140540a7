apiVersion: v2
name: conclave
description: A coordination server for ZooKeeper clients and etcd clients
type: application
version: 0.6.0
appVersion: 0.6.0
keywords: [zookeeper, etcd, coordination]
