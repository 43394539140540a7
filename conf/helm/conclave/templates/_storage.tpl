{{- /*
Takes the root, values with storageClass, and the object in the cluster. The class of an existing object is immutable, so
global.storageClass applies only to new ones.
*/}}
{{- define "conclave.storageClass" -}}
{{- $values := (first .).Values }}
{{- $global := ternary ($values.global).storageClass "" (dig "useGlobalStorageClass" true $values.persistence) | default "" }}
{{- $recorded := dig "metadata" "annotations" "conclave/storage-class" "" (last .) }}
{{- (index . 1).storageClass | default (empty (last .) | ternary $global $recorded) }}
{{- end }}

{{- /* Takes a size and a class. As in other charts, the class "-" turns dynamic provisioning off. */}}
{{- define "conclave.claim" -}}
accessModes: [ReadWriteOnce]
resources:
  requests: {storage: {{ first . }}}
{{- with last . }}
storageClassName: {{ trimPrefix "-" . | quote }}
{{- end }}
{{- end }}
