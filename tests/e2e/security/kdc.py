"""MIT's KDC on loopback, with all of its files in one directory."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import harness
import ports

REALM = "BARNABAS.TEST"
PATH = os.environ["PATH"] + ":/usr/sbin"
IS_INSTALLED = all(shutil.which(name, path=PATH) for name in ("krb5kdc", "kdb5_util", "kadmin.local", "kinit"))

CONFIG = """\
[libdefaults]
  default_realm = {realm}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_uri_lookup = false
  dns_canonicalize_hostname = false
  rdns = false
  qualify_shortname = ""
  udp_preference_limit = 1
[realms]
  {realm} = {{
    kdc = 127.0.0.1:{port}
    kdc_listen = 127.0.0.1:{port}
    kdc_tcp_listen = 127.0.0.1:{port}
    database_name = {directory}/principals
    key_stash_file = {directory}/stash
  }}
[logging]
  default = FILE:{directory}/kdc.log
"""


class Kdc:
    """`environment` points MIT's programs and library to this KDC, and away from the host's files."""

    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="kdc-", dir=harness.temporary()))
        self.config, self.port = self.directory / "krb5.conf", harness.free_ports(1)
        self.config.write_text(CONFIG.format(realm=REALM, port=self.port, directory=self.directory), encoding="utf-8")
        self.environment = {"KRB5_CONFIG": str(self.config), "KRB5_KDC_PROFILE": str(self.config),
                            "KRB5CCNAME": f"FILE:{self.directory}/tickets", "KRB5RCACHEDIR": f"{self.directory}/absent",
                            "KRB5_KTNAME": f"FILE:{self.directory}/absent.keytab",
                            "KRB5_CLIENT_KTNAME": f"FILE:{self.directory}/absent.keytab", "PATH": PATH}
        self.run("kdb5_util", "create", "-s", "-P", "master-password")
        self.process = subprocess.Popen(["krb5kdc", "-n"], env=self.environment)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def wait_ready(self):
        harness.wait_until("the KDC listens", lambda: ports.accepts(self.port))

    def run(self, *words):
        ran = subprocess.run(words, env=self.environment, capture_output=True, text=True, timeout=60, check=False)
        assert ran.returncode == 0, f"{words}: {ran.stdout}{ran.stderr}"

    def keytab(self, principal):
        return self.directory / (principal.replace("/", "_") + ".keytab")

    def add(self, principal):
        self.run("kadmin.local", "addprinc", "-randkey", principal)
        self.export(principal)

    def export(self, principal):
        """Adds the principal's current keys to its keytab."""
        self.run("kadmin.local", "ktadd", "-norandkey", "-k", self.keytab(principal), principal)

    def jaas(self, principal):
        return ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
                f'keyTab="{self.keytab(principal)}" principal="{principal}@{REALM}";')
