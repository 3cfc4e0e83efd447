"""The console's page in Debian's Chromium, without a window."""

import os
import sys

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
sys.path.insert(0, os.path.join(TOP, "scripts"))
from perf import processes  # noqa: E402

DESKTOP = (1280, 900)
PHONE = (360, 740)

# Every visible text whose contrast to its ground is below what WCAG 2.1 asks for, level AA.
FAINT_TEXTS = """
const parts = (colour) => colour.match(/[\\d.]+/g).map(Number);
const light = (colour) => parts(colour).slice(0, 3).map((v) => v / 255)
  .map((v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4))
  .reduce((sum, v, i) => sum + v * [0.2126, 0.7152, 0.0722][i], 0);
const ground = (node) => {
  const colour = getComputedStyle(node).backgroundColor;
  return parts(colour)[3] === 0 && node.parentElement ? ground(node.parentElement) : colour;
};
const faint = [];
for (const node of document.querySelectorAll('body *')) {
  const text = [...node.childNodes].filter((n) => n.nodeType === 3).map((n) => n.data.trim()).join('');
  if (!text || !node.checkVisibility()) continue;
  const style = getComputedStyle(node);
  const [dark, bright] = [light(node.namespaceURI.endsWith('svg') ? style.fill : style.color), light(ground(node))].sort((a, b) => a - b);
  const size = parseFloat(style.fontSize);
  const large = size >= 24 || (size >= 18.66 && Number(style.fontWeight) >= 700);
  const contrast = (bright + 0.05) / (dark + 0.05);
  if (contrast < (large ? 3 : 4.5)) faint.push(`${text}: ${contrast.toFixed(2)}`);
}
return faint;
"""


class Browser:
    """A context manager: one page of a node's console."""

    def __init__(self, address):
        self._url = f"http://{address}/"
        options = webdriver.ChromeOptions()
        options.binary_location = processes.need_program("chromium", "chromium")
        for flag in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars"):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service(processes.need_program("chromedriver", "chromium-driver")),
                                       options=options)

    def __enter__(self):
        self.resize(DESKTOP)
        self.driver.get(self._url)
        return self

    def __exit__(self, *_):
        self.driver.quit()

    def resize(self, size):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})

    def set_scheme(self, scheme):
        """light or dark; at once, without a transition."""
        features = {"prefers-color-scheme": scheme, "prefers-reduced-motion": "reduce"}
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": name, "value": value} for name, value in features.items()]})

    def find(self, selector):
        return self.driver.find_element(By.CSS_SELECTOR, selector)

    def text(self, selector):
        """The texts of all that match, read at one moment."""
        return self.run("return [...document.querySelectorAll(arguments[0])].map((node) => node.innerText).join('\\n')",
                        selector)

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def await_text(self, selector, wanted, timeout_s=30):
        processes.wait_until(lambda: wanted in self.text(selector), None, f"'{wanted}' in {selector}", timeout_s)

    def complaints(self):
        """What the browser's log holds against the page, such as a breach of its policy."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]
