{{- /* Refuses a change that does not fit the state of the cluster. `helm template` finds nothing there. */}}
{{- $name := include "conclave.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $replicas := int .Values.replicas }}
{{- $voters := include "conclave.voters" . | int }}
{{- $live := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $running := dig "spec" "replicas" 0 $live | int }}
{{- $was := dig "metadata" "annotations" dict $live }}
{{- $before := include "conclave.earlierReplicas" . | int }}

{{- $firstClaim := lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-0" $name) }}
{{- if and .Release.IsUpgrade (not $live) (include "conclave.seesCluster" .) }}
{{- range lookup "apps/v1" "StatefulSet" $namespace "" | dig "items" list }}
{{- $notes := dig "metadata" "annotations" dict . }}
{{- if and (eq (get $notes "meta.helm.sh/release-name") $.Release.Name) (eq (get $notes "conclave/chart") $.Chart.Name) (ne .metadata.name (print $name "-observer")) }}
{{- fail (printf "cannot rename %s to %s: the new pods would start empty. Keep the name, or restore a backup into a new release." .metadata.name $name) }}
{{- end }}
{{- end }}
{{- $hasService := lookup "v1" "Service" $namespace $name }}
{{- if and (dig "metadata" "annotations" "helm.sh/hook" "" $firstClaim) (not $hasService) }}
{{- fail (printf "cannot upgrade %s: a restore created the claim data-%s-0, but the release has no StatefulSet and no Service. If that restore failed, an upgrade would start it empty: restore into a release with another name. If the servers have run since, run helm uninstall, which keeps the claims, and install without restore.claim." $name $name) }}
{{- else if and .Values.restore.claim $firstClaim }}
{{- fail (printf "cannot upgrade %s with restore.claim: its StatefulSet is missing, and only helm install restores. Remove restore.claim and restore.path; the upgrade then creates the StatefulSet again with the existing claims." $name) }}
{{- else if .Values.restore.claim }}
{{- fail (printf "cannot upgrade %s with restore.claim: it has no StatefulSet and no claim data-%s-0, and only helm install restores. Run helm uninstall, which keeps all claims, and install again." $name $name) }}
{{- end }}
{{- end }}

{{- /* Kubernetes refuses this too, but only after the hooks have changed the members. */}}
{{- range dig "spec" "volumeClaimTemplates" list $live }}
{{- $size := get $was "conclave/size" | default $.Values.persistence.size }}
{{- $class := include "conclave.storageClass" (list $ $.Values.persistence $live) | trimPrefix "-" }}
{{- if or (ne $size $.Values.persistence.size) (ne (.spec.storageClassName | default "") $class) }}
{{- fail (printf "cannot change persistence of %s, because a StatefulSet forbids it. Keep the values, and enlarge each claim with kubectl edit pvc." $name) }}
{{- end }}
{{- end }}

{{- /* A server that never had a volume has never voted. */}}
{{- $losesVoters := false }}
{{- $stopsVoters := false }}
{{- $declared := get $was "conclave/voters" | default $before | int }}
{{- range untilStep $voters $before 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-%d" $name .) | dig "status" "phase" "" | eq "Bound" }}
{{- $losesVoters = true }}
{{- /* A server that is no longer declared stays ready until the others have removed it. */}}
{{- $stopsVoters = or $stopsVoters (and (ge . $replicas) (or (lt . $declared) (include "conclave.isReady" (list $ .)))) }}
{{- end }}
{{- end }}
{{- if and $replicas $losesVoters }}
{{- if and $stopsVoters (or (not .Values.hooks) (and .Release.IsInstall $running)) }}
{{- fail (printf "cannot reduce %s from %d to %d replicas: only an upgrade with hooks=true removes voters before their pods stop. Keep replicas=%d in this step, set voters=%d, and wait until the other servers have left (docs/kubernetes.md#shrink-without-hooks)." $name $before $replicas $before $replicas) }}
{{- end }}
{{- range until $voters }}
{{- $pod := printf "%s-%d" $name . }}
{{- if not (include "conclave.isReady" (list $ .)) }}
{{- fail (printf "cannot reduce %s from %d to %d replicas: the pod %s is not ready, and the newest data may be on the other volumes. Run it with replicas=%d, all of them voters, until the pod is ready (docs/kubernetes.md#scale)." $name $before $voters $pod $before) }}
{{- end }}
{{- end }}
{{- end }}

{{- $readsList := eq (get $was "conclave/hooks") (toString .Values.hooks) }}
{{- if and $replicas $running (ne $replicas $running) (not $readsList) }}
{{- fail (printf "cannot change %s from %d to %d replicas: its pods would read the new list only after a restart. Keep replicas=%d in this step." $name $running $replicas $running) }}
{{- end }}

{{- /* Kubernetes restarts the pods from the last one down, and looks neither at the earlier ones nor at the budget. */}}
{{- if and $replicas (ne (get $was "conclave/pod") (include "conclave.serverPod" (list . "voter") | sha256sum)) }}
{{- $staying := min $running $voters | int }}
{{- $readyCount := 0 }}
{{- $down := "" }}
{{- $overlooked := "" }}
{{- range until $staying }}
{{- if include "conclave.isReady" (list $ .) }}
{{- $readyCount = add1 $readyCount }}
{{- $overlooked = $down }}
{{- else }}
{{- $down = printf "%s-%d" $name . }}
{{- end }}
{{- end }}
{{- if and $overlooked (eq $readyCount (add1 (div $staying 2))) }}
{{- fail (printf "cannot restart the pods of %s: %s is not ready, so the next restart would stop all writes. Repair that pod first. If it needs the new values, accept an outage and pass through replicas=0." $name $overlooked) }}
{{- end }}
{{- end }}

{{- $steps := dict "disabled" 0 "accepted" 1 "preferred" 2 "required" 3 }}
{{- $mode := get $was "conclave/tls-between-servers" | default "disabled" }}
{{- $distance := sub (get $steps $mode) (get $steps .Values.tls.servers.mode) }}
{{- if and $replicas $running (gt (max $running $replicas) 1) (gt (mul $distance $distance) 1) }}
{{- fail (printf "cannot change tls.servers.mode from %s to %s: a restarted server could not reach the others. Take one step with each upgrade: disabled, accepted, preferred, required." $mode .Values.tls.servers.mode) }}
{{- end }}

{{- with .Values.restore.claim }}
{{- if $.Release.IsInstall }}
{{- range lookup "v1" "PersistentVolumeClaim" $namespace "" | dig "items" list }}
{{- if regexMatch (printf "^data-%s-(observer-)?[0-9]+$" $name) .metadata.name }}
{{- fail (printf "cannot restore over existing data: the claim %s exists. Remove restore.claim to continue with its data, or restore into a release with another name (docs/kubernetes.md#restore)." .metadata.name) }}
{{- end }}
{{- end }}
{{- if and (include "conclave.seesCluster" $) (not (lookup "v1" "PersistentVolumeClaim" $namespace .)) }}
{{- fail (printf "cannot restore: the namespace %s has no claim %s. Correct restore.claim." $namespace .) }}
{{- end }}
{{- else if and $live (ne (get $was "conclave/restored-from") (printf "%s/%s" . $.Values.restore.path)) }}
{{- fail (printf "cannot restore over existing data: the release %s exists, and only helm install restores. Choose another name for the release, or remove restore.claim." $.Release.Name) }}
{{- end }}
{{- end }}
