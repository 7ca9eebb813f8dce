"""`run.sh --full --resume`, `--summary` and `.ci/run`, in a checkout whose tools only log their calls."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).absolute().parent
LOGGED = '#!/bin/sh\necho "$0" >>"$XDG_CACHE_HOME/calls"\n[ ! -e "$XDG_CACHE_HOME/broken" ]\n'


class Parts(unittest.TestCase):
    def setUp(self):
        self.cache = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.cache / "checkout"
        for name, text in {"deploy/install_deps.sh": "#!/bin/sh\n", "tests/fuzz/run.sh": LOGGED,
                           "tools/build/prune_cache.py": "",
                           "tests/client_setup.sh": "cache=$XDG_CACHE_HOME python_env=none clients=none\n"
                                                    "install_python_env() { :; }\ninstall_other_clients() { :; }\n"
                           }.items():
            path = self.root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)
        for name in ("run.sh", "count_results.py", "part_results.py", "parts.sh", "report_times.py"):
            shutil.copy(HERE / name, self.root / "tests")
        self.git("init")
        self.commit()

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.root,
                       check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "Change")

    def run_sh(self, *words):
        return subprocess.run([self.root / "tests/run.sh", *words], capture_output=True, text=True, check=False,
                              env={"PATH": os.environ["PATH"], "XDG_CACHE_HOME": str(self.cache)}, timeout=30)

    def resume(self, *words):
        """The exit status, and how often the fuzzers have run so far."""
        status = self.run_sh("--full=fuzz", "--resume", *words).returncode
        return status, len((self.cache / "calls").read_text().splitlines())

    def test_a_part_that_has_passed_runs_again_only_on_other_code(self):
        self.assertEqual([self.resume(), self.resume()], [(0, 1), (0, 1)])
        (self.root / "new").touch()
        self.assertEqual([self.resume(), self.resume()], [(0, 2), (0, 3)])
        self.commit()
        self.assertEqual([self.resume(), self.resume()], [(0, 4), (0, 4)])

    def test_a_part_that_has_failed_runs_again(self):
        (self.cache / "broken").touch()
        self.assertEqual(self.resume(), (1, 1))
        (self.cache / "broken").unlink()
        self.assertEqual(self.resume(), (0, 2))

    def test_a_run_with_options_does_not_count_as_the_part(self):
        self.assertEqual([self.resume("--test_filter=One"), self.resume()], [(0, 1), (0, 2)])

    def test_the_summary_fails_for_each_part_that_has_not_run_on_this_commit(self):
        self.run_sh("--full=fuzz")
        ran = self.run_sh("--summary")
        self.assertEqual((ran.returncode, ran.stdout.splitlines()[-1]), (1, "1 passed, 21 failed"))
        self.assertRegex(ran.stdout, r"\nfuzz +[0-9a-f]{8} .* 1 +0 +0\n")
        self.commit()
        self.assertIn("FAILED fuzz has not run on this commit", self.run_sh("--summary").stdout)

    def test_a_part_that_needs_root_fails_without_it(self):
        parts = self.root / "tests/parts.sh"
        parts.write_text(parts.read_text().replace("EUID", "1000"))  # bash does not let a test set it
        self.commit()
        ran = self.run_sh("--full=fuzz,systems")
        self.assertEqual((ran.returncode, ran.stdout.splitlines()[-1]), (1, "1 passed, 1 failed"))
        self.assertIn("FAILED Debian 13: a chroot needs root", ran.stdout)

    def test_an_unknown_part_is_an_error(self):
        ran = self.run_sh("--full=fuzz,lnit")
        self.assertEqual(ran.returncode, 2)
        self.assertIn("there is no part 'lnit'", ran.stderr)

    def ci(self, quick, asan):
        """The exit status and the last line of .ci/run, given the shell commands that stand for two of its parts."""
        (self.root / "tests/run.sh").write_text(
            f'#!/bin/sh\ncase "$*" in\n--config=ci) {quick};;\n"--config=ci --full=asan-core") {asan};;\n'
            '*) echo 1 passed, 0 failed;;\nesac\n')
        (self.root / ".ci").mkdir(exist_ok=True)
        ran = subprocess.run(["bash", shutil.copy(HERE.parent / ".ci/run", self.root / ".ci")], capture_output=True,
                             text=True, check=False, timeout=30)
        return ran.returncode, ran.stdout.splitlines()[-1]

    def test_ci_counts_every_part_and_fails_with_any(self):
        passes, fails = "echo 1 skipped; echo 7 passed, 0 failed", "echo 2 passed, 1 failed; exit 1"
        self.assertEqual(self.ci(passes, passes), (0, "17 passed, 0 failed"))
        self.assertEqual(self.ci(passes, fails), (1, "12 passed, 1 failed"))
        self.assertEqual(self.ci(fails, passes), (1, "12 passed, 1 failed"))

    def test_ci_fails_if_a_part_runs_nothing(self):
        for nothing in ("echo 0 passed, 0 failed", "true", "exit 9"):
            self.assertEqual(self.ci("echo 7 passed, 0 failed", nothing), (1, "10 passed, 1 failed"))


if __name__ == "__main__":
    unittest.main()
