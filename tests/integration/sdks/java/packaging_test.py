"""Builds Java programs with the SDK outside the checkout, as people package them, and runs them against a node."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[1:1] = [str(HERE.parents[1] / "python"), str(HERE.parents[1] / "resp")]

from fixture import TOP  # noqa: E402
from wire import Nodes  # noqa: E402

COMMAND_S = 900
PROGRAM_S = 120
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
PAGE = (TOP / "docs/reference/sdks/java.md").read_text()
SDK = re.findall(r"```xml\n(.*?)```", PAGE, re.DOTALL)[0]
HELLO = re.findall(r"```java\n(.*?)```", PAGE, re.DOTALL)[0]
GREETING = "hello, world"
NATIVE, UNSAFE = (re.findall(f"`({flag}=.*?)`", PAGE)[0]
                  for flag in ("--enable-native-access", "--sun-misc-unsafe-memory-access"))
JVM_WARNING = re.compile("WARNING: .* has been called")
FOLDER = Path()


def run(*command: object, directory: Path, timeout: int = COMMAND_S, may_warn: bool = True) -> str:
    environment = {**os.environ, "MAVEN_OPTS": " ".join([*QUICK, os.environ.get("MAVEN_OPTS", "")])}
    done = subprocess.run([*map(str, command)], cwd=directory, env=environment, text=True, capture_output=True,
                          stdin=subprocess.DEVNULL, timeout=timeout, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{command} ended with status {done.returncode}:\n{done.stdout[-8000:]}{done.stderr}")
    if JVM_WARNING.search(done.stderr) and not may_warn:
        raise AssertionError(f"{command} has warned:\n{done.stderr}")
    return done.stdout


def setUpModule() -> None:
    """Installs the SDK with the commands of its page, from the URL of a repository."""
    global FOLDER
    FOLDER = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="henge-java-")))
    origin = FOLDER / "origin"
    for part in "client/java", "proto":
        shutil.copytree(TOP / part, origin / part, ignore=shutil.ignore_patterns("target"))
    run("bash", "-euc", "git init -q . && git add . && git -c user.name=test -c user.email=test@example.invalid "
        "commit -q -m sdk", directory=origin)
    commands = re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)[0]
    run("bash", "-euc", commands.replace("URL", f"file://{origin}"), directory=FOLDER)


def dependency(coordinates: str, more: str = "") -> str:
    group, artifact, version = coordinates.split(":")
    return (f"<dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId>"
            + (f"<version>{version}</version>" if version else "") + f"{more}</dependency>")


def without_grpc(*artifacts: str) -> str:
    """Returns the dependency on the SDK, with these artifacts of gRPC excluded."""
    exclusions = "".join(f"<exclusion><groupId>io.grpc</groupId><artifactId>{artifact}</artifactId></exclusion>"
                         for artifact in artifacts)
    return SDK.replace("</dependency>", f"<exclusions>{exclusions}</exclusions></dependency>")


def plugin(artifact: str, version: str, goal: str, configuration: str = "") -> str:
    return (f"<plugin><artifactId>{artifact}</artifactId><version>{version}</version><executions><execution>"
            f"<phase>package</phase><goals><goal>{goal}</goal></goals><configuration>{configuration}</configuration>"
            "</execution></executions></plugin>")


class Project:
    """A Maven project with the page's first example, and further programs from the directory packaging."""

    def __init__(self, endpoints: str, *programs: str, **parts: str) -> None:
        self.root = Path(tempfile.mkdtemp(dir=FOLDER))
        sources = self.root / "src/main/java"
        sources.mkdir(parents=True)
        (sources / "Hello.java").write_text(HELLO.replace("127.0.0.1:7400", endpoints))
        for program in programs:
            shutil.copy(HERE / f"packaging/{program}.java", sources)
        parts = {"dependencies": SDK, **parts}
        pom = (HERE / "packaging/pom.xml").read_text()
        (self.root / "pom.xml").write_text(re.sub("@([A-Z]+)@", lambda word: parts.get(word[1].lower(), ""), pom))
        run("mvn", "--batch-mode", "--quiet", "package", "dependency:build-classpath", "-Dmdep.outputFile=libraries",
            directory=self.root)
        self.libraries = (self.root / "libraries").read_text()

    def java(self, *arguments: object, may_warn: bool = False) -> str:
        return run("java", *QUICK, *arguments, directory=self.root, timeout=PROGRAM_S, may_warn=may_warn)

    def main(self, *arguments: object, may_warn: bool = False) -> str:
        return self.java("-cp", f"target/classes:{self.libraries}", *arguments, may_warn=may_warn)


