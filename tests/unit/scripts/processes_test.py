"""What the measurements in scripts/ do before they begin."""

import os
import sys
import tempfile
import unittest
from unittest import mock

from support import SCRIPTS

sys.path.insert(0, SCRIPTS)
from perf import processes  # noqa: E402


class ScratchFolderTest(unittest.TestCase):
    def test_what_programs_have_written_is_on_the_disk_first(self):
        with tempfile.TemporaryDirectory() as top, mock.patch.dict(os.environ, {"TMPDIR": top}), \
                mock.patch.object(processes, "_file_system", return_value="ext4"), \
                mock.patch.object(os, "sync") as sync:
            with processes.scratch_folder("henge-test") as folder:
                sync.assert_called_once_with()
                self.assertEqual(os.path.dirname(folder), os.path.realpath(top))
            self.assertFalse(os.path.exists(folder))


if __name__ == "__main__":
    unittest.main()
