"""A console in Chromium. Any script error or violation of the content security policy fails a test."""

import os
import shutil

from consolecase import ConsoleTest
from playwright.sync_api import expect, sync_playwright

QUIET = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync"]


class BrowserTest(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        chromium = shutil.which("chromium")
        assert chromium, "there is no chromium on PATH; run deploy/install_deps.sh"
        playwright = sync_playwright().start()
        cls.addClassCleanup(playwright.stop)
        # Chromium's socket goes into TMPDIR, and its path must be short.
        cls.browser = playwright.chromium.launch(executable_path=chromium, args=QUIET,
                                                 env={**os.environ, "TMPDIR": "/tmp"})
        cls.addClassCleanup(cls.browser.close)
        expect.set_options(timeout=30_000)

    def setUp(self):
        self.page = self.browser.new_page()
        self.addCleanup(self.page.context.close)
        errors = []
        self.page.on("pageerror", lambda error: errors.append(str(error)))
        self.page.on("console", lambda line: line.type == "error" and not line.text.startswith("Failed to load")
                     and errors.append(line.text))
        self.addCleanup(self.assertEqual, errors, [])
        self.main, self.dialog = self.page.locator("main"), self.page.get_by_role("dialog")
        self.rows = self.main.locator("tbody tr")

    def open(self, path, url=None):
        self.page.goto(f"{url or self.console.url}#/{path}")

    def click(self, name, within=None):
        (within or self.main).get_by_role("button", name=name, exact=True).click()

    def submit(self, name, **fields):
        for label, value in fields.items():
            self.dialog.get_by_label(label.replace("_", " "), exact=True).fill(value)
        self.click(name, self.dialog)
