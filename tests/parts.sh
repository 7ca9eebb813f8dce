# shellcheck shell=bash disable=SC2154
# The parts of tests/run.sh, which sources this file and defines step(), run() and the variables.

# After `quick`, .ci/run runs these. docs/internals/notes/build.md has its time budget.
# shellcheck disable=SC2034
ci_parts=(thorough injected lint asan-core)
# `secure` and `asan` include these.
core_parts=(secure-core asan-core)
all_parts=(
  quick thorough lint injected clients browser chaos deploy long asan tsan slow secure fuzz s3 examples package
  systems containers kubernetes conformance arm64
)

# The parsers, storage, Raft and the partition. Tests that take minutes under ASan are left to the part `asan`.
asan_core=(
  //{common,security,monitoring,kafka,schema,storage,raft}/... //broker/{partition,replication}/...
  -//raft/node:node_test
)
asan_core_omits=(
  '*Planted*' '*InjectedBugs*' # as in .bazelrc
  Compaction.TheLastRecordOfEachKeyStaysWhateverHappens
  Formats.TheStepsOfOneJsonRecordHaveALimitWhateverItsSize
  JournalProperty.S23_DurableRecordsSurviveEveryRestart
  JsonComparison.LargeSchemasFitTheBudget
  JsonSchemaLaws.AReaderWithoutBreaksAcceptsTheValuesOfTheWriter
)

# Code that runs on several threads.
tsan=(
  //{common,security,monitoring}/... //storage/disk/... //storage/kv/... //storage/remote/... //tests/s3:web_client_test
  //raft/node/... //broker/partition:partition_test
  //tests/e2e:{admin,compaction,controller_kill,group_faults,retention,tiered_reads}_test //tests/chaos:restarts_test
  //tests/e2e:{many_threads,mirror,registry_faults,validation}_test //tests/e2e:registry_faults_test_clients
)

is_part() { [[ " ${all_parts[*]} ${core_parts[*]} " == *" $1 "* ]]; }

need_packages() { prepare "Debian packages" deploy/install_deps.sh "--only=$1"; }

