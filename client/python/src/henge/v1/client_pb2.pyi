from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CONDITION_ABSENT: Condition
CONDITION_NONE: Condition
CONDITION_VALUE: Condition
CONDITION_VERSION: Condition
DESCRIPTOR: _descriptor.FileDescriptor
OP_COMMAND: Op
OP_COUNT_RANGE: Op
OP_DELETE: Op
OP_DELETE_IF: Op
OP_DELETE_RANGE: Op
OP_GET: Op
OP_GET_MANY: Op
OP_INCREMENT: Op
OP_LOCK: Op
OP_PERSIST: Op
OP_PUT: Op
OP_QUERY: Op
OP_RENEW: Op
OP_SET: Op
OP_TOUCH: Op
OP_TRANSACT: Op
OP_UNLOCK: Op
OP_UNSPECIFIED: Op
OUTCOME_APPLIED: Outcome
OUTCOME_NOT_APPLIED: Outcome
OUTCOME_UNKNOWN: Outcome
OUTCOME_UNSPECIFIED: Outcome
QUORUM_MODE_SLOPPY: QuorumMode
QUORUM_MODE_STRICT: QuorumMode

class ClientFrame(_message.Message):
    __slots__ = ["requests"]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    requests: _containers.RepeatedCompositeFieldContainer[Request]
    def __init__(self, requests: _Optional[_Iterable[_Union[Request, _Mapping]]] = ...) -> None: ...