class PackagingTest(unittest.TestCase):
    endpoints: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.endpoints = cls.enterClassContext(Nodes(FOLDER / "plain", (), size=1)).endpoints

    def test_the_jars(self) -> None:
        def names(ending: str) -> list[str]:
            (jar,) = (FOLDER / "henge/client/java/target").glob(f"henge-client-*[0-9]{ending}.jar")
            with zipfile.ZipFile(jar) as archive:
                return archive.namelist()

        self.assertIn("henge/Bucket.java", names("-sources"))
        self.assertIn("henge/Bucket.html", names("-javadoc"))
        # Anything else could collide with a library of the application.
        self.assertEqual([name for name in names("") if not name.startswith(("henge/", "META-INF/"))], [])
        self.assertEqual([name for name in names("") if re.match(r"META-INF/(services/(?!henge|$)|io\.)", name)], [])

    def test_fat_jars(self) -> None:
        descriptor = "<descriptorRefs><descriptorRef>jar-with-dependencies</descriptorRef></descriptorRefs>"
        for maker, jar in (
                (plugin("maven-shade-plugin", "3.6.2", "shade"), "app"),
                (plugin("maven-shade-plugin", "3.6.2", "shade", "<minimizeJar>true</minimizeJar>"), "app"),
                (plugin("maven-assembly-plugin", "3.8.0", "single", descriptor), "app-jar-with-dependencies")):
            with self.subTest(maker):
                project = Project(self.endpoints, plugin=maker)
                self.assertIn(GREETING, project.java("-cp", f"target/{jar}.jar", "Hello"))

    def test_the_jar_of_spring_boot(self) -> None:
        group = "<groupId>org.springframework.boot</groupId>"
        project = Project(
            self.endpoints, "Boot", dependencies=SDK + dependency("org.springframework.boot:spring-boot-starter:"),
            parent=f"<parent>{group}<artifactId>spring-boot-starter-parent</artifactId><version>4.2.1</version>"
                   "<relativePath/></parent>",
            plugin=f"<plugin>{group}<artifactId>spring-boot-maven-plugin</artifactId></plugin>")
        self.assertIn(GREETING, project.java("-jar", "target/app.jar", f"--endpoints={self.endpoints}"))

    def test_beside_jetcd(self) -> None:
        old, new = dependency("io.etcd:jetcd-core:0.7.7"), dependency("io.etcd:jetcd-core:0.8.7")
        # The order of the dependencies decides which jars of gRPC Maven takes from which release.
        for dependencies in new + SDK, SDK + new, without_grpc("*") + old:
            with self.subTest(dependencies):
                project = Project(self.endpoints, "Etcd", dependencies=dependencies)
                output = project.main("Etcd", self.endpoints, may_warn=True)
                self.assertIn("UNIMPLEMENTED", output)
                self.assertIn(GREETING, output)

    def test_beside_jars_of_grpc_that_dont_fit_each_other(self) -> None:
        project = Project(self.endpoints, dependencies=dependency("io.etcd:jetcd-core:0.7.7") + SDK)
        self.assertGreater(len(set(re.findall(r"/grpc-[a-z-]+/([0-9.]+)/", project.libraries))), 1)
        self.assertIn(GREETING, project.main("Hello"))

    def test_the_stubs_work_with_the_grpc_that_comes_along_and_with_an_older_one(self) -> None:
        older = (dependency("io.grpc:grpc-bom:1.73.0", "<type>pom</type><scope>import</scope>")
                 + dependency("com.google.protobuf:protobuf-java:3.25.9"))
        for managed, flags in ("", [NATIVE]), (older, [NATIVE, UNSAFE]):
            with self.subTest(managed):
                output = Project(self.endpoints, "Stubs", managed=managed).main(*flags, "Stubs", self.endpoints)
                self.assertIn("nodes: 1", output)
                self.assertIn(GREETING, output)

    def test_with_the_least_that_the_page_asks_for(self) -> None:
        project = Project(self.endpoints, managed=dependency("com.google.protobuf:protobuf-java:3.21.7"),
                          dependencies=without_grpc("grpc-netty-shaded", "grpc-stub"))
        self.assertNotIn("grpc-core", project.libraries)
        self.assertIn(GREETING, project.main(UNSAFE, "Hello"))
        with self.assertRaisesRegex(AssertionError, "(?s)has warned.*sun.misc.Unsafe"):
            project.main("Hello")

    def test_a_protobuf_that_is_too_old_is_named(self) -> None:
        project = Project(self.endpoints, "Dial", managed=dependency("com.google.protobuf:protobuf-java:3.5.1"))
        self.assertRegex(project.main(UNSAFE, "Dial", self.endpoints), "^INTERNAL .*protobuf-java 3.21.7")


