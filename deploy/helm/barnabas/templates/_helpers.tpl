{{/* Most helpers take the root. Those of one component take (list $ COMPONENT). */}}

{{/* The prefix of every object's name, and the label app.kubernetes.io/instance. */}}
{{- define "barnabas.name" }}{{ .Values.fullnameOverride | default .Release.Name }}{{ end }}

{{- define "barnabas.selector" -}}
app.kubernetes.io/name: barnabas
app.kubernetes.io/instance: {{ include "barnabas.name" (first .) | quote }}
{{- with rest . }}
app.kubernetes.io/component: {{ first . }}
{{- end }}
{{- end }}

{{- define "barnabas.labels" -}}
{{ include "barnabas.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{- define "barnabas.roles" }}{{ .Values.single | ternary "broker" "controller broker" }}{{ end }}
{{- define "barnabas.brokers" }}{{ .Values.single | ternary 1 (int .Values.brokers.replicas) }}{{ end }}
{{- define "barnabas.suffix" }}{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}{{ end }}
{{- define "barnabas.bootstrap" }}{{ include "barnabas.name" . }}.{{ include "barnabas.suffix" . }}{{ end }}
{{- define "barnabas.domain" }}{{ include "barnabas.name" (first .) }}-{{ last . }}.{{ include "barnabas.suffix" (first .) }}{{ end }}

{{- define "barnabas.voters" }}
{{- $role := .Values.single | ternary "broker" "controller" }}
{{- range $id := until (.Values.single | ternary 1 (int .Values.controllers.replicas)) }}
{{- if $id }},{{ end }}{{ $id }}@{{ include "barnabas.name" $ }}-{{ $role }}-{{ $id }}.{{ include "barnabas.domain" (list $ $role) }}:9640
{{- end }}
{{- end }}

{{- define "barnabas.tlsSecret" }}{{ .Values.security.tls.existingSecret | default (print (include "barnabas.name" .) "-tls") }}{{ end }}
{{- define "barnabas.nodeSecret" }}{{ .Values.security.nodeSecret | default (print (include "barnabas.name" .) "-node") }}{{ end }}
{{- define "barnabas.adminSecret" }}{{ .Values.security.adminSecret | default (print (include "barnabas.name" .) "-user-admin") }}{{ end }}

{{/* Takes (list $ ID), where ID may be "bootstrap". */}}
{{- define "barnabas.externalHost" }}
{{- $external := (first .).Values.external }}
{{- $id := toString (last .) }}
{{- and (eq $id "bootstrap") $external.bootstrapHost | default (replace "{id}" $id $external.host) }}
{{- end }}

{{/* The names in the certificate, as a JSON list. */}}
{{- define "barnabas.hosts" }}
{{- $hosts := list (include "barnabas.bootstrap" .) "localhost" }}
{{- range list (include "barnabas.name" .) (print (include "barnabas.name" .) "-console") (print (include "barnabas.name" .) "-registry") }}
{{- $inNamespace := print . "." $.Release.Namespace }}
{{- $hosts = concat $hosts (list . $inNamespace (print $inNamespace ".svc") (print . "." (include "barnabas.suffix" $))) }}
{{- end }}
{{- range list "broker" "controller" }}
{{- $hosts = append $hosts (print "*." (include "barnabas.domain" (list $ .))) }}
{{- end }}
{{- if .Values.external.type }}
{{- range append (until (int (include "barnabas.brokers" .))) "bootstrap" }}
{{- $hosts = append $hosts (include "barnabas.externalHost" (list $ .)) }}
{{- end }}
{{- end }}
{{- concat $hosts .Values.security.tls.hosts .Values.console.hosts | uniq | toJson }}
{{- end }}

{{/* The users that the hooks keep, as a JSON list of {name, secret, generated, acls}. */}}
{{- define "barnabas.users" }}
{{- $users := list }}
{{- if .Values.security.enabled }}
{{- $builtIn := list (dict "name" "admin" "existingSecret" .Values.security.adminSecret) }}
{{- if .Values.monitoring.enabled }}
{{- $builtIn = append $builtIn (dict "name" "metrics" "acls" (list (dict "cluster" true "operations" (list "describe")))) }}
{{- end }}
{{- range concat $builtIn .Values.users }}
{{- $secret := .existingSecret | default (print (include "barnabas.name" $) "-user-" .name) }}
{{- $users = append $users (dict "name" .name "secret" $secret "generated" (not .existingSecret) "acls" (.acls | default list)) }}
{{- end }}
{{- end }}
{{- toJson $users }}
{{- end }}

{{- define "barnabas.pod" -}}
# A Service named kafka would add KAFKA_* variables, which are settings here.
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") "fsGroupChangePolicy" "OnRootMismatch" }}
{{- range $key, $value := .Values.podSecurityContext }}{{ $_ := set $context $key $value }}{{ end }}
securityContext: {{- toYaml $context | nindent 2 }}
{{- end }}

{{- define "barnabas.container" -}}
image: {{ print .Values.image.repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
workingDir: /tmp
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes the values of brokers or controllers. */}}
{{- define "barnabas.placement" }}
{{- with pick . "nodeSelector" "tolerations" "affinity" "priorityClassName" }}{{ toYaml . }}{{ end }}
{{- end }}

{{/*
Keeps the pods of one role on separate machines. The spread constraints alone do not: the scheduler ignores all of them
on a machine without a zone. Takes (list $ ROLE).
*/}}
{{- define "barnabas.affinity" }}
{{- $values := index (first .).Values (print (last .) "s") }}
{{- $affinity := deepCopy ($values.affinity | default dict) }}
{{- $apart := $affinity.podAntiAffinity | default dict }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "barnabas.selector" . | fromYaml)) }}
{{- $key := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- if not $values.requireOwnMachine }}
{{- $key = "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $term = dict "weight" 100 "podAffinityTerm" $term }}
{{- end }}
{{- $_ := set $apart $key (append (get $apart $key | default list) $term) }}
{{- set $affinity "podAntiAffinity" $apart | toJson }}
{{- end }}

{{/* Takes (list $ CONFIGMAP OPTIONAL). */}}
{{- define "barnabas.volumes" -}}
- {name: tmp, emptyDir: {}}
- {name: config, configMap: {name: {{ index . 1 }}}}
{{- if (first .).Values.security.enabled }}
- name: tls
  secret: {secretName: {{ include "barnabas.tlsSecret" (first .) | quote }}, optional: {{ last . }}}
{{- end }}
{{- end }}

{{- define "barnabas.mounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: config, mountPath: /etc/barnabas/config, readOnly: true}
{{- if .Values.security.enabled }}
- {name: tls, mountPath: /etc/barnabas/tls, readOnly: true}
{{- end }}
{{- end }}

{{/* What lets a script call `barnabas` and the API server. Takes (list $ SUFFIX). */}}
{{- define "barnabas.env" -}}
- {name: RELEASE, value: {{ include "barnabas.name" (first .) | quote }}}
- {name: BARNABAS_CONFIG, value: "/etc/barnabas/config/client{{ last . }}.properties"}
{{- end }}

{{/* The login that the nodes use now. scripts/login.sh keeps it. */}}
{{- define "barnabas.loginEnv" }}
{{- if .Values.security.enabled }}
{{- range $name, $key := dict "NODE_USER" "username" "NODE_PASSWORD" "password" "NODE_OTHER_LOGIN" "other-login" "NODE_SUFFIX" "suffix" }}
- name: {{ $name }}
  valueFrom: {secretKeyRef: {name: {{ include "barnabas.name" $ }}-login, key: {{ $key }}}}
{{- end }}
{{- end }}
{{- end }}

{{/* Helm stores the values of the first install, and `--reuse-values` adds no newer ones. These helpers supply them. */}}
{{- define "barnabas.restoreFrom" }}{{ (.Values.restore).from | default "" }}{{ end }}

{{- define "barnabas.backup" }}
{{- $defaults := dict "schedule" "17 2 * * *" "keepDays" 14 "storage" (dict "size" "2Gi") }}
{{- $backup := merge (deepCopy (.Values.backup | default dict)) $defaults }}
{{- set $backup "claim" ($backup.existingClaim | default (print (include "barnabas.name" .) "-backups")) | toJson }}
{{- end }}

{{/* The Secrets that carry a backup to a controller, as a JSON list. It is empty unless a file is being restored. */}}
{{- define "barnabas.restoreSecrets" }}
{{- $names := list }}
{{- if hasSuffix ".backup" (include "barnabas.restoreFrom" .) }}
{{- range until 64 }}{{ $names = append $names (print (include "barnabas.name" $) "-restore-" .) }}{{ end }}
{{- end }}
{{- toJson $names }}
{{- end }}