class CommandValue(_message.Message):
    __slots__ = ["elements", "integer", "kind", "text"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ELEMENTS_FIELD_NUMBER: _ClassVar[int]
    INTEGER_FIELD_NUMBER: _ClassVar[int]
    KIND_ARRAY: CommandValue.Kind
    KIND_BOOLEAN: CommandValue.Kind
    KIND_ERROR: CommandValue.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_INTEGER: CommandValue.Kind
    KIND_MAP: CommandValue.Kind
    KIND_NULL: CommandValue.Kind
    KIND_NUMBER: CommandValue.Kind
    KIND_STATUS: CommandValue.Kind
    KIND_STRING: CommandValue.Kind
    TEXT_FIELD_NUMBER: _ClassVar[int]
    elements: _containers.RepeatedCompositeFieldContainer[CommandValue]
    integer: int
    kind: CommandValue.Kind
    text: bytes
    def __init__(self, kind: _Optional[_Union[CommandValue.Kind, str]] = ..., text: _Optional[bytes] = ..., integer: _Optional[int] = ..., elements: _Optional[_Iterable[_Union[CommandValue, _Mapping]]] = ...) -> None: ...

class ExecuteReply(_message.Message):
    __slots__ = ["code", "exclusive", "message", "outcome", "results", "state_version"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    EXCLUSIVE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    code: int
    exclusive: bool
    message: str
    outcome: Outcome
    results: _containers.RepeatedCompositeFieldContainer[CommandValue]
    state_version: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., outcome: _Optional[_Union[Outcome, str]] = ..., results: _Optional[_Iterable[_Union[CommandValue, _Mapping]]] = ..., exclusive: bool = ..., state_version: _Optional[int] = ...) -> None: ...

class ExecuteRequest(_message.Message):
    __slots__ = ["bucket", "budget_us", "commands", "ends_wait", "redis_db", "retry", "transaction", "wait_id", "watched"]
    class Command(_message.Message):
        __slots__ = ["words"]
        WORDS_FIELD_NUMBER: _ClassVar[int]
        words: _containers.RepeatedScalarFieldContainer[bytes]
        def __init__(self, words: _Optional[_Iterable[bytes]] = ...) -> None: ...
    class Watched(_message.Message):
        __slots__ = ["key", "version"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        key: bytes
        version: int
        def __init__(self, key: _Optional[bytes] = ..., version: _Optional[int] = ...) -> None: ...
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BUDGET_US_FIELD_NUMBER: _ClassVar[int]
    COMMANDS_FIELD_NUMBER: _ClassVar[int]
    ENDS_WAIT_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    WAIT_ID_FIELD_NUMBER: _ClassVar[int]
    WATCHED_FIELD_NUMBER: _ClassVar[int]
    bucket: str
    budget_us: int
    commands: _containers.RepeatedCompositeFieldContainer[ExecuteRequest.Command]
    ends_wait: bool
    redis_db: int
    retry: bool
    transaction: bool
    wait_id: int
    watched: _containers.RepeatedCompositeFieldContainer[ExecuteRequest.Watched]
    def __init__(self, bucket: _Optional[str] = ..., redis_db: _Optional[int] = ..., commands: _Optional[_Iterable[_Union[ExecuteRequest.Command, _Mapping]]] = ..., transaction: bool = ..., watched: _Optional[_Iterable[_Union[ExecuteRequest.Watched, _Mapping]]] = ..., budget_us: _Optional[int] = ..., retry: bool = ..., wait_id: _Optional[int] = ..., ends_wait: bool = ...) -> None: ...

class Facts(_message.Message):
    __slots__ = ["answered", "coordinator", "durable", "fallback_available", "fallbacks", "leased", "linearizable", "needed", "partial", "primaries", "sites", "snapshot", "stale", "state_version", "typed", "without_owner"]
    ANSWERED_FIELD_NUMBER: _ClassVar[int]
    COORDINATOR_FIELD_NUMBER: _ClassVar[int]
    DURABLE_FIELD_NUMBER: _ClassVar[int]
    FALLBACKS_FIELD_NUMBER: _ClassVar[int]
    FALLBACK_AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    LEASED_FIELD_NUMBER: _ClassVar[int]
    LINEARIZABLE_FIELD_NUMBER: _ClassVar[int]
    NEEDED_FIELD_NUMBER: _ClassVar[int]
    PARTIAL_FIELD_NUMBER: _ClassVar[int]
    PRIMARIES_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    STALE_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    TYPED_FIELD_NUMBER: _ClassVar[int]
    WITHOUT_OWNER_FIELD_NUMBER: _ClassVar[int]
    answered: int
    coordinator: int
    durable: int
    fallback_available: bool
    fallbacks: int
    leased: bool
    linearizable: bool
    needed: int
    partial: bool
    primaries: int
    sites: int
    snapshot: bool
    stale: int
    state_version: int
    typed: bool
    without_owner: bool
    def __init__(self, state_version: _Optional[int] = ..., needed: _Optional[int] = ..., answered: _Optional[int] = ..., stale: _Optional[int] = ..., primaries: _Optional[int] = ..., fallbacks: _Optional[int] = ..., durable: _Optional[int] = ..., fallback_available: bool = ..., coordinator: _Optional[int] = ..., without_owner: bool = ..., linearizable: bool = ..., typed: bool = ..., sites: _Optional[int] = ..., partial: bool = ..., leased: bool = ..., snapshot: bool = ...) -> None: ...

class HashField(_message.Message):
    __slots__ = ["name", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: bytes
    value: bytes
    def __init__(self, name: _Optional[bytes] = ..., value: _Optional[bytes] = ...) -> None: ...

class Item(_message.Message):
    __slots__ = ["delta", "if_absent", "if_unchanged", "key", "kind", "ttl_ms", "value"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    DELTA_FIELD_NUMBER: _ClassVar[int]
    IF_ABSENT_FIELD_NUMBER: _ClassVar[int]
    IF_UNCHANGED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KIND_CHECK: Item.Kind
    KIND_DELETE: Item.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_INCREMENT: Item.Kind
    KIND_PUT: Item.Kind
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    delta: int
    if_absent: bool
    if_unchanged: bytes
    key: bytes
    kind: Item.Kind
    ttl_ms: int
    value: bytes
    def __init__(self, kind: _Optional[_Union[Item.Kind, str]] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., delta: _Optional[int] = ..., ttl_ms: _Optional[int] = ..., if_absent: bool = ..., if_unchanged: _Optional[bytes] = ...) -> None: ...

class RangeBounds(_message.Message):
    __slots__ = ["cursor", "end", "start"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    end: bytes
    start: bytes
    def __init__(self, start: _Optional[bytes] = ..., end: _Optional[bytes] = ..., cursor: _Optional[bytes] = ...) -> None: ...

class RangeReply(_message.Message):
    __slots__ = ["code", "cursor", "done", "entries", "facts", "message", "now_ms"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    FACTS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NOW_MS_FIELD_NUMBER: _ClassVar[int]
    code: int
    cursor: bytes
    done: bool
    entries: _containers.RepeatedCompositeFieldContainer[ScanEntry]
    facts: Facts
    message: str
    now_ms: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., entries: _Optional[_Iterable[_Union[ScanEntry, _Mapping]]] = ..., cursor: _Optional[bytes] = ..., done: bool = ..., now_ms: _Optional[int] = ..., facts: _Optional[_Union[Facts, _Mapping]] = ...) -> None: ...

class RangeRequest(_message.Message):
    __slots__ = ["asks_others", "bucket", "budget_us", "bytes_max", "cursor", "end", "keys_only", "limit", "mode", "prefix", "quorum", "reverse", "start"]
    ASKS_OTHERS_FIELD_NUMBER: _ClassVar[int]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BUDGET_US_FIELD_NUMBER: _ClassVar[int]
    BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    QUORUM_FIELD_NUMBER: _ClassVar[int]
    REVERSE_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    asks_others: bool
    bucket: str
    budget_us: int
    bytes_max: int
    cursor: bytes
    end: bytes
    keys_only: bool
    limit: int
    mode: QuorumMode
    prefix: bytes
    quorum: int
    reverse: bool
    start: bytes
    def __init__(self, bucket: _Optional[str] = ..., prefix: _Optional[bytes] = ..., start: _Optional[bytes] = ..., end: _Optional[bytes] = ..., reverse: bool = ..., limit: _Optional[int] = ..., cursor: _Optional[bytes] = ..., bytes_max: _Optional[int] = ..., quorum: _Optional[int] = ..., mode: _Optional[_Union[QuorumMode, str]] = ..., budget_us: _Optional[int] = ..., asks_others: bool = ..., keys_only: bool = ...) -> None: ...

class Reply(_message.Message):
    __slots__ = ["busy_key", "clock_id", "code", "context", "cursor", "done", "expires_at_ms", "facts", "failed_item", "id", "may_redo", "message", "now_ms", "number", "outcome", "own", "results", "retry_after_ms", "siblings", "time_us", "values", "version"]
    BUSY_KEY_FIELD_NUMBER: _ClassVar[int]
    CLOCK_ID_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    FACTS_FIELD_NUMBER: _ClassVar[int]
    FAILED_ITEM_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    MAY_REDO_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NOW_MS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    OWN_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    SIBLINGS_FIELD_NUMBER: _ClassVar[int]
    TIME_US_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    busy_key: bool
    clock_id: int
    code: int
    context: bytes
    cursor: bytes
    done: bool
    expires_at_ms: _containers.RepeatedScalarFieldContainer[int]
    facts: Facts
    failed_item: int
    id: int
    may_redo: bool
    message: str
    now_ms: int
    number: int
    outcome: Outcome
    own: int
    results: _containers.RepeatedCompositeFieldContainer[Reply]
    retry_after_ms: int
    siblings: int
    time_us: int
    values: _containers.RepeatedScalarFieldContainer[bytes]
    version: int
    def __init__(self, id: _Optional[int] = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., outcome: _Optional[_Union[Outcome, str]] = ..., values: _Optional[_Iterable[bytes]] = ..., context: _Optional[bytes] = ..., siblings: _Optional[int] = ..., retry_after_ms: _Optional[int] = ..., facts: _Optional[_Union[Facts, _Mapping]] = ..., expires_at_ms: _Optional[_Iterable[int]] = ..., own: _Optional[int] = ..., now_ms: _Optional[int] = ..., busy_key: bool = ..., version: _Optional[int] = ..., number: _Optional[int] = ..., may_redo: bool = ..., time_us: _Optional[int] = ..., clock_id: _Optional[int] = ..., results: _Optional[_Iterable[_Union[Reply, _Mapping]]] = ..., failed_item: _Optional[int] = ..., cursor: _Optional[bytes] = ..., done: bool = ...) -> None: ...

class Request(_message.Message):
    __slots__ = ["asks_others", "attempt", "bucket", "budget_us", "clock_id", "condition", "context", "delta", "expected", "expires_at_ms", "holder", "id", "if_unchanged", "items", "keeps_unseen", "key", "mode", "op", "op_id_high", "op_id_low", "quorum", "range", "replace", "retry", "retry_age_us", "sites", "supersedes_high", "supersedes_low", "ttl_ms", "valid_until_us", "value", "version", "wait", "wants_majority"]
    ASKS_OTHERS_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BUDGET_US_FIELD_NUMBER: _ClassVar[int]
    CLOCK_ID_FIELD_NUMBER: _ClassVar[int]
    CONDITION_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DELTA_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    HOLDER_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    IF_UNCHANGED_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    KEEPS_UNSEEN_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    OP_FIELD_NUMBER: _ClassVar[int]
    OP_ID_HIGH_FIELD_NUMBER: _ClassVar[int]
    OP_ID_LOW_FIELD_NUMBER: _ClassVar[int]
    QUORUM_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    REPLACE_FIELD_NUMBER: _ClassVar[int]
    RETRY_AGE_US_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDES_HIGH_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDES_LOW_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    VALID_UNTIL_US_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WAIT_FIELD_NUMBER: _ClassVar[int]
    WANTS_MAJORITY_FIELD_NUMBER: _ClassVar[int]
    asks_others: bool
    attempt: int
    bucket: str
    budget_us: int
    clock_id: int
    condition: Condition
    context: bytes
    delta: int
    expected: bytes
    expires_at_ms: int
    holder: int
    id: int
    if_unchanged: bool
    items: _containers.RepeatedCompositeFieldContainer[Item]
    keeps_unseen: bool
    key: bytes
    mode: QuorumMode
    op: Op
    op_id_high: int
    op_id_low: int
    quorum: int
    range: RangeBounds
    replace: bool
    retry: bool
    retry_age_us: int
    sites: int
    supersedes_high: int
    supersedes_low: int
    ttl_ms: int
    valid_until_us: int
    value: bytes
    version: int
    wait: bool
    wants_majority: bool
    def __init__(self, id: _Optional[int] = ..., op: _Optional[_Union[Op, str]] = ..., bucket: _Optional[str] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., context: _Optional[bytes] = ..., op_id_high: _Optional[int] = ..., op_id_low: _Optional[int] = ..., retry: bool = ..., expires_at_ms: _Optional[int] = ..., ttl_ms: _Optional[int] = ..., quorum: _Optional[int] = ..., mode: _Optional[_Union[QuorumMode, str]] = ..., budget_us: _Optional[int] = ..., if_unchanged: bool = ..., replace: bool = ..., keeps_unseen: bool = ..., attempt: _Optional[int] = ..., supersedes_high: _Optional[int] = ..., supersedes_low: _Optional[int] = ..., asks_others: bool = ..., wants_majority: bool = ..., valid_until_us: _Optional[int] = ..., clock_id: _Optional[int] = ..., sites: _Optional[int] = ..., items: _Optional[_Iterable[_Union[Item, _Mapping]]] = ..., range: _Optional[_Union[RangeBounds, _Mapping]] = ..., condition: _Optional[_Union[Condition, str]] = ..., version: _Optional[int] = ..., expected: _Optional[bytes] = ..., delta: _Optional[int] = ..., holder: _Optional[int] = ..., wait: bool = ..., retry_age_us: _Optional[int] = ...) -> None: ...

class ScanEntry(_message.Message):
    __slots__ = ["context", "expires_at_ms", "fields", "key", "members_omitted", "type", "values", "version"]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    FIELDS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_OMITTED_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    context: bytes
    expires_at_ms: _containers.RepeatedScalarFieldContainer[int]
    fields: _containers.RepeatedCompositeFieldContainer[HashField]
    key: bytes
    members_omitted: bool
    type: str
    values: _containers.RepeatedScalarFieldContainer[bytes]
    version: int
    def __init__(self, key: _Optional[bytes] = ..., values: _Optional[_Iterable[bytes]] = ..., context: _Optional[bytes] = ..., expires_at_ms: _Optional[_Iterable[int]] = ..., version: _Optional[int] = ..., type: _Optional[str] = ..., fields: _Optional[_Iterable[_Union[HashField, _Mapping]]] = ..., members_omitted: bool = ...) -> None: ...

class ScanPageReply(_message.Message):
    __slots__ = ["code", "cursor", "done", "entries", "message", "now_ms", "partitions_done", "parts"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NOW_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_DONE_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    code: int
    cursor: bytes
    done: bool
    entries: _containers.RepeatedCompositeFieldContainer[ScanEntry]
    message: str
    now_ms: int
    partitions_done: int
    parts: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., entries: _Optional[_Iterable[_Union[ScanEntry, _Mapping]]] = ..., cursor: _Optional[bytes] = ..., done: bool = ..., partitions_done: _Optional[int] = ..., now_ms: _Optional[int] = ..., parts: _Optional[int] = ...) -> None: ...

class ScanPageRequest(_message.Message):
    __slots__ = ["asks_others", "bucket", "budget_us", "bytes_max", "cursor", "knows_collections", "knows_tablets", "knows_types", "part", "parts", "prefix", "quorum", "strict"]
    ASKS_OTHERS_FIELD_NUMBER: _ClassVar[int]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BUDGET_US_FIELD_NUMBER: _ClassVar[int]
    BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    KNOWS_COLLECTIONS_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TABLETS_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TYPES_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    PART_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    QUORUM_FIELD_NUMBER: _ClassVar[int]
    STRICT_FIELD_NUMBER: _ClassVar[int]
    asks_others: bool
    bucket: str
    budget_us: int
    bytes_max: int
    cursor: bytes
    knows_collections: bool
    knows_tablets: bool
    knows_types: bool
    part: int
    parts: int
    prefix: bytes
    quorum: int
    strict: bool
    def __init__(self, bucket: _Optional[str] = ..., cursor: _Optional[bytes] = ..., bytes_max: _Optional[int] = ..., quorum: _Optional[int] = ..., budget_us: _Optional[int] = ..., prefix: _Optional[bytes] = ..., asks_others: bool = ..., strict: bool = ..., knows_types: bool = ..., knows_collections: bool = ..., knows_tablets: bool = ..., part: _Optional[int] = ..., parts: _Optional[int] = ...) -> None: ...

class ServerFrame(_message.Message):
    __slots__ = ["replies", "state_version", "time_us"]
    REPLIES_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    TIME_US_FIELD_NUMBER: _ClassVar[int]
    replies: _containers.RepeatedCompositeFieldContainer[Reply]
    state_version: int
    time_us: int
    def __init__(self, replies: _Optional[_Iterable[_Union[Reply, _Mapping]]] = ..., state_version: _Optional[int] = ..., time_us: _Optional[int] = ...) -> None: ...

class WatchChange(_message.Message):
    __slots__ = ["key", "values", "version"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    values: _containers.RepeatedScalarFieldContainer[bytes]
    version: int
    def __init__(self, key: _Optional[bytes] = ..., values: _Optional[_Iterable[bytes]] = ..., version: _Optional[int] = ...) -> None: ...

class WatchFrame(_message.Message):
    __slots__ = ["items"]
    class Item(_message.Message):
        __slots__ = ["code", "id", "message", "reply"]
        CODE_FIELD_NUMBER: _ClassVar[int]
        ID_FIELD_NUMBER: _ClassVar[int]
        MESSAGE_FIELD_NUMBER: _ClassVar[int]
        REPLY_FIELD_NUMBER: _ClassVar[int]
        code: int
        id: int
        message: str
        reply: WatchReply
        def __init__(self, id: _Optional[int] = ..., reply: _Optional[_Union[WatchReply, _Mapping]] = ..., code: _Optional[int] = ..., message: _Optional[str] = ...) -> None: ...
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[WatchFrame.Item]
    def __init__(self, items: _Optional[_Iterable[_Union[WatchFrame.Item, _Mapping]]] = ...) -> None: ...

class WatchOrders(_message.Message):
    __slots__ = ["close", "next", "open"]
    class Open(_message.Message):
        __slots__ = ["id", "request"]
        ID_FIELD_NUMBER: _ClassVar[int]
        REQUEST_FIELD_NUMBER: _ClassVar[int]
        id: int
        request: WatchRequest
        def __init__(self, id: _Optional[int] = ..., request: _Optional[_Union[WatchRequest, _Mapping]] = ...) -> None: ...
    CLOSE_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    close: _containers.RepeatedScalarFieldContainer[int]
    next: _containers.RepeatedScalarFieldContainer[int]
    open: _containers.RepeatedCompositeFieldContainer[WatchOrders.Open]
    def __init__(self, open: _Optional[_Iterable[_Union[WatchOrders.Open, _Mapping]]] = ..., next: _Optional[_Iterable[int]] = ..., close: _Optional[_Iterable[int]] = ...) -> None: ...

class WatchReply(_message.Message):
    __slots__ = ["begins_snapshot", "changes", "ends_snapshot"]
    BEGINS_SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    ENDS_SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    begins_snapshot: bool
    changes: _containers.RepeatedCompositeFieldContainer[WatchChange]
    ends_snapshot: bool
    def __init__(self, begins_snapshot: bool = ..., changes: _Optional[_Iterable[_Union[WatchChange, _Mapping]]] = ..., ends_snapshot: bool = ...) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ["bucket", "key", "prefix"]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    bucket: str
    key: bytes
    prefix: bool
    def __init__(self, bucket: _Optional[str] = ..., key: _Optional[bytes] = ..., prefix: bool = ...) -> None: ...

class Op(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Condition(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class QuorumMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Outcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
