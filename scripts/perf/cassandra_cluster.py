"""Three nodes of Cassandra on loopback, for scripts/measure/compare. Maven brings them into its own cache; nothing is installed."""

import os
import re
import socket
import subprocess
import sys

from . import clusters, processes

HERE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "cassandra")
RESOLVE = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath"
HEAP = "1g"

# Each write is synced before its answer. While it waits for that it holds a thread, so there are enough for all clients.
# A slow request is measured as slow, and doesn't fail: the nodes wait as long as the driver does.
SETTINGS = """\
cluster_name: compare
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
num_tokens: 16
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters: [{{seeds: "{seeds}"}}]
endpoint_snitch: SimpleSnitch
listen_address: 127.0.0.1
storage_port: {peer_port}
rpc_address: 127.0.0.1
native_transport_port: {client_port}
commitlog_sync: batch
concurrent_writes: 256
concurrent_reads: 32
write_request_timeout: 10s
read_request_timeout: 10s
"""
LOG = """\
<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>
"""
# Packages of the Java runtime that Cassandra reaches into.
EXPORTED = ["java.base/jdk.internal.misc", "java.base/jdk.internal.ref", "java.base/jdk.internal.util",
            "java.base/java.lang.ref", "java.base/sun.nio.ch", "java.management.rmi/com.sun.jmx.remote.internal.rmi",
            "java.rmi/sun.rmi.registry", "java.rmi/sun.rmi.server", "java.sql/java.sql", "jdk.unsupported/sun.misc"]
OPENED = ["java.base/java.io", "java.base/java.lang", "java.base/java.lang.module", "java.base/java.lang.reflect",
          "java.base/java.math", "java.base/java.nio", "java.base/java.util", "java.base/java.util.concurrent",
          "java.base/java.util.concurrent.atomic", "java.base/jdk.internal.loader", "java.base/jdk.internal.math",
          "java.base/jdk.internal.module", "java.base/jdk.internal.ref", "java.base/jdk.internal.reflect",
          "java.base/jdk.internal.util.jar", "java.base/sun.nio.ch", "jdk.management/com.sun.management.internal"]


def _class_path(name, folder):
    """The files that cassandra/NAME.xml asks for. Maven fetches them the first time."""
    found = os.path.join(folder, f"{name}.classpath")
    done = subprocess.run([processes.need_program("mvn", "maven"), "--batch-mode", "--quiet", "-f",
                           os.path.join(HERE, f"{name}.xml"), RESOLVE, f"-Dmdep.outputFile={found}"],
                          check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise processes.Failure(f"Maven could not fetch the parts of cassandra/{name}.xml:\n{done.stdout[-2000:]}")
    with open(found, encoding="utf-8") as file:
        return file.read().strip()


class CassandraCluster(clusters.Cluster):
    """Cassandra with three replicas, QUORUM for reads and writes, and a sync before each ack."""

    name = "cassandra"
    start_s = 120.0

    def __init__(self, folder, build, tls=False):
        if tls:
            raise processes.Usage("--tls is only for the comparison with etcd")
        super().__init__(folder, build, tls)
        self._java = processes.need_program("java", "default-jdk-headless")
        print("fetching Cassandra, unless it is in Maven's cache", file=sys.stderr)
        self._node_path, self._load_path = _class_path("node", folder), _class_path("load", folder)

    def _command(self, i):
        home = self._data(i)
        os.makedirs(home, exist_ok=True)
        seeds = ",".join(f"127.0.0.1:{port}" for port in self.peer_ports)
        for name, text in (("cassandra.yaml", SETTINGS.format(seeds=seeds, peer_port=self.peer_ports[i],
                                                              client_port=self.client_ports[i])), ("log.xml", LOG)):
            with open(os.path.join(home, name), "w", encoding="utf-8") as file:
                file.write(text)
        agent = re.search(r"[^:]*/jamm-[^:]*\.jar", self._node_path).group(0)
        properties = {"cassandra.config": f"file://{home}/cassandra.yaml", "cassandra.storagedir": home,
                      "cassandra.ring_delay_ms": "1000", "cassandra.skip_wait_for_gossip_to_settle": "0",
                      "logback.configurationFile": f"{home}/log.xml", "cassandra-foreground": "yes",
                      "jdk.attach.allowAttachSelf": "true", "io.netty.tryReflectionSetAccessible": "true"}
        return [self._java, f"-Xms{HEAP}", f"-Xmx{HEAP}", "-XX:+UseG1GC", f"-javaagent:{agent}",
                *(f"--add-exports={package}=ALL-UNNAMED" for package in EXPORTED),
                *(f"--add-opens={package}=ALL-UNNAMED" for package in OPENED),
                *(f"-D{name}={value}" for name, value in properties.items()),
                "-cp", self._node_path, "org.apache.cassandra.service.CassandraDaemon"]

    def _ready(self):
        """Whether each node takes clients. The load waits until all know each other."""
        for port in self.client_ports:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) != 0:
                    return False
        return True

    def bench_command(self, *arguments):
        return [self._java, "-Xmx512m", "-cp", self._load_path, os.path.join(HERE, "Load.java"), "--endpoints",
                self.endpoints, "--watch-pid", ",".join(map(str, self.pids)), *arguments]

    def version(self) -> str:
        with open(os.path.join(HERE, "node.xml"), encoding="utf-8") as file:
            return file.read().split("cassandra-all")[-1].split("<version>")[1].split("<")[0]
