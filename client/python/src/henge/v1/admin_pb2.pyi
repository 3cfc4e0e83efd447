from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

BACKUP_ACTION_DELETE: BackupAction
BACKUP_ACTION_HOLD: BackupAction
BACKUP_ACTION_READ: BackupAction
BACKUP_ACTION_RESTORE: BackupAction
BACKUP_ACTION_STOP: BackupAction
BACKUP_ACTION_TAKE: BackupAction
BACKUP_ACTION_UNSPECIFIED: BackupAction
BACKUP_ACTION_VERIFY: BackupAction
BUCKET_ACTION_ADD_KEY_EVENTS: BucketAction
BUCKET_ACTION_CREATE: BucketAction
BUCKET_ACTION_DROP: BucketAction
BUCKET_ACTION_SET: BucketAction
BUCKET_ACTION_UNSPECIFIED: BucketAction
CONVERSION_ACTION_BEGIN: ConversionAction
CONVERSION_ACTION_BEGIN_EXACTLY: ConversionAction
CONVERSION_ACTION_CANCEL: ConversionAction
CONVERSION_ACTION_UNSPECIFIED: ConversionAction
DESCRIPTOR: _descriptor.FileDescriptor
FIGURE_KIND_COUNTER: FigureKind
FIGURE_KIND_GAUGE: FigureKind
FIGURE_KIND_HISTOGRAM: FigureKind
FIGURE_KIND_UNSPECIFIED: FigureKind
SITE_ACTION_ADD: SiteAction
SITE_ACTION_APPLY: SiteAction
SITE_ACTION_INIT: SiteAction
SITE_ACTION_INVITE: SiteAction
SITE_ACTION_JOIN: SiteAction
SITE_ACTION_LOOK: SiteAction
SITE_ACTION_MOVE_HOME: SiteAction
SITE_ACTION_PAUSE: SiteAction
SITE_ACTION_REMOVE: SiteAction
SITE_ACTION_RESUME: SiteAction
SITE_ACTION_SET_ADDRESS: SiteAction
SITE_ACTION_SHARE: SiteAction
SITE_ACTION_VERIFY: SiteAction
TOPOLOGY_ACTION_ABORT: TopologyAction
TOPOLOGY_ACTION_COMMIT: TopologyAction
TOPOLOGY_ACTION_LEAVE: TopologyAction
TOPOLOGY_ACTION_PAUSE: TopologyAction
TOPOLOGY_ACTION_PAUSE_SPLITS: TopologyAction
TOPOLOGY_ACTION_REMOVE: TopologyAction
TOPOLOGY_ACTION_REPLACE: TopologyAction
TOPOLOGY_ACTION_RESUME: TopologyAction
TOPOLOGY_ACTION_RESUME_SPLITS: TopologyAction
TOPOLOGY_ACTION_SET: TopologyAction
TOPOLOGY_ACTION_SET_REPLICAS: TopologyAction
TOPOLOGY_ACTION_STAY: TopologyAction
TOPOLOGY_ACTION_UNSPECIFIED: TopologyAction
UPGRADE_ACTION_FINISH: UpgradeAction
UPGRADE_ACTION_HOLD: UpgradeAction
UPGRADE_ACTION_RESUME: UpgradeAction
UPGRADE_ACTION_UNSPECIFIED: UpgradeAction

class AcknowledgeLossReply(_message.Message):
    __slots__ = ["members", "partitions"]
    class OfMember(_message.Message):
        __slots__ = ["code", "message", "name", "partitions"]
        CODE_FIELD_NUMBER: _ClassVar[int]
        MESSAGE_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        PARTITIONS_FIELD_NUMBER: _ClassVar[int]
        code: int
        message: str
        name: str
        partitions: int
        def __init__(self, name: _Optional[str] = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., partitions: _Optional[int] = ...) -> None: ...
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[AcknowledgeLossReply.OfMember]
    partitions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, members: _Optional[_Iterable[_Union[AcknowledgeLossReply.OfMember, _Mapping]]] = ..., partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class AcknowledgeLossRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class BackupReply(_message.Message):
    __slots__ = ["code", "message"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ...) -> None: ...

class BackupRequest(_message.Message):
    __slots__ = ["action", "base", "buckets", "members", "name", "number", "sequence", "share", "shares", "state_version"]
    class OfBucket(_message.Message):
        __slots__ = ["into", "to"]
        FROM_FIELD_NUMBER: _ClassVar[int]
        INTO_FIELD_NUMBER: _ClassVar[int]
        TO_FIELD_NUMBER: _ClassVar[int]
        into: int
        to: str
        def __init__(self, to: _Optional[str] = ..., into: _Optional[int] = ..., **kwargs) -> None: ...
    ACTION_FIELD_NUMBER: _ClassVar[int]
    BASE_FIELD_NUMBER: _ClassVar[int]
    BUCKETS_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    SHARES_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    action: BackupAction
    base: str
    buckets: _containers.RepeatedCompositeFieldContainer[BackupRequest.OfBucket]
    members: _containers.RepeatedScalarFieldContainer[str]
    name: str
    number: int
    sequence: int
    share: int
    shares: int
    state_version: int
    def __init__(self, action: _Optional[_Union[BackupAction, str]] = ..., name: _Optional[str] = ..., number: _Optional[int] = ..., state_version: _Optional[int] = ..., base: _Optional[str] = ..., members: _Optional[_Iterable[str]] = ..., buckets: _Optional[_Iterable[_Union[BackupRequest.OfBucket, _Mapping]]] = ..., share: _Optional[int] = ..., shares: _Optional[int] = ..., sequence: _Optional[int] = ...) -> None: ...

