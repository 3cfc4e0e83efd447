"""The report of `henge chaos` in Chromium."""

import sys
import unittest

from fixture import TOP, ChaosCase, operation, text_of

sys.path.insert(0, str(TOP / "tests/integration/console"))
from browser import FAINT_TEXTS, PHONE, Browser

MARKUP = "</title></svg></code><img src=x onerror=alert(1)><script>1</script>&amp; \"ü\""


class ReportTest(ChaosCase):
    def test_it_shows_the_violation_and_all_text_stays_text(self):
        history = text_of(
            operation(0, "put", key=MARKUP, value=MARKUP, note=MARKUP),
            *(operation(second, "put", "register", value=second) for second in range(1, 11)),
            operation(12, "get", key=MARKUP, values=[], final=True),
            {"fault": MARKUP, "start": 2 * 10**6, "end": 9 * 10**6},
            {"observed": MARKUP, "holds": True, "detail": MARKUP},
            {"usage": MARKUP, "time": 5, "memory": 10**8, "descriptors": 9},
            title=MARKUP, settings={"name": MARKUP})
        self.henge("chaos", "check", "-", "--report", "r.html", stdin=history, status=1)
        page = Browser("")
        self.addCleanup(page.driver.quit)
        page.driver.get((self.folder / "r.html").as_uri())

        self.assertIn("A promise is violated: 12 operations", page.text("#verdict"))
        self.assertEqual(page.text("#promises td:first-child").split(), ["violated", "holds"])
        self.assertEqual(page.text("section td:first-child").split(), ["2", "13"])
        for part, times in ("h1", 1), ("section", 4), ("#observations", 2), ("#settings", 1), ("#faults", 1):
            self.assertEqual(page.text(part).count(MARKUP), times, part)
        self.assertEqual(page.driver.title, MARKUP)
        self.assertEqual(page.run("return document.querySelectorAll('img, script, [src], [href]').length"), 0)
        self.assertEqual(page.complaints(), [])

        self.assertEqual(page.run("return document.querySelectorAll('svg .fault').length"), 4)
        self.assertEqual(page.run("return document.querySelector('polyline').points.length"), 10)
        plot, fault = page.find(".grid").rect, page.find(".fault").rect
        self.assertAlmostEqual((fault["x"] - plot["x"]) / plot["width"], 0.2, delta=0.01)
        self.assertAlmostEqual(fault["width"] / plot["width"], 0.7, delta=0.01)
        for scheme in "light", "dark":
            page.set_scheme(scheme)
            self.assertEqual(page.run(FAINT_TEXTS), [])
        page.resize(PHONE)
        self.assertLessEqual(page.run("return document.documentElement.scrollWidth"), PHONE[0])


if __name__ == "__main__":
    unittest.main()
