#!/bin/bash
# Runs a command next to a real one-node Kubernetes, and removes the node afterwards. Both run in
# new user, network, mount, PID, UTS, IPC and cgroup namespaces, with no route out. No image is
# pulled. There is no DNS, and NetworkPolicies are not enforced. `install.sh node` installs the tools.
#
#   test-node.sh check               fail with the reason if this host cannot run the node
#   test-node.sh run COMMAND...      run a command on the client host, 198.51.100.2
#   test-node.sh image BINARY NAME   within that command, import a static edgereel and print its reference
#
# The client host reaches the pods and the load balancers' addresses, 192.0.2.0/24.
# $EDGEREEL_TEST_NODE is the directory with the node's kubeconfig, logs and API socket.
set -euo pipefail
self=$(realpath "$0") cache=${XDG_CACHE_HOME:-$HOME/.cache} state=${EDGEREEL_TEST_NODE:-}
debian=$cache/edgereel/containerd
controllers="cpu cpuacct cpuset memory devices freezer blkio pids systemd"
namespaces=(--user --net --mount --pid --uts --ipc --cgroup --fork --kill-child)

fail() { echo "$*" >&2 && exit 1; }
start() { "$@" >"$state/log/$1.log" 2>&1 & }
own_cgroup() { echo "/sys/fs/cgroup/$1$(awk -F: -v c="$1" '$2 == c || $2 == "name=" c {print $3}' /proc/self/cgroup)"; }

retry() {
  local deadline=$((SECONDS + 240))
  until "$@" >/dev/null 2>&1; do
    if [ $SECONDS -gt $deadline ]; then
      tail -n 10 "$state"/log/* >&2
      fail "timed out: $*"
    fi
    sleep 0.5
  done
}

check() {
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "the Kubernetes node needs Linux on x86-64"
  [ "$(id -u)" = 0 ] || fail "the Kubernetes node needs root"
  [ "$(nproc)" -ge 2 ] && [ "$(awk '/^MemTotal/ {print $2}' /proc/meminfo)" -ge $((11 << 20)) ] ||
    fail "the Kubernetes node needs two CPUs and 12 GB of memory"
  for c in $controllers; do
    grep -qE "^[0-9]+:(name=)?$c:" /proc/self/cgroup && [ -w "$(own_cgroup "$c")" ] ||
      fail "the Kubernetes node needs a separate, writable cgroup v1 hierarchy for $c"
  done
  unshare "${namespaces[@]}" --map-root-user --mount-proc true || fail "the Kubernetes node needs permission to create namespaces"
  [ -e /proc/sys/net/bridge ] || fail "the Kubernetes node needs the kernel module br_netfilter"
}

run() {
  groups=() node=
  state=$(mktemp -d)
  trap remove EXIT
  trap 'exit 130' HUP INT TERM
  mkdir "$state"/{log,tmp,lib,pods,cni}
  # The node gets a child of each of the caller's cgroups, so the caller's limits still apply.
  for c in $controllers; do
    group=$(own_cgroup "$c")/edgereel-kube-$$
    mkdir "$group"
    groups+=("$group")
    if [ "$c" = cpuset ]; then for f in cpus mems; do cat "$group/../cpuset.$f" >"$group/cpuset.$f"; done; fi
    # The node has about 16 busy processes. By default, they would together weigh as much as one.
    if [ "$c" = cpu ]; then echo 16384 >"$group/cpu.shares"; fi
  done
  (
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    # The first process gains its capabilities with the ID map, which clears the signal of --kill-child.
    exec env -i PATH="$cache/edgereel/kubernetes/bin:$debian/usr/bin:$debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin" \
      HOME="$state" TMPDIR="$state/tmp" XDG_CACHE_HOME="$cache" KUBECONFIG="$state/kubeconfig" EDGEREEL_TEST_NODE="$state" \
      setpriv --pdeathsig KILL unshare "${namespaces[@]}" \
      sh -c 'until grep -q . /proc/self/uid_map; do sleep 0.1; done; exec setpriv --pdeathsig KILL "$0" init "$@"' "$self" "$@"
  ) &
  node=$!
  retry pgrep -P $node
  for map in gid_map uid_map; do echo "0 0 65536" >"/proc/$node/$map"; done
  wait $node
}

remove() {
  trap '' HUP INT TERM PIPE
  set +e
  # When the first process of a PID namespace exits, the kernel kills all the others.
  if grep -qs "edgereel-kube-$$" "/proc/$node/cgroup"; then kill -KILL "$node"; fi
  for group in "${groups[@]}"; do retry find "$group" -depth -type d -delete; done
  rm -rf "$state"
}

# import_image DIRECTORY NAME ENTRYPOINT imports DIRECTORY/files as an image, and prints its reference.
import_image() {
  local name=images.example/$2 digest
  chmod -R a+rX "$1/files"
  tar -C "$1/files" -cf "$1/layer.tar" .
  cat >"$1/config.json" <<END
{"architecture": "amd64", "os": "linux", "config": {"User": "65532:65532", "Env": ["PATH=/usr/bin:/bin"], "Entrypoint": $3},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$1/layer.tar" | cut -c-64)"]}}
END
  echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$name:1\"], \"Layers\": [\"layer.tar\"]}]" >"$1/manifest.json"
  tar -C "$1" -c manifest.json config.json layer.tar | ctr -n k8s.io images import - >/dev/null
  digest=$(ctr -n k8s.io images list "name==$name:1" | awk 'NR == 2 {print $3}')
  ctr -n k8s.io images tag --force "$name:1" "$name@$digest"
}

# The kernel's settings become read-only, which the kubelet accepts only in a user namespace.
isolate() {
  mount --make-rprivate /
  mount -t proc proc /proc
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  [ ! -e /proc/sysrq-trigger ] || mount --bind -o ro /proc/sysrq-trigger /proc/sysrq-trigger
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for c in $controllers; do
    mkdir "/sys/fs/cgroup/$c"
    mount -t cgroup -o "${c/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$c"
  done
  mount -t tmpfs tmpfs /run
  mount -t tmpfs tmpfs /opt
  mount --bind "$state/lib" /var/lib
  mount --bind "$state/pods" /var/log
  mount --make-rshared /
  hostname node
}

create_network() {
  ip link set lo up
  ip link add cni0 type bridge
  ip address add 198.18.0.1/24 dev cni0
  ip link set cni0 up
  ip route add 192.0.2.0/24 dev cni0
  ip route add 198.19.0.0/24 dev cni0
  ip netns add out
  ip link add out type veth peer name eth0 netns out
  ip address add 198.51.100.1/24 dev out
  ip link set out up
  printf '%s\n' 'link set lo up' 'address add 198.51.100.2/24 dev eth0' 'link set eth0 up' \
    'route add '{192.0.2,198.18.0}'.0/24 via 198.51.100.1' | ip -n out -batch -
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
  cat >cni/net.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "198.18.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
}

start_containerd() {
  cat >containerd.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "images.example/busybox:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "$debian/usr/lib/cni", conf_dir = "$state/cni"}
END
  start containerd --config containerd.toml
  retry ctr version
  install -D "$(find "$debian" -path '*/bin/busybox')" busybox/files/bin/busybox
  "$state/busybox/files/bin/busybox" --install busybox/files/bin
  import_image busybox busybox '["sleep", "1000000"]' >/dev/null
}