class BackupsReply(_message.Message):
    __slots__ = ["code", "message", "parts", "successors", "work"]
    class Part(_message.Message):
        __slots__ = ["begun_ms", "bytes", "bytes_here", "code", "ended_ms", "manifest", "member", "members", "message", "name", "needs", "number", "sequence"]
        BEGUN_MS_FIELD_NUMBER: _ClassVar[int]
        BYTES_FIELD_NUMBER: _ClassVar[int]
        BYTES_HERE_FIELD_NUMBER: _ClassVar[int]
        CODE_FIELD_NUMBER: _ClassVar[int]
        ENDED_MS_FIELD_NUMBER: _ClassVar[int]
        MANIFEST_FIELD_NUMBER: _ClassVar[int]
        MEMBERS_FIELD_NUMBER: _ClassVar[int]
        MEMBER_FIELD_NUMBER: _ClassVar[int]
        MESSAGE_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        NEEDS_FIELD_NUMBER: _ClassVar[int]
        NUMBER_FIELD_NUMBER: _ClassVar[int]
        SEQUENCE_FIELD_NUMBER: _ClassVar[int]
        begun_ms: int
        bytes: int
        bytes_here: int
        code: int
        ended_ms: int
        manifest: bytes
        member: str
        members: _containers.RepeatedScalarFieldContainer[str]
        message: str
        name: str
        needs: _containers.RepeatedScalarFieldContainer[str]
        number: int
        sequence: int
        def __init__(self, name: _Optional[str] = ..., member: _Optional[str] = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., number: _Optional[int] = ..., begun_ms: _Optional[int] = ..., ended_ms: _Optional[int] = ..., bytes: _Optional[int] = ..., bytes_here: _Optional[int] = ..., needs: _Optional[_Iterable[str]] = ..., members: _Optional[_Iterable[str]] = ..., manifest: _Optional[bytes] = ..., sequence: _Optional[int] = ...) -> None: ...
    class Successor(_message.Message):
        __slots__ = ["conversions", "first_id", "id"]
        CONVERSIONS_FIELD_NUMBER: _ClassVar[int]
        FIRST_ID_FIELD_NUMBER: _ClassVar[int]
        ID_FIELD_NUMBER: _ClassVar[int]
        conversions: int
        first_id: int
        id: int
        def __init__(self, id: _Optional[int] = ..., first_id: _Optional[int] = ..., conversions: _Optional[int] = ...) -> None: ...
    class Work(_message.Message):
        __slots__ = ["action", "bytes", "code", "damaged", "damaged_partitions", "done", "message", "name", "records", "refused", "running", "total", "undeleted", "unreadable", "unreadable_partitions"]
        ACTION_FIELD_NUMBER: _ClassVar[int]
        BYTES_FIELD_NUMBER: _ClassVar[int]
        CODE_FIELD_NUMBER: _ClassVar[int]
        DAMAGED_FIELD_NUMBER: _ClassVar[int]
        DAMAGED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
        DONE_FIELD_NUMBER: _ClassVar[int]
        MESSAGE_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        RECORDS_FIELD_NUMBER: _ClassVar[int]
        REFUSED_FIELD_NUMBER: _ClassVar[int]
        RUNNING_FIELD_NUMBER: _ClassVar[int]
        TOTAL_FIELD_NUMBER: _ClassVar[int]
        UNDELETED_FIELD_NUMBER: _ClassVar[int]
        UNREADABLE_FIELD_NUMBER: _ClassVar[int]
        UNREADABLE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
        action: BackupAction
        bytes: int
        code: int
        damaged: int
        damaged_partitions: _containers.RepeatedScalarFieldContainer[int]
        done: int
        message: str
        name: str
        records: int
        refused: int
        running: bool
        total: int
        undeleted: int
        unreadable: int
        unreadable_partitions: _containers.RepeatedScalarFieldContainer[int]
        def __init__(self, action: _Optional[_Union[BackupAction, str]] = ..., name: _Optional[str] = ..., running: bool = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., done: _Optional[int] = ..., total: _Optional[int] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., refused: _Optional[int] = ..., damaged: _Optional[int] = ..., damaged_partitions: _Optional[_Iterable[int]] = ..., unreadable: _Optional[int] = ..., unreadable_partitions: _Optional[_Iterable[int]] = ..., undeleted: _Optional[int] = ...) -> None: ...
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    SUCCESSORS_FIELD_NUMBER: _ClassVar[int]
    WORK_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    parts: _containers.RepeatedCompositeFieldContainer[BackupsReply.Part]
    successors: _containers.RepeatedCompositeFieldContainer[BackupsReply.Successor]
    work: BackupsReply.Work
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., parts: _Optional[_Iterable[_Union[BackupsReply.Part, _Mapping]]] = ..., work: _Optional[_Union[BackupsReply.Work, _Mapping]] = ..., successors: _Optional[_Iterable[_Union[BackupsReply.Successor, _Mapping]]] = ...) -> None: ...

class BackupsRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class BootstrapReply(_message.Message):
    __slots__ = ["code", "message", "state_version"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    state_version: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., state_version: _Optional[int] = ...) -> None: ...

class BootstrapRequest(_message.Message):
    __slots__ = ["without"]
    WITHOUT_FIELD_NUMBER: _ClassVar[int]
    without: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, without: _Optional[_Iterable[str]] = ...) -> None: ...

class BucketKeys(_message.Message):
    __slots__ = ["bucket", "estimated", "live", "records"]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    ESTIMATED_FIELD_NUMBER: _ClassVar[int]
    LIVE_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    bucket: int
    estimated: bool
    live: int
    records: int
    def __init__(self, bucket: _Optional[int] = ..., live: _Optional[int] = ..., records: _Optional[int] = ..., estimated: bool = ...) -> None: ...

class ChangeBucketReply(_message.Message):
    __slots__ = ["code", "knows_tablets", "message", "shared", "state_version"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TABLETS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    SHARED_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    code: int
    knows_tablets: bool
    message: str
    shared: bool
    state_version: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., state_version: _Optional[int] = ..., shared: bool = ..., knows_tablets: bool = ...) -> None: ...

