{{/* The properties files. Each "...Settings" helper gives a YAML map. */}}

{{- define "barnabas.properties" }}
{{- range $key, $value := . }}
{{- /* toJson writes 1000000 where toString would write 1e+06. */}}
{{ $key }}={{ kindIs "string" $value | ternary (toString $value) (toJson $value) | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- end }}
{{- end }}

{{- define "barnabas.protocol" }}{{ .Values.security.enabled | ternary "SASL_SSL" "PLAINTEXT" }}{{ end }}

{{- define "barnabas.providerSettings" -}}
config.providers: env
config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- end }}

{{- define "barnabas.nodeSettings" -}}
{{- $protocol := include "barnabas.protocol" . }}
controller.quorum.voters: {{ include "barnabas.voters" . }}
controller.listener.names: CONTROLLER
listener.security.protocol.map: CONTROLLER:{{ $protocol }},INTERNAL:{{ $protocol }},CLIENT:{{ $protocol }},EXTERNAL:{{ $protocol }}
metrics.address: ":9700"
{{ include "barnabas.providerSettings" . }}
{{- if .Values.security.enabled }}
ssl.keystore.location: /etc/barnabas/tls/tls.crt
ssl.keystore.key.location: /etc/barnabas/tls/tls.key
ssl.truststore.location: /etc/barnabas/tls/ca.crt
metrics.security.protocol: SSL
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: User:admin;User:node;User:node_b
security.strict: true
sasl.mechanism.controller.protocol: SCRAM-SHA-512
listener.name.controller.scram-sha-512.sasl.jaas.config: >-
  org.apache.kafka.common.security.scram.ScramLoginModule required username="${env:NODE_USER}" password="${env:NODE_PASSWORD}";
{{- else }}
allow.insecure.listener: true
{{- end }}
{{- end }}

{{- define "barnabas.controllerSettings" -}}
process.roles: controller
listeners: CONTROLLER://:9640
log.dirs: /var/lib/barnabas/disk-0/controller
{{- end }}

{{- define "barnabas.brokerSettings" -}}
process.roles: broker{{ if .Values.single }},controller{{ end }}
listeners: CLIENT://:9092,INTERNAL://:9093{{ if .Values.external.type }},EXTERNAL://:9094{{ end }}{{ if .Values.single }},CONTROLLER://:9640{{ end }}
inter.broker.listener.name: INTERNAL
log.dirs: {{ range $disk := until (int .Values.brokers.storage.disks) }}{{ if $disk }},{{ end }}/var/lib/barnabas/disk-{{ $disk }}/broker{{ end }}
wait.after.decommission: true
{{- if .Values.single }}
metadata.log.dir: /var/lib/barnabas/disk-0/controller
controller.metrics.address: ":9701"
{{- end }}
{{- if .Values.security.enabled }}
sasl.mechanism.inter.broker.protocol: PLAIN
listener.name.internal.sasl.enabled.mechanisms: PLAIN
listener.name.internal.plain.sasl.jaas.config: >-
  org.apache.kafka.common.security.plain.PlainLoginModule required username="${env:NODE_USER}" password="${env:NODE_PASSWORD}"
  user_${env:NODE_USER}="${env:NODE_PASSWORD}" ${env:NODE_OTHER_LOGIN};
{{- end }}
{{- if .Values.registry.enabled }}
schema.registry.listener: ":8081"
{{- end }}
{{- with .Values.tiering.url }}
remote.log.storage.system.enable: true
remote.storage.url: {{ quote . }}
{{- range $key, $value := pick $.Values.tiering "region" "endpoint" }}
{{- if $value }}
remote.storage.s3.{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Those that `config` may replace. */}}
{{- define "barnabas.replicationSettings" -}}
{{- $copies := .Values.single | ternary 1 3 }}
default.replication.factor: {{ $copies }}
offsets.topic.replication.factor: {{ $copies }}
{{- range list "min.insync.replicas" "transaction.state.log.min.isr" "share.coordinator.state.topic.min.isr" }}
{{ . }}: {{ max 1 (sub $copies 1) }}
{{- end }}
{{- end }}

{{/* Takes (list $ ROLE). */}}
{{- define "barnabas.serverProperties" }}
{{- $root := first . }}
{{- $role := last . }}
{{- $settings := merge (include "barnabas.nodeSettings" $root | fromYaml) (include (print "barnabas." $role "Settings") $root | fromYaml) }}
{{- $fixed := concat (without (keys $settings) "super.users" "config.providers") (list "node.id" "broker.id" "log.dir" "advertised.listeners") }}
{{- if eq $role "broker" }}{{ $settings = merge $settings (include "barnabas.replicationSettings" $root | fromYaml) }}{{ end }}
{{- range $group := $root.Values.single | ternary (list "controllers" "brokers") (list (print $role "s")) }}
{{- range $key, $value := (index $root.Values $group).config }}
{{- if has $key $fixed }}{{ fail (printf "%s.config: the chart sets %s" $group $key) }}{{ end }}
{{- if and (has $key (list "super.users" "config.providers")) (hasKey $settings $key) }}
{{- $value = print (get $settings $key) (eq $key "super.users" | ternary ";" ",") $value }}
{{- end }}
{{- $_ := set $settings $key $value }}
{{- end }}
{{- end }}
{{- include "barnabas.properties" $settings }}
{{- end }}

{{/* For `barnabas` in a node's pod or a hook. It logs in as the nodes do. */}}
{{- define "barnabas.clientProperties" -}}
bootstrap.controllers={{ regexReplaceAll "[0-9]+@" (include "barnabas.voters" .) "" }}
bootstrap.servers={{ include "barnabas.name" . }}.{{ include "barnabas.suffix" . }}:9093
{{- if .Values.security.enabled }}
{{- include "barnabas.providerSettings" . | fromYaml | include "barnabas.properties" }}
security.protocol=SASL_SSL
ssl.truststore.location=/etc/barnabas/tls/ca.crt
sasl.mechanism=PLAIN
sasl.username=${env:NODE_USER}
sasl.password=${env:NODE_PASSWORD}
{{- end }}
{{- end }}

{{/*
The files of a node's ConfigMap. A change restarts the pods. Takes (list $ ROLE).
During an upgrade, the pods of the previous release read these files too, and choose one by NODE_SUFFIX.
*/}}
{{- define "barnabas.nodeFiles" -}}
server.properties: |
  {{- include "barnabas.serverProperties" . | trim | nindent 2 }}
{{- range $suffix := list "" "_b" }}
client{{ $suffix }}.properties: |
  {{- include "barnabas.clientProperties" (first $) | replace "${env:NODE_USER}" (print "node" $suffix) | nindent 2 }}
{{- end }}
{{ ((first .).Files.Glob "scripts/{kube,start,stop}.sh").AsConfig }}
{{- end }}