# The Java, Go and JavaScript clients.
need_other_clients() {
  prepare "other clients" install_other_clients
  part_options+=(--test_env="BARNABAS_CLIENTS=$clients")
  # A test that was skipped for lack of a client runs once the client is there.
  local absent=("$clients"/*.missing)
  if [[ -e ${absent[0]} ]]; then
    part_options+=(--test_env="BARNABAS_CLIENTS_MISSING=$(basename -a "${absent[@]}" | paste -sd,)")
  fi
}

# has_tag PATTERN: whether a test that the user named has such a tag.
has_tag() {
  local target tests='set()'
  for target in "${targets[@]}"; do
    if [[ $target == -* ]]; then tests+=" - ${target#-}"; else tests+=" + $target"; fi
  done
  [[ -n $(tools/bazel query "attr(tags, '$1', tests($tests))" 2>/dev/null) ]]
}

# need_conda DIRECTORY "PROGRAM..." PACKAGE...: the cases of a program that is still missing are skipped.
need_conda() {
  # shellcheck disable=SC2086
  if ! PATH=$PATH:$1/bin type $2 &>/dev/null && command -v micromamba >/dev/null; then
    micromamba create --yes --quiet --prefix "$1" --channel conda-forge "${@:3}" || true
  fi
}

lint_cc() { tools/bazel build --keep_going --config=lint //... && python3 -B tools/lint/coverage.py; }

# run_examples KIND SCRIPT...
run_examples() {
  local script
  for script in "${@:2}"; do
    # The first one may have to build Barnabas. Each wait inside an example has a shorter limit.
    step "$1 $(basename "$(dirname "$script")")" timeout --foreground 1800 "$script"
  done
}

run_asan() { run --config=asan --test_lang_filters=cc,shared --test_tag_filters=-full,-no-asan "$@"; }

run_long() {
  local kafka=$cache/barnabas-kafka plugin=$cache/barnabas-kafka-plugin avro=$cache/barnabas-avro release
  tests/differential/fetch_kafka.sh "$kafka" || { kafka=''; counts+=("Apache Kafka" 1); }
  local kafka2=$cache/barnabas-kafka-2 kafka3=$cache/barnabas-kafka-3
  tests/differential/fetch_kafka.sh "$kafka2" 2 || { kafka2=''; counts+=("Apache Kafka 2" 1); }
  tests/differential/fetch_kafka.sh "$kafka3" 3 || { kafka3=''; counts+=("Apache Kafka 3" 1); }
  tests/e2e/tiered/fetch_plugin.sh "$plugin" || { plugin=''; counts+=("Apache Kafka's tiering plugin" 1); }
  tests/schema/avro/fetch_avro.sh "$avro" || { avro=''; counts+=("Apache Avro" 1); }
  need_packages kerberos
  release=$(tests/e2e/upgrades/build_release.sh) || counts+=("previous release" 1)
  run --test_env="BARNABAS_KAFKA=$kafka" --test_env="BARNABAS_RELEASE_BIN=$release" \
    --test_env="BARNABAS_KAFKA_PLUGIN=$plugin" --test_env="BARNABAS_AVRO=$avro" \
    --test_env="BARNABAS_KAFKA_2=$kafka2" --test_env="BARNABAS_KAFKA_3=$kafka3" \
    --test_timeout=120,360,900,3600 --test_tag_filters=full,-secure,-s3,-containers,-kubernetes,-arm64 //...
}

# Outside Bazel, because it runs Bazel in a clone. That build finds this one in the disk cache.
test_packages() {
  deploy/install_deps.sh --only=bootstrap &&
    tools/bazel build //broker:barnabas-broker //controller:barnabas-controller //cli:barnabas &&
    PYTHONPATH=tests/harness python3 -B tests/package/installed_test.py
}

run_arm64() {
  local programs
  if ! programs=$(tests/arm64/build.sh); then
    counts+=("cross-build for arm64" 1)
    return
  fi
  # Bazel does not see that the programs have changed.
  run --test_env="BARNABAS_ARM64_BIN=$programs" --cache_test_results=no //tests/arm64:emulated_test
}

run_containers() {
  local programs=$cache/barnabas-containers release=''
  if ((EUID == 0)); then # otherwise the cases are skipped
    need_packages containers,bootstrap,java
    need_conda "$programs/compose" docker-compose docker-compose
    prepare Testcontainers tests/containers/modules/install.sh "$programs/modules" "$python"
    release=$(tests/e2e/upgrades/build_release.sh) || counts+=("previous release" 1)
  fi
  run --test_env="PATH=${test_path%%:*}:$PATH:$programs/compose/bin" \
    --test_env="BARNABAS_TESTCONTAINERS=$programs/modules" \
    --test_env="BARNABAS_RELEASE_BIN=$release" --cache_test_results=no --test_tag_filters=containers //tests/...
  # Outside Bazel, because it needs the whole checkout. It uses the binaries that were just built.
  PYTHONPATH=tests/harness:tests/package step "container build under podman" \
    python3 -B tests/containers/podman_host.py --host-network python3 -B tests/containers/build_test.py
}

# step_as_root NAME COMMAND...: fails without root, because its part would run nothing.
step_as_root() {
  if ((EUID == 0)); then step "$@"; else counts+=("$1: a chroot needs root" 1); fi
}

run_part() {
  local part_options=() programs
  case $1 in
    clients | chaos | long | tsan | slow | secure* | s3 | examples | kubernetes | conformance)
      need_other_clients
      ;;
  esac
  case $1 in
    chosen)
      if has_tag 'clients|chaos|secure|full'; then need_other_clients; fi
      if has_tag browser; then need_packages browser; fi
      if has_tag lint; then need_packages lint; fi
      run_crowded -- "${targets[@]}"
      ;;
    quick) # each test that has no other part's tag
      run_crowded --test_tag_filters=-full,-thorough,-lint,-injected,-clients,-browser,-chaos,-deploy,-secure //...
      ;;
    lint)
      need_packages lint
      step "C++ lint" lint_cc
      step "JavaScript lint" tools/lint/javascript_test.sh
      run --test_tag_filters=lint //...
      ;;
    thorough | injected | clients | chaos) run_crowded "--test_tag_filters=$1,-full" //... ;;
    browser)
      need_packages browser
      run --test_tag_filters=browser,-full //...
      ;;
    deploy)
      step "all programs" tools/bazel build --keep_going "${options[@]}" --build_tag_filters=-full,-lint //...
      run_crowded --test_tag_filters=deploy,-full //...
      ;;
    secure-core) run_crowded --test_tag_filters=secure,-full //tests/... ;;
    secure)
      run_crowded --test_tag_filters=secure //tests/...
      # tests/harness/secure_examples.py. The migration's clients also talk to a plaintext Apache Kafka.
      BARNABAS_SECURE=1 PYTHONPATH=$PWD/tests/harness:$PWD/tests/harness/secure_site \
        run_examples "secured example" examples/{activity,aggregation,avro,board,outbox,queue,retries}/run.sh
      ;;
    asan-core) run_asan "--test_filter=-$(IFS=: && echo "${asan_core_omits[*]}")" -- "${asan_core[@]}" ;;
    asan) run_asan //... ;;
    tsan) run --config=tsan --test_tag_filters=-full "${tsan[@]}" ;;
    long) run_long ;;
    slow)
      need_packages browser
      run_crowded --test_env=BARNABAS_SLOW_SYNC_MS=5 --test_tag_filters=-full //tests/e2e/...
      ;;
    fuzz) step fuzzers tests/fuzz/run.sh ;;
    s3)
      programs=$cache/barnabas-s3
      need_conda "$programs" "weed minio" seaweedfs minio-server
      run --test_env="BARNABAS_S3_PATH=$PATH:$programs/bin" --cache_test_results=no //tests/s3:{servers,cluster}_test
      ;;
    package) step_as_root packages test_packages ;;
    systems) step_as_root "Debian 13" tests/systems/run.sh ;;
    containers) run_containers ;;
    kubernetes)
      programs=$cache/barnabas-kubernetes
      need_conda "$programs" "etcd kube-apiserver kube-controller-manager kube-scheduler kubectl helm" \
        etcd kubernetes-{server,client,helm}
      need_other_clients # for promtool
      run --test_env="PATH=${test_path%%:*}:$PATH:$programs/bin:/usr/sbin" --cache_test_results=no \
        --test_tag_filters=kubernetes //tests/containers:all
      ;;
    arm64) run_arm64 ;;
    conformance) step conformance tests/conformance/run.sh ;;
    examples) run_examples example examples/*/run.sh ;;
  esac
}