class ChangeBucketRequest(_message.Message):
    __slots__ = ["action", "conflict", "displaced", "durability", "eviction", "key_events", "kind", "max_memory_bytes", "mode", "name", "placement", "read_quorum", "redis_db", "shared", "tablets", "ttl_ms", "write_quorum", "writers"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_FIELD_NUMBER: _ClassVar[int]
    DISPLACED_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    EVICTION_FIELD_NUMBER: _ClassVar[int]
    KEY_EVENTS_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    MAX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    READ_QUORUM_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    SHARED_FIELD_NUMBER: _ClassVar[int]
    TABLETS_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    WRITERS_FIELD_NUMBER: _ClassVar[int]
    WRITE_QUORUM_FIELD_NUMBER: _ClassVar[int]
    action: BucketAction
    conflict: str
    displaced: _containers.RepeatedScalarFieldContainer[int]
    durability: str
    eviction: str
    key_events: str
    kind: str
    max_memory_bytes: int
    mode: str
    name: str
    placement: str
    read_quorum: int
    redis_db: int
    shared: bool
    tablets: str
    ttl_ms: int
    write_quorum: int
    writers: str
    def __init__(self, action: _Optional[_Union[BucketAction, str]] = ..., name: _Optional[str] = ..., conflict: _Optional[str] = ..., read_quorum: _Optional[int] = ..., write_quorum: _Optional[int] = ..., mode: _Optional[str] = ..., durability: _Optional[str] = ..., ttl_ms: _Optional[int] = ..., kind: _Optional[str] = ..., placement: _Optional[str] = ..., redis_db: _Optional[int] = ..., max_memory_bytes: _Optional[int] = ..., eviction: _Optional[str] = ..., displaced: _Optional[_Iterable[int]] = ..., key_events: _Optional[str] = ..., shared: bool = ..., writers: _Optional[str] = ..., tablets: _Optional[str] = ...) -> None: ...

class ChangeTopologyReply(_message.Message):
    __slots__ = ["code", "message", "state_version"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    state_version: int
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., state_version: _Optional[int] = ...) -> None: ...

class ChangeTopologyRequest(_message.Message):
    __slots__ = ["action", "force", "name", "planned", "replicas", "successor", "weight", "zone"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PLANNED_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SUCCESSOR_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    action: TopologyAction
    force: bool
    name: str
    planned: int
    replicas: int
    successor: str
    weight: int
    zone: str
    def __init__(self, action: _Optional[_Union[TopologyAction, str]] = ..., name: _Optional[str] = ..., weight: _Optional[int] = ..., zone: _Optional[str] = ..., planned: _Optional[int] = ..., force: bool = ..., successor: _Optional[str] = ..., replicas: _Optional[int] = ...) -> None: ...

class ClusterStateReply(_message.Message):
    __slots__ = ["digest", "level", "state", "version"]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    digest: int
    level: int
    state: bytes
    version: int
    def __init__(self, state: _Optional[bytes] = ..., version: _Optional[int] = ..., digest: _Optional[int] = ..., level: _Optional[int] = ...) -> None: ...

class ClusterStateRequest(_message.Message):
    __slots__ = ["knows_caches", "knows_linearizable", "knows_replica_changes", "knows_tablets", "knows_typed"]
    KNOWS_CACHES_FIELD_NUMBER: _ClassVar[int]
    KNOWS_LINEARIZABLE_FIELD_NUMBER: _ClassVar[int]
    KNOWS_REPLICA_CHANGES_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TABLETS_FIELD_NUMBER: _ClassVar[int]
    KNOWS_TYPED_FIELD_NUMBER: _ClassVar[int]
    knows_caches: bool
    knows_linearizable: bool
    knows_replica_changes: bool
    knows_tablets: bool
    knows_typed: bool
    def __init__(self, knows_linearizable: bool = ..., knows_typed: bool = ..., knows_caches: bool = ..., knows_tablets: bool = ..., knows_replica_changes: bool = ...) -> None: ...

class CompareReplicasReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class CompareReplicasRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ConvertBucketReply(_message.Message):
    __slots__ = ["behind", "code", "cross_slot", "goal_placement", "goal_tablets", "message", "phase", "placement", "records", "share", "silent", "tablets", "waits_for"]
    class CrossSlotCommand(_message.Message):
        __slots__ = ["calls", "name", "seconds_ago"]
        CALLS_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        SECONDS_AGO_FIELD_NUMBER: _ClassVar[int]
        calls: int
        name: str
        seconds_ago: int
        def __init__(self, name: _Optional[str] = ..., calls: _Optional[int] = ..., seconds_ago: _Optional[int] = ...) -> None: ...
    BEHIND_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CROSS_SLOT_FIELD_NUMBER: _ClassVar[int]
    GOAL_PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    GOAL_TABLETS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    SILENT_FIELD_NUMBER: _ClassVar[int]
    TABLETS_FIELD_NUMBER: _ClassVar[int]
    WAITS_FOR_FIELD_NUMBER: _ClassVar[int]
    behind: int
    code: int
    cross_slot: _containers.RepeatedCompositeFieldContainer[ConvertBucketReply.CrossSlotCommand]
    goal_placement: str
    goal_tablets: str
    message: str
    phase: str
    placement: str
    records: int
    share: float
    silent: _containers.RepeatedScalarFieldContainer[str]
    tablets: str
    waits_for: str
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., phase: _Optional[str] = ..., share: _Optional[float] = ..., records: _Optional[int] = ..., behind: _Optional[int] = ..., waits_for: _Optional[str] = ..., cross_slot: _Optional[_Iterable[_Union[ConvertBucketReply.CrossSlotCommand, _Mapping]]] = ..., silent: _Optional[_Iterable[str]] = ..., placement: _Optional[str] = ..., tablets: _Optional[str] = ..., goal_placement: _Optional[str] = ..., goal_tablets: _Optional[str] = ...) -> None: ...

class ConvertBucketRequest(_message.Message):
    __slots__ = ["action", "name", "placement", "tablets"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    TABLETS_FIELD_NUMBER: _ClassVar[int]
    action: ConversionAction
    name: str
    placement: str
    tablets: str
    def __init__(self, action: _Optional[_Union[ConversionAction, str]] = ..., name: _Optional[str] = ..., placement: _Optional[str] = ..., tablets: _Optional[str] = ...) -> None: ...

class DiagnoseReply(_message.Message):
    __slots__ = ["certificates", "disk_bytes", "disk_free_bytes", "disk_sync_us", "log", "memory_bytes", "restart_problems", "settings", "wall_ms"]
    class Certificate(_message.Message):
        __slots__ = ["expires_at_s", "port"]
        EXPIRES_AT_S_FIELD_NUMBER: _ClassVar[int]
        PORT_FIELD_NUMBER: _ClassVar[int]
        expires_at_s: int
        port: str
        def __init__(self, port: _Optional[str] = ..., expires_at_s: _Optional[int] = ...) -> None: ...
    class Setting(_message.Message):
        __slots__ = ["name", "own", "value"]
        NAME_FIELD_NUMBER: _ClassVar[int]
        OWN_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        name: str
        own: bool
        value: str
        def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ..., own: bool = ...) -> None: ...
    CERTIFICATES_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_SYNC_US_FIELD_NUMBER: _ClassVar[int]
    LOG_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    RESTART_PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    WALL_MS_FIELD_NUMBER: _ClassVar[int]
    certificates: _containers.RepeatedCompositeFieldContainer[DiagnoseReply.Certificate]
    disk_bytes: int
    disk_free_bytes: int
    disk_sync_us: int
    log: _containers.RepeatedScalarFieldContainer[str]
    memory_bytes: int
    restart_problems: _containers.RepeatedScalarFieldContainer[str]
    settings: _containers.RepeatedCompositeFieldContainer[DiagnoseReply.Setting]
    wall_ms: int
    def __init__(self, settings: _Optional[_Iterable[_Union[DiagnoseReply.Setting, _Mapping]]] = ..., log: _Optional[_Iterable[str]] = ..., wall_ms: _Optional[int] = ..., memory_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., disk_free_bytes: _Optional[int] = ..., disk_sync_us: _Optional[int] = ..., certificates: _Optional[_Iterable[_Union[DiagnoseReply.Certificate, _Mapping]]] = ..., restart_problems: _Optional[_Iterable[str]] = ...) -> None: ...

class DiagnoseRequest(_message.Message):
    __slots__ = ["log_bytes_max", "time_disk"]
    LOG_BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    TIME_DISK_FIELD_NUMBER: _ClassVar[int]
    log_bytes_max: int
    time_disk: bool
    def __init__(self, log_bytes_max: _Optional[int] = ..., time_disk: bool = ...) -> None: ...

class EntropyPeer(_message.Message):
    __slots__ = ["convergence_ms", "finished_ms", "hash", "member", "oldest_max_ms", "oldest_ms", "partitions", "partitions_differing", "segments_differing", "settled_ms", "unreachable"]
    class OfPartition(_message.Message):
        __slots__ = ["partition", "segments"]
        PARTITION_FIELD_NUMBER: _ClassVar[int]
        SEGMENTS_FIELD_NUMBER: _ClassVar[int]
        partition: int
        segments: int
        def __init__(self, partition: _Optional[int] = ..., segments: _Optional[int] = ...) -> None: ...
    CONVERGENCE_MS_FIELD_NUMBER: _ClassVar[int]
    FINISHED_MS_FIELD_NUMBER: _ClassVar[int]
    HASH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    OLDEST_MAX_MS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_DIFFERING_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_DIFFERING_FIELD_NUMBER: _ClassVar[int]
    SETTLED_MS_FIELD_NUMBER: _ClassVar[int]
    UNREACHABLE_FIELD_NUMBER: _ClassVar[int]
    convergence_ms: int
    finished_ms: int
    hash: int
    member: int
    oldest_max_ms: int
    oldest_ms: int
    partitions: _containers.RepeatedCompositeFieldContainer[EntropyPeer.OfPartition]
    partitions_differing: int
    segments_differing: int
    settled_ms: int
    unreachable: bool
    def __init__(self, member: _Optional[int] = ..., segments_differing: _Optional[int] = ..., oldest_ms: _Optional[int] = ..., finished_ms: _Optional[int] = ..., oldest_max_ms: _Optional[int] = ..., convergence_ms: _Optional[int] = ..., partitions_differing: _Optional[int] = ..., partitions: _Optional[_Iterable[_Union[EntropyPeer.OfPartition, _Mapping]]] = ..., hash: _Optional[int] = ..., settled_ms: _Optional[int] = ..., unreachable: bool = ...) -> None: ...

class ExplainContextEntry(_message.Message):
    __slots__ = ["counter", "epoch", "lifetime", "store"]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    LIFETIME_FIELD_NUMBER: _ClassVar[int]
    STORE_FIELD_NUMBER: _ClassVar[int]
    counter: int
    epoch: int
    lifetime: int
    store: int
    def __init__(self, store: _Optional[int] = ..., lifetime: _Optional[int] = ..., epoch: _Optional[int] = ..., counter: _Optional[int] = ...) -> None: ...

class ExplainReplica(_message.Message):
    __slots__ = ["code", "context", "digest", "expires_at_ms", "found", "length", "member", "message", "name", "object_bytes", "pages", "siblings", "type", "written_at_ms"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    LENGTH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OBJECT_BYTES_FIELD_NUMBER: _ClassVar[int]
    PAGES_FIELD_NUMBER: _ClassVar[int]
    SIBLINGS_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_AT_MS_FIELD_NUMBER: _ClassVar[int]
    code: int
    context: _containers.RepeatedCompositeFieldContainer[ExplainContextEntry]
    digest: int
    expires_at_ms: int
    found: bool
    length: int
    member: int
    message: str
    name: str
    object_bytes: int
    pages: int
    siblings: _containers.RepeatedCompositeFieldContainer[ExplainSibling]
    type: str
    written_at_ms: int
    def __init__(self, member: _Optional[int] = ..., name: _Optional[str] = ..., code: _Optional[int] = ..., message: _Optional[str] = ..., found: bool = ..., siblings: _Optional[_Iterable[_Union[ExplainSibling, _Mapping]]] = ..., context: _Optional[_Iterable[_Union[ExplainContextEntry, _Mapping]]] = ..., written_at_ms: _Optional[int] = ..., digest: _Optional[int] = ..., object_bytes: _Optional[int] = ..., type: _Optional[str] = ..., length: _Optional[int] = ..., expires_at_ms: _Optional[int] = ..., pages: _Optional[int] = ...) -> None: ...

class ExplainReply(_message.Message):
    __slots__ = ["answered_by", "code", "fallbacks", "hints", "layout_epoch", "linearizable", "message", "owners", "partition", "reaping", "replicas", "replicas_equal", "segment", "sequencer", "state_version", "term", "typed"]
    ANSWERED_BY_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    FALLBACKS_FIELD_NUMBER: _ClassVar[int]
    HINTS_FIELD_NUMBER: _ClassVar[int]
    LAYOUT_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LINEARIZABLE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REAPING_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_EQUAL_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SEGMENT_FIELD_NUMBER: _ClassVar[int]
    SEQUENCER_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    TYPED_FIELD_NUMBER: _ClassVar[int]
    answered_by: int
    code: int
    fallbacks: _containers.RepeatedScalarFieldContainer[int]
    hints: _containers.RepeatedCompositeFieldContainer[ExplainReplica]
    layout_epoch: int
    linearizable: bool
    message: str
    owners: _containers.RepeatedScalarFieldContainer[int]
    partition: int
    reaping: ReapingWait
    replicas: _containers.RepeatedCompositeFieldContainer[ExplainReplica]
    replicas_equal: bool
    segment: int
    sequencer: int
    state_version: int
    term: int
    typed: bool
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., partition: _Optional[int] = ..., segment: _Optional[int] = ..., layout_epoch: _Optional[int] = ..., state_version: _Optional[int] = ..., owners: _Optional[_Iterable[int]] = ..., fallbacks: _Optional[_Iterable[int]] = ..., replicas: _Optional[_Iterable[_Union[ExplainReplica, _Mapping]]] = ..., replicas_equal: bool = ..., answered_by: _Optional[int] = ..., reaping: _Optional[_Union[ReapingWait, _Mapping]] = ..., linearizable: bool = ..., term: _Optional[int] = ..., sequencer: _Optional[int] = ..., typed: bool = ..., hints: _Optional[_Iterable[_Union[ExplainReplica, _Mapping]]] = ...) -> None: ...

class ExplainRequest(_message.Message):
    __slots__ = ["bucket", "key"]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    bucket: str
    key: bytes
    def __init__(self, bucket: _Optional[str] = ..., key: _Optional[bytes] = ...) -> None: ...

class ExplainSibling(_message.Message):
    __slots__ = ["coordinator", "dot_counter", "dot_epoch", "dot_lifetime", "dot_store", "expires_at_ms", "hlc", "lock", "op_id_high", "op_id_low", "tombstone", "value_bytes", "value_hash", "version", "waiters"]
    COORDINATOR_FIELD_NUMBER: _ClassVar[int]
    DOT_COUNTER_FIELD_NUMBER: _ClassVar[int]
    DOT_EPOCH_FIELD_NUMBER: _ClassVar[int]
    DOT_LIFETIME_FIELD_NUMBER: _ClassVar[int]
    DOT_STORE_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    HLC_FIELD_NUMBER: _ClassVar[int]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    OP_ID_HIGH_FIELD_NUMBER: _ClassVar[int]
    OP_ID_LOW_FIELD_NUMBER: _ClassVar[int]
    TOMBSTONE_FIELD_NUMBER: _ClassVar[int]
    VALUE_BYTES_FIELD_NUMBER: _ClassVar[int]
    VALUE_HASH_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WAITERS_FIELD_NUMBER: _ClassVar[int]
    coordinator: str
    dot_counter: int
    dot_epoch: int
    dot_lifetime: int
    dot_store: int
    expires_at_ms: int
    hlc: int
    lock: bool
    op_id_high: int
    op_id_low: int
    tombstone: bool
    value_bytes: int
    value_hash: int
    version: int
    waiters: int
    def __init__(self, dot_store: _Optional[int] = ..., dot_lifetime: _Optional[int] = ..., dot_epoch: _Optional[int] = ..., dot_counter: _Optional[int] = ..., tombstone: bool = ..., value_bytes: _Optional[int] = ..., value_hash: _Optional[int] = ..., expires_at_ms: _Optional[int] = ..., hlc: _Optional[int] = ..., op_id_high: _Optional[int] = ..., op_id_low: _Optional[int] = ..., coordinator: _Optional[str] = ..., version: _Optional[int] = ..., lock: bool = ..., waiters: _Optional[int] = ...) -> None: ...

class Figure(_message.Message):
    __slots__ = ["buckets", "kind", "labels", "lately", "name", "sum", "value"]
    class Bucket(_message.Message):
        __slots__ = ["count", "up_to"]
        COUNT_FIELD_NUMBER: _ClassVar[int]
        UP_TO_FIELD_NUMBER: _ClassVar[int]
        count: int
        up_to: float
        def __init__(self, up_to: _Optional[float] = ..., count: _Optional[int] = ...) -> None: ...
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BUCKETS_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    LATELY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SUM_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    buckets: _containers.RepeatedCompositeFieldContainer[Figure.Bucket]
    kind: FigureKind
    labels: _containers.ScalarMap[str, str]
    lately: int
    name: str
    sum: float
    value: int
    def __init__(self, name: _Optional[str] = ..., labels: _Optional[_Mapping[str, str]] = ..., kind: _Optional[_Union[FigureKind, str]] = ..., value: _Optional[int] = ..., sum: _Optional[float] = ..., buckets: _Optional[_Iterable[_Union[Figure.Bucket, _Mapping]]] = ..., lately: _Optional[int] = ...) -> None: ...

class HotKey(_message.Message):
    __slots__ = ["bucket", "key", "per_second"]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    bucket: str
    key: bytes
    per_second: float
    def __init__(self, bucket: _Optional[str] = ..., key: _Optional[bytes] = ..., per_second: _Optional[float] = ...) -> None: ...

class LargeSlot(_message.Message):
    __slots__ = ["bucket", "bytes", "slot", "tag"]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    SLOT_FIELD_NUMBER: _ClassVar[int]
    TAG_FIELD_NUMBER: _ClassVar[int]
    bucket: str
    bytes: int
    slot: int
    tag: bytes
    def __init__(self, bucket: _Optional[str] = ..., slot: _Optional[int] = ..., tag: _Optional[bytes] = ..., bytes: _Optional[int] = ...) -> None: ...

class NodeStatusReply(_message.Message):
    __slots__ = ["clock_ahead_ms", "cluster", "cpu_seconds", "disk", "entropy", "figures", "hints", "hot_keys", "keys", "large_slots", "member", "name", "not_ready", "owned_partitions", "peers", "reaping_waits", "recovering_partitions", "refused_as_second", "resident_bytes", "second_processes", "serves_nobody", "shards", "shared_buckets", "split", "splits_paused", "state", "state_version", "store", "tablet_bytes", "upgrade", "uptime_s", "version", "warnings"]
    class TabletBytesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    CLOCK_AHEAD_MS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    CPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    ENTROPY_FIELD_NUMBER: _ClassVar[int]
    FIGURES_FIELD_NUMBER: _ClassVar[int]
    HINTS_FIELD_NUMBER: _ClassVar[int]
    HOT_KEYS_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    LARGE_SLOTS_FIELD_NUMBER: _ClassVar[int]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NOT_READY_FIELD_NUMBER: _ClassVar[int]
    OWNED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PEERS_FIELD_NUMBER: _ClassVar[int]
    REAPING_WAITS_FIELD_NUMBER: _ClassVar[int]
    RECOVERING_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REFUSED_AS_SECOND_FIELD_NUMBER: _ClassVar[int]
    RESIDENT_BYTES_FIELD_NUMBER: _ClassVar[int]
    SECOND_PROCESSES_FIELD_NUMBER: _ClassVar[int]
    SERVES_NOBODY_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    SHARED_BUCKETS_FIELD_NUMBER: _ClassVar[int]
    SPLITS_PAUSED_FIELD_NUMBER: _ClassVar[int]
    SPLIT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    STORE_FIELD_NUMBER: _ClassVar[int]
    TABLET_BYTES_FIELD_NUMBER: _ClassVar[int]
    UPGRADE_FIELD_NUMBER: _ClassVar[int]
    UPTIME_S_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    clock_ahead_ms: int
    cluster: int
    cpu_seconds: float
    disk: str
    entropy: _containers.RepeatedCompositeFieldContainer[EntropyPeer]
    figures: _containers.RepeatedCompositeFieldContainer[Figure]
    hints: _containers.RepeatedCompositeFieldContainer[PendingHints]
    hot_keys: _containers.RepeatedCompositeFieldContainer[HotKey]
    keys: _containers.RepeatedCompositeFieldContainer[BucketKeys]
    large_slots: _containers.RepeatedCompositeFieldContainer[LargeSlot]
    member: int
    name: str
    not_ready: str
    owned_partitions: int
    peers: _containers.RepeatedCompositeFieldContainer[PeerStatus]
    reaping_waits: _containers.RepeatedCompositeFieldContainer[ReapingWait]
    recovering_partitions: int
    refused_as_second: str
    resident_bytes: int
    second_processes: _containers.RepeatedScalarFieldContainer[str]
    serves_nobody: str
    shards: int
    shared_buckets: _containers.RepeatedScalarFieldContainer[int]
    split: SplitProgress
    splits_paused: bool
    state: str
    state_version: int
    store: int
    tablet_bytes: _containers.ScalarMap[int, int]
    upgrade: UpgradeProgress
    uptime_s: int
    version: str
    warnings: _containers.RepeatedCompositeFieldContainer[RecentWarning]
    def __init__(self, member: _Optional[int] = ..., name: _Optional[str] = ..., cluster: _Optional[int] = ..., store: _Optional[int] = ..., state_version: _Optional[int] = ..., version: _Optional[str] = ..., state: _Optional[str] = ..., uptime_s: _Optional[int] = ..., shards: _Optional[int] = ..., owned_partitions: _Optional[int] = ..., resident_bytes: _Optional[int] = ..., cpu_seconds: _Optional[float] = ..., peers: _Optional[_Iterable[_Union[PeerStatus, _Mapping]]] = ..., disk: _Optional[str] = ..., refused_as_second: _Optional[str] = ..., entropy: _Optional[_Iterable[_Union[EntropyPeer, _Mapping]]] = ..., reaping_waits: _Optional[_Iterable[_Union[ReapingWait, _Mapping]]] = ..., hints: _Optional[_Iterable[_Union[PendingHints, _Mapping]]] = ..., serves_nobody: _Optional[str] = ..., second_processes: _Optional[_Iterable[str]] = ..., recovering_partitions: _Optional[int] = ..., clock_ahead_ms: _Optional[int] = ..., keys: _Optional[_Iterable[_Union[BucketKeys, _Mapping]]] = ..., not_ready: _Optional[str] = ..., warnings: _Optional[_Iterable[_Union[RecentWarning, _Mapping]]] = ..., figures: _Optional[_Iterable[_Union[Figure, _Mapping]]] = ..., hot_keys: _Optional[_Iterable[_Union[HotKey, _Mapping]]] = ..., split: _Optional[_Union[SplitProgress, _Mapping]] = ..., splits_paused: bool = ..., tablet_bytes: _Optional[_Mapping[int, int]] = ..., shared_buckets: _Optional[_Iterable[int]] = ..., large_slots: _Optional[_Iterable[_Union[LargeSlot, _Mapping]]] = ..., upgrade: _Optional[_Union[UpgradeProgress, _Mapping]] = ...) -> None: ...

class NodeStatusRequest(_message.Message):
    __slots__ = ["hot_keys"]
    HOT_KEYS_FIELD_NUMBER: _ClassVar[int]
    hot_keys: bool
    def __init__(self, hot_keys: bool = ...) -> None: ...

class PeerStatus(_message.Message):
    __slots__ = ["calls", "connected", "disqualified", "down_ms", "failures", "incarnation", "latency_p95_us", "liveness", "member"]
    CALLS_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_FIELD_NUMBER: _ClassVar[int]
    DISQUALIFIED_FIELD_NUMBER: _ClassVar[int]
    DOWN_MS_FIELD_NUMBER: _ClassVar[int]
    FAILURES_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    LATENCY_P95_US_FIELD_NUMBER: _ClassVar[int]
    LIVENESS_FIELD_NUMBER: _ClassVar[int]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    calls: int
    connected: bool
    disqualified: bool
    down_ms: int
    failures: int
    incarnation: int
    latency_p95_us: int
    liveness: str
    member: int
    def __init__(self, member: _Optional[int] = ..., connected: bool = ..., disqualified: bool = ..., latency_p95_us: _Optional[int] = ..., calls: _Optional[int] = ..., failures: _Optional[int] = ..., liveness: _Optional[str] = ..., incarnation: _Optional[int] = ..., down_ms: _Optional[int] = ...) -> None: ...

class PendingHints(_message.Message):
    __slots__ = ["awaited", "bytes", "hints", "since_ms", "target"]
    AWAITED_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    HINTS_FIELD_NUMBER: _ClassVar[int]
    SINCE_MS_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    awaited: int
    bytes: int
    hints: int
    since_ms: int
    target: int
    def __init__(self, target: _Optional[int] = ..., hints: _Optional[int] = ..., bytes: _Optional[int] = ..., since_ms: _Optional[int] = ..., awaited: _Optional[int] = ...) -> None: ...

class PlanReply(_message.Message):
    __slots__ = ["broken_rules", "copies", "copies_begun", "copies_left", "copy_bytes", "copying", "ending", "left_ms", "members", "only_tablets", "other_replicas", "paused", "paused_longer", "paused_ms", "planned", "refusal", "reordered", "replicas", "short_of_copies", "state_version", "time_ms", "unkept_rules", "valid_since", "waits"]
    class OfMember(_message.Message):
        __slots__ = ["data_bytes", "gains", "gains_bytes", "gives", "gives_bytes", "holds_up", "name", "owned_after", "owned_before", "room_bytes", "share_permille", "status", "weight", "zone"]
        DATA_BYTES_FIELD_NUMBER: _ClassVar[int]
        GAINS_BYTES_FIELD_NUMBER: _ClassVar[int]
        GAINS_FIELD_NUMBER: _ClassVar[int]
        GIVES_BYTES_FIELD_NUMBER: _ClassVar[int]
        GIVES_FIELD_NUMBER: _ClassVar[int]
        HOLDS_UP_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        OWNED_AFTER_FIELD_NUMBER: _ClassVar[int]
        OWNED_BEFORE_FIELD_NUMBER: _ClassVar[int]
        ROOM_BYTES_FIELD_NUMBER: _ClassVar[int]
        SHARE_PERMILLE_FIELD_NUMBER: _ClassVar[int]
        STATUS_FIELD_NUMBER: _ClassVar[int]
        WEIGHT_FIELD_NUMBER: _ClassVar[int]
        ZONE_FIELD_NUMBER: _ClassVar[int]
        data_bytes: int
        gains: int
        gains_bytes: int
        gives: int
        gives_bytes: int
        holds_up: int
        name: str
        owned_after: int
        owned_before: int
        room_bytes: int
        share_permille: int
        status: str
        weight: int
        zone: str
        def __init__(self, name: _Optional[str] = ..., status: _Optional[str] = ..., zone: _Optional[str] = ..., weight: _Optional[int] = ..., owned_before: _Optional[int] = ..., owned_after: _Optional[int] = ..., gains: _Optional[int] = ..., gives: _Optional[int] = ..., share_permille: _Optional[int] = ..., data_bytes: _Optional[int] = ..., room_bytes: _Optional[int] = ..., holds_up: _Optional[int] = ..., gains_bytes: _Optional[int] = ..., gives_bytes: _Optional[int] = ...) -> None: ...
    class OtherReplicasEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    class Wait(_message.Message):
        __slots__ = ["name", "partitions", "reason"]
        NAME_FIELD_NUMBER: _ClassVar[int]
        PARTITIONS_FIELD_NUMBER: _ClassVar[int]
        REASON_FIELD_NUMBER: _ClassVar[int]
        name: str
        partitions: int
        reason: str
        def __init__(self, name: _Optional[str] = ..., reason: _Optional[str] = ..., partitions: _Optional[int] = ...) -> None: ...
    BROKEN_RULES_FIELD_NUMBER: _ClassVar[int]
    COPIES_BEGUN_FIELD_NUMBER: _ClassVar[int]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    COPIES_LEFT_FIELD_NUMBER: _ClassVar[int]
    COPYING_FIELD_NUMBER: _ClassVar[int]
    COPY_BYTES_FIELD_NUMBER: _ClassVar[int]
    ENDING_FIELD_NUMBER: _ClassVar[int]
    LEFT_MS_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    ONLY_TABLETS_FIELD_NUMBER: _ClassVar[int]
    OTHER_REPLICAS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    PAUSED_LONGER_FIELD_NUMBER: _ClassVar[int]
    PAUSED_MS_FIELD_NUMBER: _ClassVar[int]
    PLANNED_FIELD_NUMBER: _ClassVar[int]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    REORDERED_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SHORT_OF_COPIES_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    UNKEPT_RULES_FIELD_NUMBER: _ClassVar[int]
    VALID_SINCE_FIELD_NUMBER: _ClassVar[int]
    WAITS_FIELD_NUMBER: _ClassVar[int]
    broken_rules: _containers.RepeatedScalarFieldContainer[str]
    copies: int
    copies_begun: int
    copies_left: int
    copy_bytes: int
    copying: int
    ending: int
    left_ms: int
    members: _containers.RepeatedCompositeFieldContainer[PlanReply.OfMember]
    only_tablets: bool
    other_replicas: _containers.ScalarMap[int, int]
    paused: int
    paused_longer: bool
    paused_ms: int
    planned: int
    refusal: str
    reordered: int
    replicas: int
    short_of_copies: int
    state_version: int
    time_ms: int
    unkept_rules: _containers.RepeatedScalarFieldContainer[str]
    valid_since: int
    waits: _containers.RepeatedCompositeFieldContainer[PlanReply.Wait]
    def __init__(self, state_version: _Optional[int] = ..., refusal: _Optional[str] = ..., copies: _Optional[int] = ..., broken_rules: _Optional[_Iterable[str]] = ..., unkept_rules: _Optional[_Iterable[str]] = ..., members: _Optional[_Iterable[_Union[PlanReply.OfMember, _Mapping]]] = ..., planned: _Optional[int] = ..., copying: _Optional[int] = ..., ending: _Optional[int] = ..., waits: _Optional[_Iterable[_Union[PlanReply.Wait, _Mapping]]] = ..., paused: _Optional[int] = ..., copies_begun: _Optional[int] = ..., copies_left: _Optional[int] = ..., copy_bytes: _Optional[int] = ..., time_ms: _Optional[int] = ..., short_of_copies: _Optional[int] = ..., left_ms: _Optional[int] = ..., paused_ms: _Optional[int] = ..., paused_longer: bool = ..., reordered: _Optional[int] = ..., only_tablets: bool = ..., valid_since: _Optional[int] = ..., replicas: _Optional[int] = ..., other_replicas: _Optional[_Mapping[int, int]] = ...) -> None: ...

class PlanRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ReapingWait(_message.Message):
    __slots__ = ["member", "next_round_ms", "partitions", "target", "text", "why"]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    NEXT_ROUND_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    WHY_FIELD_NUMBER: _ClassVar[int]
    member: int
    next_round_ms: int
    partitions: int
    target: int
    text: str
    why: str
    def __init__(self, why: _Optional[str] = ..., member: _Optional[int] = ..., target: _Optional[int] = ..., text: _Optional[str] = ..., partitions: _Optional[int] = ..., next_round_ms: _Optional[int] = ...) -> None: ...

class RecentWarning(_message.Message):
    __slots__ = ["ago_ms", "count", "event", "meaning", "peer"]
    AGO_MS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    EVENT_FIELD_NUMBER: _ClassVar[int]
    MEANING_FIELD_NUMBER: _ClassVar[int]
    PEER_FIELD_NUMBER: _ClassVar[int]
    ago_ms: int
    count: int
    event: str
    meaning: str
    peer: str
    def __init__(self, event: _Optional[str] = ..., peer: _Optional[str] = ..., meaning: _Optional[str] = ..., count: _Optional[int] = ..., ago_ms: _Optional[int] = ...) -> None: ...

class RecoverReply(_message.Message):
    __slots__ = ["begun", "cluster", "code", "done", "members", "message", "partitions_at_risk", "partitions_lost", "state_version", "unconfirmed"]
    class OfMember(_message.Message):
        __slots__ = ["disk_replaced", "name", "owned_after", "owned_before", "recovering", "stays"]
        DISK_REPLACED_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        OWNED_AFTER_FIELD_NUMBER: _ClassVar[int]
        OWNED_BEFORE_FIELD_NUMBER: _ClassVar[int]
        RECOVERING_FIELD_NUMBER: _ClassVar[int]
        STAYS_FIELD_NUMBER: _ClassVar[int]
        disk_replaced: bool
        name: str
        owned_after: int
        owned_before: int
        recovering: int
        stays: bool
        def __init__(self, name: _Optional[str] = ..., stays: bool = ..., disk_replaced: bool = ..., owned_before: _Optional[int] = ..., owned_after: _Optional[int] = ..., recovering: _Optional[int] = ...) -> None: ...
    BEGUN_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_AT_RISK_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_LOST_FIELD_NUMBER: _ClassVar[int]
    STATE_VERSION_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_FIELD_NUMBER: _ClassVar[int]
    begun: bool
    cluster: int
    code: int
    done: bool
    members: _containers.RepeatedCompositeFieldContainer[RecoverReply.OfMember]
    message: str
    partitions_at_risk: int
    partitions_lost: int
    state_version: int
    unconfirmed: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., done: bool = ..., members: _Optional[_Iterable[_Union[RecoverReply.OfMember, _Mapping]]] = ..., partitions_lost: _Optional[int] = ..., partitions_at_risk: _Optional[int] = ..., cluster: _Optional[int] = ..., state_version: _Optional[int] = ..., begun: bool = ..., unconfirmed: _Optional[_Iterable[str]] = ...) -> None: ...

