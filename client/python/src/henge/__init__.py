"""The client of a Henge cluster. docs/guide/python.md is the manual.

    with henge.Client("127.0.0.1:7400") as client:
        client.put("greeting", b"hello")
        print(client.get("greeting").value)
"""

from ._async_client import AsyncClient
from ._channel import Tls
from ._client import Client
from ._errors import (
    AccessDenied,
    AlreadyExists,
    BatchError,
    Closed,
    Code,
    CommandError,
    ConditionFailed,
    Conflict,
    Error,
    Forked,
    InvalidArgument,
    LockHeld,
    LockLost,
    NotApplied,
    NotFound,
    OutcomeUnknown,
    Unavailable,
    WrongCluster,
)
from ._locks import AsyncLock, Lock
from ._results import Bucket, Change, Item, Leader, Member, Page, Read, Receipt, Replies
from ._update_plan import DELETE, KEEP, Action
from ._watches import AsyncWatch, LiveMap, Watch

__version__ = "0.7.0"
__all__ = [
    "DELETE", "KEEP", "AccessDenied", "Action", "AlreadyExists", "AsyncClient", "AsyncLock", "AsyncWatch", "BatchError",
    "Bucket", "Change", "Client", "Closed", "Code", "CommandError", "ConditionFailed", "Conflict", "Error", "Forked",
    "InvalidArgument", "Item", "Leader", "LiveMap", "Lock", "LockHeld", "LockLost", "Member", "NotApplied", "NotFound",
    "OutcomeUnknown", "Page", "Read", "Receipt", "Replies", "Tls", "Unavailable", "Watch", "WrongCluster",
]
