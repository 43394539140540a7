#!/bin/bash
# The first process of the node that cluster.py starts: node.sh ROOT VERSION PROGRAM...
#
# Runs in new namespaces, and keeps all state in the working directory. ROOT is a Debian system with containerd, and stays
# unchanged. The store of the API server listens on 127.0.0.1:2379. The node ends when one of its daemons ends.
set -euo pipefail
umask 022
if [ $$ != 1 ]; then
    echo "node.sh needs namespaces of its own: run cluster.py" >&2
    exit 2
fi

debian=$1 version=$2 programs=("${@:3}")
address=10.244.0.1 pods=10.244.0.0/16 services=10.96.0.0/16
export KUBECONFIG=/state/super-admin.conf

mount_root() {
    mkdir -p upper work root var/{lib,log} state/logs
    mount -t overlay -o "lowerdir=$debian,upperdir=upper,workdir=work" none root
    mount --bind --mkdir state root/state
    mount --bind var root/var # containerd cannot put its overlays on an overlay
    ln -s /run var/run
    mount -t tmpfs none root/run
    mount -t tmpfs none root/dev
    cp -a /dev/{null,zero,full,random,urandom,tty,fd} root/dev
    ln -s null root/dev/kmsg
    for each in "${programs[@]}"; do
        touch "root/usr/bin/${each##*/}"
        mount --bind -o ro "$each" "root/usr/bin/${each##*/}"
    done
    echo "nameserver 127.0.0.1" >root/etc/resolv.conf
    printf '%s\n' "127.0.0.1 localhost" "$address node" >root/etc/hosts
}

# A kubelet changes settings of the whole machine unless they have these values, so it gets private files.
mount_proc() {
    mount -t proc none root/proc
    for each in root/proc/sys/{fs,kernel,vm}; do
        mount --bind -o ro "$each" "$each"
    done
    for each in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1} \
        kernel/keys/{root_maxkeys=1000000,root_maxbytes=25000000}; do
        echo "${each#*=}" >"root/run/${each##*/}"
        mount --bind "root/run/${each##*/}" "root/proc/sys/${each%=*}"
    done
}

mount_sys() {
    mount -t sysfs -o ro none root/sys
    mount -t tmpfs none root/sys/fs/cgroup
    grep -E '^[^ ]+ /sys/fs/cgroup[^ ]* cgroup' /proc/mounts | while read -r _ place type options _; do
        mount --mkdir -t "$type" -o "$options" none "root$place"
    done
    if [ -e root/sys/fs/cgroup/cgroup.procs ]; then # version 2 passes controllers on only from groups without processes
        mkdir root/sys/fs/cgroup/daemons
        echo 1 >root/sys/fs/cgroup/daemons/cgroup.procs
    fi
    # The kubelet counts 64 processors, so pods fit with their usual requests. Pods see the real number.
    mount -t tmpfs none root/sys/devices/system
    mkdir -p root/sys/devices/system/cpu/cpu{0..63}
    echo 0-63 >root/sys/devices/system/cpu/online
}

make_network() {
    hostname node
    ip link add pods address 02:00:00:00:00:01 up type bridge # by default, the address changes with the ports
    ip address add "$address/${pods#*/}" dev pods
    ip route add $services dev pods
    echo 1 >/proc/sys/net/ipv4/ip_forward
    mkdir -p /etc/cni/net.d
    cat >/etc/cni/net.d/pods.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "$services", "gw": "$address"}]}}]}
EOF
}

start() {
    { "$@" &>"logs/$1" || tail --verbose "logs/$1"; } &
}

start_containerd() {
    cat >/etc/containerd/config.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/busybox:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
EOF
    start containerd
}

start_api_server() {
    cat >kubeadm.yaml <<EOF
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $address}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v$version
certificatesDir: /state/pki
encryptionAlgorithm: ECDSA-P256
networking: {serviceSubnet: $services}
EOF
    kubeadm init phase certs all --config=kubeadm.yaml >/dev/null
    kubeadm init phase kubeconfig super-admin --config=kubeadm.yaml --kubeconfig-dir=/state >/dev/null
    start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$address \
        --service-cluster-ip-range=$services --authorization-mode=RBAC --client-ca-file=pki/ca.crt \
        --tls-cert-file=pki/apiserver.crt --tls-private-key-file=pki/apiserver.key \
        --kubelet-client-certificate=pki/apiserver-kubelet-client.crt --kubelet-client-key=pki/apiserver-kubelet-client.key \
        --service-account-issuer=https://kubernetes.default.svc.cluster.local \
        --service-account-key-file=pki/sa.pub --service-account-signing-key-file=pki/sa.key
}

# A full disk of the machine must neither evict pods nor remove images, which no registry could supply again. Without groups
# for the classes of pods, busy pods do not outweigh the daemons with the shares of 64 processors.
start_kubelet() {
    cat >kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: pki/ca.crt}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
evictionHard: {nodefs.available: 0%}
imageGCHighThresholdPercent: 100
resolvConf: ""
clusterDNS: [$address]
clusterDomain: cluster.local
EOF
    start kubelet --config=kubelet.yaml --kubeconfig=$KUBECONFIG --node-ip=$address
}

# These are kubeadm's settings, except that kubeadm 1.34 exempts cluster.local from the cache, with an option that this
# CoreDNS lacks. Here an old address, or the absence of a name, is served for up to 30 seconds.
start_dns() {
    cat >Corefile <<EOF
.:53 {
    errors
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        kubeconfig $KUBECONFIG
        pods insecure
        ttl 30
    }
    cache 30
    loadbalance
}
EOF
    start coredns
}

mount_root
mount_proc
mount_sys
pivot_root root root/media
cd /state
umount --lazy /media
mount --make-rshared /
make_network
start_containerd
start_api_server
read -r # cluster.py sends a line when the API server is ready
start_kubelet
start_dns
start kube-controller-manager --kubeconfig=$KUBECONFIG --leader-elect=false --secure-port=0 --kube-api-qps=200 \
    --root-ca-file=pki/ca.crt --service-account-private-key-file=pki/sa.key
start kube-scheduler --kubeconfig=$KUBECONFIG --leader-elect=false --secure-port=0
start kube-proxy --kubeconfig=$KUBECONFIG --cluster-cidr=$pods --oom-score-adj=0 --conntrack-max-per-core=0 \
    --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
wait -n