class RecoverRequest(_message.Message):
    __slots__ = ["force", "survivors"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    SURVIVORS_FIELD_NUMBER: _ClassVar[int]
    force: bool
    survivors: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, survivors: _Optional[_Iterable[str]] = ..., force: bool = ...) -> None: ...

class RingBucket(_message.Message):
    __slots__ = ["conflict", "eviction", "home", "kind", "max_memory_bytes", "mode", "name", "read_quorum", "redis_db", "tablets", "ttl_ms", "write_quorum"]
    CONFLICT_FIELD_NUMBER: _ClassVar[int]
    EVICTION_FIELD_NUMBER: _ClassVar[int]
    HOME_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    MAX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    READ_QUORUM_FIELD_NUMBER: _ClassVar[int]
    REDIS_DB_FIELD_NUMBER: _ClassVar[int]
    TABLETS_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    WRITE_QUORUM_FIELD_NUMBER: _ClassVar[int]
    conflict: str
    eviction: str
    home: int
    kind: str
    max_memory_bytes: int
    mode: str
    name: str
    read_quorum: int
    redis_db: int
    tablets: _containers.RepeatedCompositeFieldContainer[RingTablet]
    ttl_ms: int
    write_quorum: int
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[str] = ..., conflict: _Optional[str] = ..., mode: _Optional[str] = ..., read_quorum: _Optional[int] = ..., write_quorum: _Optional[int] = ..., ttl_ms: _Optional[int] = ..., home: _Optional[int] = ..., redis_db: _Optional[int] = ..., max_memory_bytes: _Optional[int] = ..., eviction: _Optional[str] = ..., tablets: _Optional[_Iterable[_Union[RingTablet, _Mapping]]] = ...) -> None: ...

