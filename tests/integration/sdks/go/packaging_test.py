"""Builds Go programs with the SDK outside the checkout, as people do, and runs them against a node."""

import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parents[1] / "python"))

from fixture import TOP, SdkTest  # noqa: E402

COMMAND_S = 900
PAGE = (TOP / "docs/reference/sdks/go.md").read_text()
HOST = "git.example.invalid"  # Git maps this name to a directory, so nothing is asked for it.
GRPC_PLUGIN_VERSION = "v1.6.2"


class PackagingTest(SdkTest):
    SIZE = 1

    def setUp(self) -> None:
        self.root = self.folder / self.id().rpartition(".")[2]
        self.app, self.clone = self.root / "app", self.root / "henge.git"
        self.app.mkdir(parents=True)
        shutil.copytree(TOP / "client/go", self.clone / "client/go")
        (self.root / "gitconfig").write_text(
            f'[url "file://{self.root}/"]\ninsteadOf = https://{HOST}/\n'
            '[protocol]\nallow = never\n[protocol "file"]\nallow = always\n'
            "[user]\nname = test\nemail = test@example.invalid\n")
        self.environment = {**os.environ, "GOWORK": "off", "GOFLAGS": "-buildvcs=false -trimpath",
                            "GOBIN": str(self.root / "bin"), "PATH": f"{self.root / 'bin'}:{os.environ['PATH']}",
                            "GIT_CONFIG_GLOBAL": str(self.root / "gitconfig")}
        self.shell("go mod init app")

    def shell(self, script: str, directory: Path | None = None) -> str:
        done = subprocess.run(["bash", "-euc", script], cwd=directory or self.app, env=self.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=COMMAND_S, check=False)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}")
        return done.stdout

    def install(self, placeholder: str, value: object) -> None:
        """Runs those commands of the page that have the placeholder."""
        (commands,) = (block for block in re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL) if placeholder in block)
        self.shell(commands.replace(placeholder, str(value)))

    def write_first_example(self) -> None:
        example = re.findall(r"```go\n(.*?)```", PAGE, re.DOTALL)[0]
        (self.app / "main.go").write_text(example.replace("127.0.0.1:7400", self.nodes.endpoints))

    def test_from_a_git_url(self) -> None:
        self.shell("git init -q -b main . && git add . && git commit -q -m sdk", self.clone)
        self.write_first_example()
        self.install("HOST/REPOSITORY", f"{HOST}/henge")
        shutil.rmtree(self.clone)
        self.assertRegex((self.app / "go.mod").read_text(), rf"replace henge => {HOST}/henge.git/client/go v0\.0\.0-")
        self.assertIn("milk tea", self.shell("go run ."))

    def test_from_a_vendor_directory_as_a_static_program(self) -> None:
        self.write_first_example()
        self.install("CLONE", self.clone)
        self.shell("go mod vendor")
        shutil.rmtree(self.clone)
        self.assertIn("milk tea", self.shell("CGO_ENABLED=0 GOPROXY=off go run ."))

    def test_beside_the_programs_own_stubs(self) -> None:
        self.write_first_example()
        self.install("CLONE", self.clone)
        self.shell("go install google.golang.org/protobuf/cmd/protoc-gen-go\n"
                   f"go install google.golang.org/grpc/cmd/protoc-gen-go-grpc@{GRPC_PLUGIN_VERSION}")
        shutil.copy(HERE / "own_stubs.go", self.app / "main.go")
        files = "henge/v1/client.proto", "henge/v1/admin.proto"
        renamed = ",".join(["module=app", *(f"M{file}=app/henge/v1;mine" for file in files)])
        for options in "paths=import", renamed:  # The first takes the Go package that the files name.
            with self.subTest(options):
                self.shell(f"rm -rf henge; protoc --proto_path={TOP / 'proto'} --go_out=. --go-grpc_out=. "
                           f"--go_opt='{options}' --go-grpc_opt='{options}' {' '.join(files)}")
                output = self.shell(f"go run . {self.nodes.endpoints}")
                self.assertEqual(output, "from the SDK, henge.v1.Facts, 1 node\n")


if __name__ == "__main__":
    unittest.main()
