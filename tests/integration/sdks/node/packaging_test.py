"""Installs the Node.js SDK in each way that its page shows, packages programs with it, and runs them against a node.

Usage: packaging_test.py [TEST...]     It needs micromamba, which fetches the lowest and the newest Node.js.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parents[1] / "python"))
from fixture import TOP, SdkTest  # noqa: E402

PAGE = (TOP / "docs/reference/sdks/node.md").read_text()
MANIFEST = json.loads((TOP / "client/node/package.json").read_text())
STEP_S = 600
NPM = {"npm_config_audit": "false", "npm_config_fund": "false", "npm_config_update_notifier": "false"}


def lowest(versions: str) -> str:
    return versions.lstrip("^~>=")


def line_of_page(pattern: str) -> str:
    """Returns the one shell command of the page that has this pattern, without its comment."""
    blocks = "".join(re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)).replace("\\\n", "")
    (line,) = (line for line in blocks.splitlines() if re.search(pattern, line))
    return line.split(" # ")[0]


class Ways(SdkTest):
    """The cases that run with each release of Node.js."""

    SIZE = 1
    NODE: str  # A package of conda-forge.
    TOOLS: tuple[str, ...]  # The packages that the project installs beside the SDK.
    environment: dict[str, str]
    project: Path

    @classmethod
    def setUpClass(cls) -> None:
        if not shutil.which("micromamba"):
            raise AssertionError("micromamba is missing: install it, so that the test can fetch releases of Node.js")
        super().setUpClass()
        prefix = cls.folder / "toolchain"
        cls.environment = {**os.environ, **NPM, "PATH": f"{prefix / 'bin'}:{os.environ['PATH']}",
                           "HENGE_ENDPOINTS": cls.nodes.endpoints}
        cls.shell(cls.folder, f"micromamba create -qy -p {prefix} --override-channels -c conda-forge {cls.NODE}")
        cls.project = cls.new_project()
        cls.shell(cls.project, f"npm install {shlex.join(cls.TOOLS)}")
        clone = cls.new_clone()
        for pattern in "npm pack", r"\.tgz":
            cls.shell(cls.project, line_of_page(pattern).replace("CLONE", str(clone)))

    @classmethod
    def shell(cls, directory: Path, line: str) -> str:
        done = subprocess.run(["bash", "-c", line], cwd=directory, env=cls.environment, check=False, text=True,
                              capture_output=True, timeout=STEP_S)
        if done.returncode != 0:
            raise AssertionError(f"{line} ended with status {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    @classmethod
    def new_clone(cls) -> Path:
        """Makes a repository with the files of the working tree that the SDK is built from."""
        clone = Path(tempfile.mkdtemp(dir=cls.folder))
        listing = "git ls-files --cached --others --exclude-standard .gitignore LICENSE package.json client/node proto"
        for name in cls.shell(TOP, listing).splitlines():
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(TOP / name, clone / name)
        cls.shell(clone, "git init -q && git add .")
        cls.shell(clone, "git -c user.name=test -c user.email=test@localhost commit -qm test")
        return clone

    @classmethod
    def new_project(cls) -> Path:
        project = Path(tempfile.mkdtemp(dir=cls.folder))
        shutil.copytree(HERE / "packaging", project, dirs_exist_ok=True)
        (project / "package.json").write_text("{}")
        return project

    def assert_that_it_works(self, directory: Path, program: str) -> None:
        self.assertEqual(self.shell(directory, f"node {program} 2>&1"), "ok")

    def test_commonjs_beside_es_modules(self) -> None:
        self.assert_that_it_works(self.project, "both.mjs")

    def test_jest(self) -> None:
        self.shell(self.project, "npx --no-install jest --testRegex 'jest.test.cjs$' --detectOpenHandles")

    def test_typescript_with_commonjs(self) -> None:
        settings = "--strict --module commonjs --target es2020 --types node"
        self.shell(self.project, f"npx --no-install tsc {settings} commonjs.ts")
        self.assert_that_it_works(self.project, "commonjs.js")

    def test_esbuild(self) -> None:
        for kind, output in ("cjs", "bundle.cjs"), ("esm", "bundle.mjs"):
            with self.subTest(kind):
                line = line_of_page(f"esbuild .*--format={kind}").replace("app.js", "both.mjs")
                self.shell(self.project, f"{line} --minify")
                # The bundle runs where it can find no package.
                alone = Path(tempfile.mkdtemp(dir=self.folder))
                shutil.move(self.project / output, alone)
                self.assert_that_it_works(alone, output)

    def test_the_directory_of_a_clone(self) -> None:
        project, clone = self.new_project(), self.new_clone()
        self.shell(project, line_of_page("npm install CLONE/client/node( |$)").replace("CLONE", str(clone)))
        self.assert_that_it_works(project, "both.mjs")
        self.assertEqual(self.shell(clone, "git status --short"), "")

    def test_a_git_url(self) -> None:
        project = self.new_project()
        self.shell(project, line_of_page(r"git\+URL").replace("URL", self.new_clone().as_uri()))
        self.assert_that_it_works(project, "both.mjs")


class LowestTest(Ways):
    NODE = f"nodejs={lowest(MANIFEST['engines']['node'])}.1"  # conda-forge has no earlier minor version.
    # The tools are old on purpose. This TypeScript is the first that reads the declarations of Node.js.
    TOOLS = (*(f"{name}@{lowest(versions)}" for name, versions in MANIFEST["dependencies"].items()), "--save-exact",
             "jest@29", "esbuild@0.19", "typescript@5.6", "@types/node@26.0")

    def test_the_sdk_has_no_newer_copies_of_its_dependencies(self) -> None:
        self.assertFalse((self.project / "node_modules/henge-client/node_modules").exists())


class NewestTest(Ways):
    NODE = "nodejs"
    TOOLS = ("jest@latest", "esbuild@latest", "typescript@latest", "@types/node@latest")


class ManifestTest(unittest.TestCase):
    def test_the_root_describes_the_same_package(self) -> None:
        root = json.loads((TOP / "package.json").read_text().replace("client/node/dist", "dist"))
        for field in "name", "version", "license", "engines", "main", "types", "exports", "files", "dependencies":
            self.assertEqual(root[field], MANIFEST[field], field)


if __name__ == "__main__":
    unittest.main(defaultTest=["ManifestTest", "LowestTest", "NewestTest"])
