"""Checks the SDK of one language against its manual, and against the cluster's guarantees under faults.

Usage: sdk_test.py LANGUAGE [TEST...]     SDK_DIRECTORY=DIRECTORY keeps the installation for further runs.
"""

import os
import sys
import tempfile
import unittest
from pathlib import Path

from callers import Sdk

# isort: split
from balancer_cases import BalancerTest
from behaviour_cases import BehaviourTest
from blocking_cases import BlockingTest, BlockingTokenTest, CommandTest
from call_cases import CallsTest, LanguageTest, PageTest
from context_cases import ContextTest, UnseenTest
from credential_cases import CertificateTest, LaggingNodeTest, TokenTest
from cut_cases import CutTest, PartitionTest
from fault_cases import FaultTest
from load_cases import LoadTest
from service_cases import ServiceTest
from transaction_cases import TransactionTest

OF_ALL = [CallsTest, ServiceTest, BehaviourTest, ContextTest, TransactionTest, TokenTest, LaggingNodeTest,
          CertificateTest, BalancerTest, LoadTest, CutTest, PartitionTest, FaultTest]
OF_SOME = {**{name: [LanguageTest, PageTest, UnseenTest] for name in ("go", "java", "node")},
           **{name: [BlockingTest, BlockingTokenTest] for name in ("python", "asyncio")},
           "cpp": [BlockingTest, BlockingTokenTest, CommandTest]}

if __name__ == "__main__":
    name = sys.argv.pop(1)
    with tempfile.TemporaryDirectory(prefix="henge-sdk-") as folder:
        Sdk.install(name, Path(os.environ.get("SDK_DIRECTORY") or folder))
        unittest.main(defaultTest=[case.__name__ for case in OF_ALL + OF_SOME[name]])