class RingNode(_message.Message):
    __slots__ = ["address", "id", "name", "zone"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    address: str
    id: int
    name: str
    zone: str
    def __init__(self, id: _Optional[int] = ..., name: _Optional[str] = ..., address: _Optional[str] = ..., zone: _Optional[str] = ...) -> None: ...

class RingRange(_message.Message):
    __slots__ = ["first", "last", "owners"]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    first: int
    last: int
    owners: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, first: _Optional[int] = ..., last: _Optional[int] = ..., owners: _Optional[_Iterable[int]] = ...) -> None: ...

class RingReply(_message.Message):
    __slots__ = ["buckets", "cluster", "leases", "nodes", "ranges", "replacing_writes", "version"]
    BUCKETS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    REPLACING_WRITES_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    buckets: _containers.RepeatedCompositeFieldContainer[RingBucket]
    cluster: str
    leases: bool
    nodes: _containers.RepeatedCompositeFieldContainer[RingNode]
    ranges: _containers.RepeatedCompositeFieldContainer[RingRange]
    replacing_writes: bool
    version: int
    def __init__(self, cluster: _Optional[str] = ..., version: _Optional[int] = ..., nodes: _Optional[_Iterable[_Union[RingNode, _Mapping]]] = ..., ranges: _Optional[_Iterable[_Union[RingRange, _Mapping]]] = ..., buckets: _Optional[_Iterable[_Union[RingBucket, _Mapping]]] = ..., leases: bool = ..., replacing_writes: bool = ...) -> None: ...

class RingRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RingTablet(_message.Message):
    __slots__ = ["first_slot", "last_slot", "partition"]
    FIRST_SLOT_FIELD_NUMBER: _ClassVar[int]
    LAST_SLOT_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    first_slot: int
    last_slot: int
    partition: int
    def __init__(self, first_slot: _Optional[int] = ..., last_slot: _Optional[int] = ..., partition: _Optional[int] = ...) -> None: ...

class SitesReply(_message.Message):
    __slots__ = ["buckets", "code", "journal_bytes", "journal_bytes_max", "link_address", "message", "now_ms", "reaping_waits_for", "removed_as", "silent_members", "site", "sites", "ticket"]
    class OfBucket(_message.Message):
        __slots__ = ["dead_records", "home", "keys", "loading", "name", "next_home", "writers"]
        DEAD_RECORDS_FIELD_NUMBER: _ClassVar[int]
        HOME_FIELD_NUMBER: _ClassVar[int]
        KEYS_FIELD_NUMBER: _ClassVar[int]
        LOADING_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        NEXT_HOME_FIELD_NUMBER: _ClassVar[int]
        WRITERS_FIELD_NUMBER: _ClassVar[int]
        dead_records: int
        home: str
        keys: int
        loading: bool
        name: str
        next_home: str
        writers: str
        def __init__(self, name: _Optional[str] = ..., writers: _Optional[str] = ..., home: _Optional[str] = ..., next_home: _Optional[str] = ..., loading: bool = ..., keys: _Optional[int] = ..., dead_records: _Optional[int] = ...) -> None: ...
    class OfSite(_message.Message):
        __slots__ = ["addresses", "check_shipped", "clock_offset_ms", "connected", "id", "is_first", "is_self", "journal_entries", "lag_ms", "link_error", "marked_segments", "name", "paused", "recovery_point_ms", "reverse", "round_trip_us", "same_map", "shipped_bytes", "shipped_records", "shipped_until_ms", "silent_ms", "state", "walked_records"]
        ADDRESSES_FIELD_NUMBER: _ClassVar[int]
        CHECK_SHIPPED_FIELD_NUMBER: _ClassVar[int]
        CLOCK_OFFSET_MS_FIELD_NUMBER: _ClassVar[int]
        CONNECTED_FIELD_NUMBER: _ClassVar[int]
        ID_FIELD_NUMBER: _ClassVar[int]
        IS_FIRST_FIELD_NUMBER: _ClassVar[int]
        IS_SELF_FIELD_NUMBER: _ClassVar[int]
        JOURNAL_ENTRIES_FIELD_NUMBER: _ClassVar[int]
        LAG_MS_FIELD_NUMBER: _ClassVar[int]
        LINK_ERROR_FIELD_NUMBER: _ClassVar[int]
        MARKED_SEGMENTS_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        PAUSED_FIELD_NUMBER: _ClassVar[int]
        RECOVERY_POINT_MS_FIELD_NUMBER: _ClassVar[int]
        REVERSE_FIELD_NUMBER: _ClassVar[int]
        ROUND_TRIP_US_FIELD_NUMBER: _ClassVar[int]
        SAME_MAP_FIELD_NUMBER: _ClassVar[int]
        SHIPPED_BYTES_FIELD_NUMBER: _ClassVar[int]
        SHIPPED_RECORDS_FIELD_NUMBER: _ClassVar[int]
        SHIPPED_UNTIL_MS_FIELD_NUMBER: _ClassVar[int]
        SILENT_MS_FIELD_NUMBER: _ClassVar[int]
        STATE_FIELD_NUMBER: _ClassVar[int]
        WALKED_RECORDS_FIELD_NUMBER: _ClassVar[int]
        addresses: _containers.RepeatedScalarFieldContainer[str]
        check_shipped: int
        clock_offset_ms: int
        connected: bool
        id: int
        is_first: bool
        is_self: bool
        journal_entries: int
        lag_ms: int
        link_error: str
        marked_segments: int
        name: str
        paused: bool
        recovery_point_ms: int
        reverse: SitesReply.ReverseCheck
        round_trip_us: int
        same_map: bool
        shipped_bytes: int
        shipped_records: int
        shipped_until_ms: int
        silent_ms: int
        state: str
        walked_records: int
        def __init__(self, name: _Optional[str] = ..., id: _Optional[int] = ..., addresses: _Optional[_Iterable[str]] = ..., state: _Optional[str] = ..., is_self: bool = ..., is_first: bool = ..., paused: bool = ..., connected: bool = ..., link_error: _Optional[str] = ..., same_map: bool = ..., silent_ms: _Optional[int] = ..., round_trip_us: _Optional[int] = ..., clock_offset_ms: _Optional[int] = ..., recovery_point_ms: _Optional[int] = ..., shipped_until_ms: _Optional[int] = ..., lag_ms: _Optional[int] = ..., journal_entries: _Optional[int] = ..., marked_segments: _Optional[int] = ..., shipped_records: _Optional[int] = ..., shipped_bytes: _Optional[int] = ..., walked_records: _Optional[int] = ..., check_shipped: _Optional[int] = ..., reverse: _Optional[_Union[SitesReply.ReverseCheck, _Mapping]] = ...) -> None: ...
    class ReverseCheck(_message.Message):
        __slots__ = ["check_shipped", "error", "marked_segments", "walked_records"]
        CHECK_SHIPPED_FIELD_NUMBER: _ClassVar[int]
        ERROR_FIELD_NUMBER: _ClassVar[int]
        MARKED_SEGMENTS_FIELD_NUMBER: _ClassVar[int]
        WALKED_RECORDS_FIELD_NUMBER: _ClassVar[int]
        check_shipped: int
        error: str
        marked_segments: int
        walked_records: int
        def __init__(self, error: _Optional[str] = ..., marked_segments: _Optional[int] = ..., walked_records: _Optional[int] = ..., check_shipped: _Optional[int] = ...) -> None: ...
    BUCKETS_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    JOURNAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    JOURNAL_BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    LINK_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NOW_MS_FIELD_NUMBER: _ClassVar[int]
    REAPING_WAITS_FOR_FIELD_NUMBER: _ClassVar[int]
    REMOVED_AS_FIELD_NUMBER: _ClassVar[int]
    SILENT_MEMBERS_FIELD_NUMBER: _ClassVar[int]
    SITES_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    buckets: _containers.RepeatedCompositeFieldContainer[SitesReply.OfBucket]
    code: int
    journal_bytes: int
    journal_bytes_max: int
    link_address: str
    message: str
    now_ms: int
    reaping_waits_for: str
    removed_as: str
    silent_members: _containers.RepeatedScalarFieldContainer[str]
    site: str
    sites: _containers.RepeatedCompositeFieldContainer[SitesReply.OfSite]
    ticket: bytes
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., site: _Optional[str] = ..., removed_as: _Optional[str] = ..., now_ms: _Optional[int] = ..., sites: _Optional[_Iterable[_Union[SitesReply.OfSite, _Mapping]]] = ..., buckets: _Optional[_Iterable[_Union[SitesReply.OfBucket, _Mapping]]] = ..., journal_bytes: _Optional[int] = ..., journal_bytes_max: _Optional[int] = ..., reaping_waits_for: _Optional[str] = ..., silent_members: _Optional[_Iterable[str]] = ..., ticket: _Optional[bytes] = ..., link_address: _Optional[str] = ...) -> None: ...

