# shellcheck shell=bash
# Locates and installs the clients that the tests and examples use. Source this file.

tests_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cache=${XDG_CACHE_HOME:-~/.cache}
python_env=$cache/barnabas-python
python=${BARNABAS_PYTHON:-$python_env/bin/python}
clients=$cache/barnabas-clients

# install_python_env DIRECTORY REQUIREMENTS: replaces the virtual environment, unless it has these requirements
# and the version of python3.
install_python_env() {
  if cmp -s "$2" "$1/requirements.txt" && [[ $("$1/bin/python" --version) == "$(python3 --version)" ]]; then return; fi
  if ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 14))'; then
    echo "python3 must be Python 3.14 or later. To get it:" \
      "micromamba create -y -c conda-forge -p ~/python python=3.14 && export PATH=~/python/bin:\$PATH" >&2
    return 1
  fi
  echo "Installing Python packages into $1"
  python3 -m venv --clear "$1" &&
    "$1/bin/pip" install --quiet --disable-pip-version-check -r "$2" &&
    cp "$2" "$1/requirements.txt"
}

# require_python_clients FAIL: ensures that $python has the clients, or calls FAIL with the reason.
require_python_clients() {
  if "$python" -c 'import confluent_kafka' 2>/dev/null; then return; fi
  if [[ -n ${BARNABAS_PYTHON:-} ]]; then
    "$1" "BARNABAS_PYTHON names no Python with confluent-kafka"
  else
    rm -f "$python_env/requirements.txt" # A damaged environment must not count as installed.
    install_python_env "$python_env" "$tests_dir/requirements.txt" ||
      "$1" "could not install the Python clients; if venv is missing, run deploy/install_deps.sh"
  fi
}

# Installs the Java, Go and JavaScript clients into $clients.
install_other_clients() {
  if "$tests_dir/clients/install.sh" "$clients"; then return; fi
  rm -rf "$clients" # Files with a wrong hash must not be run.
  return 1
}
