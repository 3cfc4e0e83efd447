"""The files of deploy/autoscale, with stubs of the programs that the scale commands call."""

import glob
import os
import re
import shlex
import subprocess
import tempfile
import unittest

import series

PROGRAMS = os.path.join(os.environ.get("BUILD_FOLDER", os.path.join(series.TOP, "build")), "bin")
FOLDER = os.path.join(series.TOP, "deploy/autoscale")
SEEDS = "n1:7401,n2:7401"
UNAVAILABLE = 4  # the exit status of henge if no node answers
# Notes each call: a null character after each word, and one more after the last. Tells of a container of the project
# `shop`.
STUB = r"""#!/bin/sh
printf '%s\0' "${0##*/}" "$@" >>"$CALLS"
printf '\0' >>"$CALLS"
case "$*" in
  *com.docker.compose.project*) echo shop ;;
  *.Config.Image*) echo henge:test ;;
  ps\ *) echo n6; echo n7 ;;
esac
"""


def read(name):
    with open(os.path.join(FOLDER, name), encoding="utf-8") as file:
        return file.read()


def values(call, option):
    """What follows each `option` in a call."""
    return [value for name, value in zip(call, call[1:]) if name == option]


class ScaleCommandTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = scratch.name
        for program in ("docker", "ssh"):
            path = os.path.join(self.scratch, program)
            with open(path, "w", encoding="utf-8") as file:
                file.write(STUB)
            os.chmod(path, 0o755)
        for program in ("chown", "sync"):  # only root can give files away, and the disk is shared
            os.symlink("/bin/true", os.path.join(self.scratch, program))

    def run_here(self, *command, status=0, **environment):
        """Runs a command that finds the stubs before the real programs, and this build's before installed ones."""
        path = os.pathsep.join([self.scratch, PROGRAMS, os.environ["PATH"]])
        done = subprocess.run(command, check=False, capture_output=True, text=True, env={"PATH": path, **environment})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)

    def scale(self, command, *arguments, status=0):
        """The calls of docker and ssh that a scale command makes."""
        calls = os.path.join(self.scratch, "calls")
        with open(calls, "w", encoding="utf-8"):
            pass  # those of an earlier command are gone
        self.run_here(os.path.join(FOLDER, command), *arguments, status=status, CALLS=calls)
        with open(calls, encoding="utf-8") as file:
            return [call.split("\0") for call in file.read().split("\0\0")[:-1]]

    def test_a_machine_starts_its_node_now_and_after_a_reboot(self):
        for action, order in (("add", "enable"), ("remove", "disable")):
            (*_, machine, program, given, now, unit), = self.scale("scale-host", action, "n6", SEEDS)
            self.assertEqual([machine, program, given, now, unit], ["root@n6", "systemctl", order, "--now", "henged"])

    def test_a_wrong_order_is_refused(self):
        for command in ("scale-host", "scale-container"):
            for call in self.scale(command, "double", "n6", status=2):
                self.assertEqual(call[:2], ["docker", "inspect"])

    def test_a_container_gets_settings_that_a_node_accepts(self):
        node = self.scale("scale-container", "add", "n6", SEEDS)[-1]
        settings = dict(setting.split("=", 1) for setting in values(node, "--env"))
        self.assertEqual((settings["HENGE_NAME"], settings["HENGE_JOIN"]), ("n6", SEEDS))
        self.run_here("henged", "--check-config", status=1, **settings)  # 2: wrong settings; 1: no certificates here
        self.assertEqual(node[-1], "henge:test")

    def test_a_container_finds_its_certificates_and_no_key_of_the_authorities(self):
        *_, issue, node = self.scale("scale-container", "add", "n6", SEEDS)
        volume, place = values(issue, "--volume")[0].split(":")
        self.assertEqual(volume + ":/certificates:ro", values(node, "--volume")[1])
        folder = self.scratch + place
        os.makedirs(folder)
        shell, option, script, *arguments = issue[issue.index("sh"):]
        for top in ("/certificates", "/authorities"):
            script = script.replace(top, self.scratch + top)
        self.run_here(shell, option, script, *arguments, TMPDIR=self.scratch)
        files = {path.replace("/certificates", folder)
                 for path in re.findall(r"=(/certificates/\S+)", " ".join(values(node, "--env")))}
        self.assertEqual(len(files), 6)
        self.assertEqual(files, set(glob.glob(folder + "/*")))

        key = os.path.join(folder, "node.key")
        made = os.stat(key).st_mtime_ns
        self.run_here(shell, option, script, *arguments, TMPDIR=self.scratch)
        self.assertEqual(os.stat(key).st_mtime_ns, made, "a second call makes other keys")

    def test_all_containers_get_new_certificates_in_the_way_of_the_first_ones(self):
        *_, listed, sixth, seventh = self.scale("scale-container", "renew")
        *_, issue, node = self.scale("scale-container", "add", "n6", SEEDS)
        project, member = values(node, "--label")
        self.assertEqual(values(listed, "--filter"), ["label=" + project])
        self.assertIn(f'"{member.split("=")[0]}"', values(listed, "--format")[0])
        self.assertEqual(sixth, issue)
        self.assertEqual(seventh, [word.replace("n6", "n7") for word in issue])

    def test_a_removal_leaves_nothing_of_a_container(self):
        node = self.scale("scale-container", "add", "n6", SEEDS)[-1]
        container, = values(node, "--name")
        volumes = [volume.split(":")[0] for volume in values(node, "--volume")]
        volumes.remove("shop_backups")  # all nodes share it
        self.assertEqual(self.scale("scale-container", "remove", "n6")[2:],
                         [["docker", "stop", container], ["docker", "rm", container], ["docker", "volume", "rm", *volumes]])


class ArgumentsTest(unittest.TestCase):
    def assert_accepted(self, arguments):
        """The autoscaler looks for the cluster once it has accepted its arguments."""
        self.assertGreater(len(arguments), 3)
        done = subprocess.run([os.path.join(PROGRAMS, "henge"), "--endpoint", "127.0.0.1:1", "--timeout", "100ms", "cluster",
                               "autoscale", "--dry-run", *arguments], check=False, capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"]})
        self.assertEqual(done.returncode, UNAVAILABLE, done.stderr)

    def test_those_of_the_compose_file(self):
        self.assert_accepted(re.findall(r"(?m)^ +- (--.*)$", read("compose.yml")))

    def test_those_of_the_unit(self):
        command = re.search(r"ExecStart=((?:.*\\\n)*.*)", read("henge-autoscale.service")).group(1)
        program, *arguments = shlex.split(command.replace("\\\n", " "))
        self.assertEqual([program, *arguments[:2]], ["/usr/bin/henge", "cluster", "autoscale"])
        self.assert_accepted(arguments[2:])


if __name__ == "__main__":
    unittest.main()