class SitesRequest(_message.Message):
    __slots__ = ["action", "addresses", "both_ways", "bucket", "force", "site", "ticket", "writers"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    ADDRESSES_FIELD_NUMBER: _ClassVar[int]
    BOTH_WAYS_FIELD_NUMBER: _ClassVar[int]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    SITE_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    WRITERS_FIELD_NUMBER: _ClassVar[int]
    action: SiteAction
    addresses: _containers.RepeatedScalarFieldContainer[str]
    both_ways: bool
    bucket: str
    force: bool
    site: str
    ticket: bytes
    writers: str
    def __init__(self, action: _Optional[_Union[SiteAction, str]] = ..., site: _Optional[str] = ..., addresses: _Optional[_Iterable[str]] = ..., ticket: _Optional[bytes] = ..., force: bool = ..., bucket: _Optional[str] = ..., writers: _Optional[str] = ..., both_ways: bool = ...) -> None: ...

class SplitProgress(_message.Message):
    __slots__ = ["begun", "bucket", "first_slot", "last_slot", "share", "waits_for"]
    BEGUN_FIELD_NUMBER: _ClassVar[int]
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    FIRST_SLOT_FIELD_NUMBER: _ClassVar[int]
    LAST_SLOT_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    WAITS_FOR_FIELD_NUMBER: _ClassVar[int]
    begun: bool
    bucket: str
    first_slot: int
    last_slot: int
    share: float
    waits_for: str
    def __init__(self, bucket: _Optional[str] = ..., first_slot: _Optional[int] = ..., last_slot: _Optional[int] = ..., begun: bool = ..., share: _Optional[float] = ..., waits_for: _Optional[str] = ...) -> None: ...

class UpgradeProgress(_message.Message):
    __slots__ = ["held_by", "left_ms", "next", "release"]
    HELD_BY_FIELD_NUMBER: _ClassVar[int]
    LEFT_MS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    RELEASE_FIELD_NUMBER: _ClassVar[int]
    held_by: _containers.RepeatedScalarFieldContainer[str]
    left_ms: int
    next: str
    release: str
    def __init__(self, release: _Optional[str] = ..., next: _Optional[str] = ..., held_by: _Optional[_Iterable[str]] = ..., left_ms: _Optional[int] = ...) -> None: ...

class UpgradeReply(_message.Message):
    __slots__ = ["code", "message", "progress"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    progress: UpgradeProgress
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., progress: _Optional[_Union[UpgradeProgress, _Mapping]] = ...) -> None: ...

class UpgradeRequest(_message.Message):
    __slots__ = ["action"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    action: UpgradeAction
    def __init__(self, action: _Optional[_Union[UpgradeAction, str]] = ...) -> None: ...

class FigureKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class BucketAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ConversionAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class TopologyAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class BackupAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class UpgradeAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class SiteAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