class NamesAndKeysTest(unittest.TestCase):
    """Dials a node with TLS. The certificates are those of OpenSSL, and a file of hosts gives the node its names."""

    NAMES = ("shop_henge", "henge_1.shop_default", "db.1st", "a_b.wild.test", "plain.test")
    SPELLINGS = ("SHOP_HENGE", "plain.test.")
    UNCERTIFIED = ("not_named", "x.a_b.wild.test", "unnamed")
    pki: Path
    port: int
    project: Project

    @classmethod
    def openssl(cls, line: str) -> None:
        run("openssl", *line.split(), directory=cls.pki)

    @classmethod
    def issue(cls, name: str, issuer: str, make_key: str, extension: str = "basicConstraints=CA:FALSE") -> None:
        cls.openssl(make_key.replace("KEY", f"{name}.key"))
        (cls.pki / "extension").write_text(extension)
        cls.openssl(f"req -new -key {name}.key -subj /CN={name} -out request")
        signer = f"-CA {issuer}.crt -CAkey {issuer}.key" if issuer else f"-key {name}.key"
        cls.openssl(f"x509 -req -in request {signer} -days 2 -extfile extension -out {name}.crt")

    @classmethod
    def setUpClass(cls) -> None:
        cls.pki = FOLDER / "pki"
        cls.pki.mkdir()
        sec1 = "ecparam -genkey -name prime256v1 -out KEY"
        for name, issuer in ("ca", ""), ("other", ""), ("middle", "ca"):
            cls.issue(name, issuer, sec1, "basicConstraints=critical,CA:TRUE")
        names = ",".join(f"DNS:{name.replace('a_b', '*')}" for name in cls.NAMES)
        cls.issue("node", "ca", sec1, f"subjectAltName=IP:127.0.0.1,{names}")
        cls.issue("sec1", "ca", sec1)
        cls.issue("p384", "ca", "ecparam -genkey -name secp384r1 -noout -out KEY")
        cls.issue("pkcs1", "ca", "genrsa -traditional -out KEY 2048")
        cls.issue("pkcs8", "ca", "genrsa -out KEY 2048")
        cls.issue("ed25519", "ca", "genpkey -algorithm ed25519 -out KEY")
        cls.issue("leaf", "middle", sec1)
        cls.issue("stranger", "other", sec1)
        flags = [f"--tls-{flag}={cls.pki / file}" for flag, file in (("ca", "ca.crt"), ("cert", "node.crt"),
                                                                     ("key", "node.key"))]
        cls.port = cls.enterClassContext(Nodes(FOLDER / "tls", flags, size=1)).client_ports[0]
        (cls.pki / "hosts").write_text(" ".join(["127.0.0.1", *cls.NAMES, *cls.SPELLINGS, *cls.UNCERTIFIED]))
        cls.project = Project("unused:1", "Dial")

    def join(self, name: str, *parts: str | bytes) -> str:
        """Writes a file of these files and bytes, and returns its name."""
        (self.pki / name).write_bytes(b"".join(part if isinstance(part, bytes) else (self.pki / part).read_bytes()
                                               for part in parts))
        return name

    def check(self, cases: list[tuple[str, ...]]) -> None:
        """Each case has a pattern for the result, a host, and the files for TLS."""
        arguments = [",".join([f"{host}:{self.port}", *(str(self.pki / file) for file in files)])
                     for _, host, *files in cases]
        lines = self.project.main(f"-Djdk.net.hosts.file={self.pki / 'hosts'}", "Dial", *arguments).splitlines()
        for case, line in zip(cases, lines, strict=True):
            with self.subTest(case):
                self.assertRegex(line, case[0])
                self.assertNotIn("token", line)

    def test_host_names(self) -> None:
        files = "ca.crt", "sec1.crt", "sec1.key"
        self.check([("^OK$", name, *files) for name in self.NAMES + self.SPELLINGS]
                   + [("not for this address", name, *files) for name in self.UNCERTIFIED]
                   + [("name of the host is not known", "no_such", *files),
                      ("not from the given authority", "shop_henge", "other.crt", *files[1:])])

    def test_ordinary_pem_files(self) -> None:
        self.openssl("x509 -in ca.crt -text -out described.crt")
        self.openssl("x509 -in ca.crt -outform der -out ca.der")
        for file in "ca.crt", "pkcs1.crt", "pkcs1.key":
            self.join(f"windows-{file}", b"\xef\xbb\xbf", (self.pki / file).read_bytes().replace(b"\n", b"\r\n"))
        both = self.join("both", b"Bag Attributes\n  friendlyName: caf\xe9\n", "sec1.key", "sec1.crt")
        self.check([("^OK$", "127.0.0.1", *files) for files in (
            *(("ca.crt", f"{kind}.crt", f"{kind}.key") for kind in ("sec1", "p384", "pkcs1", "pkcs8", "ed25519")),
            ("ca.crt", self.join("chain", "leaf.crt", "middle.crt"), "leaf.key"),
            ("ca.crt", self.join("reversed", "middle.crt", "leaf.crt"), "leaf.key"),
            ("windows-ca.crt", "windows-pkcs1.crt", "windows-pkcs1.key"),
            (self.join("bundle", b"# Ours\n", "other.crt", "described.crt"), both, both),
            ("ca.der", both, both))])

    def test_errors_name_their_cause(self) -> None:
        self.openssl("pkey -in sec1.key -aes128 -passout pass:word -out locked.key")
        self.openssl("rsa -in pkcs1.key -traditional -aes128 -passout pass:word -out locked1.key")
        cut = self.join("cut.crt", (self.pki / "ca.crt").read_bytes()[:200])
        self.check([(pattern, "127.0.0.1", *files) for pattern, *files in (
            ("absent.crt doesn't exist", "absent.crt"),
            ("cut.crt .*no certificate", cut),
            ("ca.key .*no certificate", "ca.key"),
            ("sec1.crt .*no private key", "ca.crt", "sec1.crt", "sec1.crt"),
            ("locked.key .*encrypted", "ca.crt", "sec1.crt", "locked.key"),
            ("locked1.key .*encrypted", "ca.crt", "pkcs1.crt", "locked1.key"),
            ("leaf.key .*doesn't belong", "ca.crt", "sec1.crt", "leaf.key"),
            ("pkcs1.key .*doesn't belong", "ca.crt", "sec1.crt", "pkcs1.key"),
            ("not from the given authority", "other.crt", "sec1.crt", "sec1.key"),
            ("client.*certificate", "ca.crt", "stranger.crt", "stranger.key"),
            ("client.*certificate", "ca.crt"),
            ("TLS",))])


if __name__ == "__main__":
    unittest.main()