start_control_plane() {
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl genrsa -out accounts.key 2048
  cat >kubeconfig <<END
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
users: [{name: test, user: {token: $token}}]
clusters: [{name: test, cluster: {server: "https://198.18.0.1:6443", certificate-authority: "$state/certs/apiserver.crt"}}]
END
  chmod 600 kubeconfig
  start etcd --data-dir /run/etcd
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 198.18.0.1 --cert-dir certs \
    --token-auth-file tokens.csv --anonymous-auth=false --service-cluster-ip-range 198.19.0.0/24 --service-account-issuer test \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --kubelet-preferred-address-types InternalIP --enable-aggregator-routing
  retry kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --flex-volume-plugin-dir /run/flex \
    --service-account-private-key-file accounts.key --root-ca-file certs/apiserver.crt \
    --horizontal-pod-autoscaler-downscale-stabilization 15s --horizontal-pod-autoscaler-cpu-initialization-period 15s
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start kubectl proxy --unix-socket api.sock
  # Prometheus looks for these files as it would in a pod.
  install -D certs/apiserver.crt /run/secrets/kubernetes.io/serviceaccount/ca.crt
  printf %s "$token" >/run/secrets/kubernetes.io/serviceaccount/token
}

start_kubelet() {
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failSwapOn: false
oomScoreAdj: 0
resolvConf: ""
volumePluginDir: /run/flex
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
END
  start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip 198.18.0.1 --node-labels topology.kubernetes.io/zone=a
  cat >proxy.yaml <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $state/kubeconfig}
mode: iptables
clusterCIDR: 198.18.0.0/24
oomScoreAdj: 0
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
END
  start kube-proxy --config proxy.yaml
  retry kubectl wait --for condition=Ready node/node
}

case ${1:-} in
check) check ;;
run)
  check
  run "${@:2}"
  ;;
init)
  [ $$ = 1 ] && [ -n "$state" ] || fail "use test-node.sh run"
  isolate
  cd "$state"
  create_network
  start_containerd
  start_control_plane
  start_kubelet
  cd "$OLDPWD"
  # This shell stays, because the first process must reap the orphans.
  ip netns exec out "${@:2}" &
  wait $!
  ;;
image)
  [ -n "$state" ] || fail "use test-node.sh image within test-node.sh run"
  install -D "$2" "$state/images/$3/files/usr/bin/edgereel"
  import_image "$state/images/$3" "$3" '["/usr/bin/edgereel"]'
  ;;
*) fail "usage: test-node.sh check | run COMMAND... | image BINARY NAME" ;;
esac
