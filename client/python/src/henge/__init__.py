"""The client of a Henge cluster. docs/guide/python.md is the manual.

    with henge.Client("127.0.0.1:7400") as client:
        client.put("greeting", b"hello")
        print(client.get("greeting").value)
"""

from ._async_client import AsyncClient
from ._client import Client
from ._codec import AsyncCodecView, Codec, CodecView, Decoded
from ._credentials import Tls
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
    Undecodable,
    WrongCluster,
)
from ._locks import AsyncLock, Lock
from ._results import Bucket, Change, Item, Leader, Member, Page, Read, Receipt, Replies, Transacted
from ._running import Call
from ._several.transactions import Check, Delete, Increment, Put, TransactItem
from ._update_plan import DELETE, KEEP, Action
from ._watches import AsyncWatch, LiveMap, Watch

__version__ = "0.7.0"
__all__ = [
    "DELETE", "KEEP", "AccessDenied", "Action", "AlreadyExists", "AsyncClient", "AsyncCodecView", "AsyncLock",
    "AsyncWatch", "BatchError", "Bucket", "Call", "Change", "Check", "Client", "Closed", "Code", "Codec", "CodecView",
    "CommandError", "ConditionFailed", "Conflict", "Decoded", "Delete", "Error", "Forked", "Increment",
    "InvalidArgument", "Item", "Leader", "LiveMap", "Lock", "LockHeld", "LockLost", "Member", "NotApplied", "NotFound",
    "OutcomeUnknown", "Page", "Put", "Read", "Receipt", "Replies", "Tls", "TransactItem", "Transacted", "Unavailable",
    "Undecodable", "Watch", "WrongCluster",
]
