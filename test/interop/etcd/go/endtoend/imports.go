// Package endtoend keeps the modules of etcd's own tests in go.mod. end_to_end_test.py compiles and runs these tests.
package endtoend

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/e2e"
)
