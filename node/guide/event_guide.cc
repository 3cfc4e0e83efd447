#include "node/guide/event_guide.h"

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr char kEventIntroduction[] =
    R"(# Events of the log

`henged --print-events` prints this page. It has each event of the levels `alarm`, `error` and `warn`.

An event has a constant name, which stands in the field `msg` of a JSON line. An event that may have several levels stands
under the highest. [logs.md](logs.md) says how to find, filter and rotate the lines.
)";

struct Section {
  Severity severity;
  const char* title;
};
constexpr Section kSections[] = {{Severity::kAlarm, "alarm: look at once"},
                                 {Severity::kError, "error: something failed"},
                                 {Severity::kWarning, "warn: worth knowing"},
                                 {Severity::kInfo, "info: the other side of a warning"}};

constexpr char kCheckDisk[] =
    "Check the disk: `journalctl -k`, `smartctl -a DEVICE`. If it fails, replace the member's disk "
    "([runbooks.md](runbooks.md#replace-a-disk)).";
constexpr char kOneProcess[] = "End one of the two processes. If the data directory was copied, delete the copy.";
constexpr char kSameCluster[] =
    "Compare `initial_cluster`, `join` and `peer_dial` of both nodes: one of them has an address of another cluster.";
constexpr char kNothing[] = "Nothing.";

constexpr EventRow kEventRows[] = {
    {"AmnesiaNotRepaired", Severity::kAlarm,
     "The node had lost data without knowing it. It then could not write a value again that it had acknowledged, so "
     "that value may be lost.",
     "Have the clients check what they wrote through this node at that time. Then treat the disk as after "
     "`LifetimeClosed`."},
    {"ClusterStateDiffers", Severity::kAlarm, "Two members have cluster states of one version with different contents.",
     "One of the two has a wrong `initial_cluster`, or the data directory of another cluster. Fix that one and restart "
     "it."},
    {"DiskClassChanged", Severity::kAlarm,
     "The free space has crossed a limit. `class` 1: no copies from other members; 2: no puts either; 3: no deletes "
     "either; 0: room again.",
     "As for [HengeDiskFull](runbooks.md#hengediskfull)."},
    {"DotCollision", Severity::kAlarm,
     "Two different versions have one identity: a data directory was copied, or restored from an old copy. Both "
     "versions are kept.",
     "Find out which member runs on a copy, and start it with an empty data directory."},
    {"GivenUp", Severity::kAlarm,
     "This node is no member any more, and serves no clients. An operator removed it, or recovered the cluster without "
     "it. Or it left, but stopped before it learned that.",
     "End the process. To use the machine again, start it with `--join` and an empty data directory."},
    {"HintBroken", Severity::kAlarm,
     "A hint is corrupt on the disk, and was quarantined. Anti-entropy brings the write to the hint's target.",
     kCheckDisk},
    {"HintStoreDamaged", Severity::kAlarm,
     "The hint store is damaged. The node has moved it to `folder`, and starts a new one with all readable hints. A "
     "write is lost only if no owner had it yet. Anti-entropy brings all other writes to the hints' targets.",
     "Check the disk: `journalctl -k`, `smartctl -a DEVICE`. Delete `folder` after `HintsSaved`, once you don't need "
     "it any more. While it is there, the node doesn't start after a second damage."},
    {"HintsDamaged", Severity::kAlarm,
     "The node can't read some hints for another member, because its disk is damaged. Anti-entropy brings the writes "
     "to that member. A leaving node waits ten minutes for such hints, then leaves without them.",
     "Check the disk: `journalctl -k`, `smartctl -a DEVICE`. The node may stop because of the damage. Its next start "
     "replaces the hint store, see `HintStoreDamaged`."},
    {"LeafDrifted", Severity::kAlarm,
     "A Merkle tree leaf did not match its records. The node has recomputed it; no record was harmed.",
     "If it happens again, check the memory and the disk of the machine."},
    {"LeafUnreadable", Severity::kAlarm,
     "Some records can't be read from the disk. The node fetches them from the other owners.",
     "See whether `LeafMended` follows, then check the disk."},
    {"LeavesBroken", Severity::kAlarm,
     "The Merkle tree leaves are damaged on the disk. The node recomputes them, so this start takes longer.",
     kCheckDisk},
    {"LifetimeClosed", Severity::kAlarm,
     "Other members know writes of this node that it doesn't know itself: its disk has lost data, or is an old copy. "
     "It goes on under a new identity, and gets the missing records from the others.",
     "Find out what happened to the data directory: a restored snapshot, a copy, a disk that lies about syncs."},
    {"MarksBroken", Severity::kAlarm,
     "A dirty mark for anti-entropy is damaged. The node compares the whole partition instead.", kCheckDisk},
    {"NoLongerAMember", Severity::kAlarm, "The members have removed this node from the cluster by force.",
     "End the process. To use the machine again, start it with `--join`: it comes back as a new, empty member."},
    {"PartitionUnreadable", Severity::kAlarm,
     "At the start, a part of a partition could not be read from the disk. The other owners still have it.",
     kCheckDisk},
    {"PartitionsLost", Severity::kAlarm,
     "No owner had a whole copy of these partitions when this node rebuilt them. Acknowledged writes may be gone.",
     "Restore them from a backup, or accept the loss. Then run `henge cluster acknowledge-loss`."},
    {"PeerRefused", Severity::kAlarm, "A member refuses this node, and no further attempt can help.",
     "`why` names the reason: a certificate, another cluster or another release. Fix that."},
    {"RecordBroken", Severity::kAlarm,
     "A record does not pass its checksum. The other owners answer for it and replace it.",
     "As for [HengeRecordsDamaged](runbooks.md#hengerecordsdamaged)."},
    {"SecondProcess", Severity::kAlarm, "Another process of this member lives, so this one serves no clients.",
     kOneProcess},
    {"SecondProcessRefused", Severity::kAlarm, "A second live process of `peer` called, and was refused.", kOneProcess},
    {"SiteBehind", Severity::kAlarm,
     "This site runs on old copies of its disks. It may hold values that were deleted since, so it exchanges no "
     "records.",
     "As for [HengeSiteBehind](runbooks.md#hengesitebehind)."},
    {"StartWaitsForSpace", Severity::kAlarm,
     "The disk is so full that the node can't open its data. It serves nobody, and starts as soon as there is space.",
     "Free some space on the disk that `why` names."},
    {"Stopping", Severity::kAlarm,
     "The node ends itself because of a failure, which `why` names. With the level `info`, somebody has stopped it.",
     "Fix what `why` names. The service manager starts the node again."},
    {"StoreFailed", Severity::kAlarm,
     "The disk refused a write or a sync. The node stops, so that it can't acknowledge what isn't on the disk. If the "
     "disk was full, it starts again by itself.",
     "Check free space and the disk, then start the node if it has ended. If the disk is lost: "
     "[runbooks.md](runbooks.md#replace-a-disk)."},

    {"AcceptFailed", Severity::kError, "The system gave the node no connection, for lack of files or memory.",
     "As for [HengeFewFileDescriptors](runbooks.md#hengefewfiledescriptors)."},
    {"FilesRefused", Severity::kError,
     "A changed certificate, key or access file can't be used. The node goes on with the last good one.",
     "As for [HengeSecurityFilesRefused](runbooks.md#hengesecurityfilesrefused)."},
    {"HintRefused", Severity::kError, "A member refuses a hint for it. The hint stays, and is sent again.",
     "`status` says why. If it stays, bring all members to one release."},
    {"LogNotReopened", Severity::kError,
     "After SIGHUP the log file could not be opened. The log goes on in the old file.",
     "Fix the directory or its permissions, and send SIGHUP again."},
    {"RequestDropped", Severity::kError, "A request came while the node was ending, and got no answer.",
     "Nothing: clients repeat it elsewhere."},
    {"RestFailed", Severity::kError,
     "An idle node could not write its buffers into tables. The log on disk still has all.", kCheckDisk},
    {"SettingsNotReloaded", Severity::kError, "After SIGHUP the settings had a mistake. The node keeps its old ones.",
     "Correct what `why` names, and send SIGHUP again."},
    {"SiteRecordRefused", Severity::kError,
     "Another site has sent a record that can't be decoded. It is left out, and the others are taken.",
     "Look for `RecordBroken` at the other sites, and run `henge site verify` there once that is mended."},
    {"SpaceNotReclaimed", Severity::kError,
     "A compaction that was to free the space of dead records failed. The node serves on, and tries again in an hour.",
     kCheckDisk},
    {"StagedCutLost", Severity::kError,
     "No owner has a part of a large shipment that had arrived whole. The partition may show half a transaction.",
     "Nothing while the other site runs: it sends the records again. After a failover, check the data."},
    {"StartFailed", Severity::kError, "The node did not start.", "Fix what `why` names."},
    {"StartRefused", Severity::kError, "The settings can't be used.",
     "Fix what `why` names. `henged --check-config` tries the settings without a start."},
    {"StoreCloseFailed", Severity::kError,
     "The store did not close in an orderly way. Acknowledged writes are on the disk all the same.",
     "If the next start shows errors too, check the disk."},
    {"UndecodableObject", Severity::kError, "A member sent a record that this node can't read. Nothing was changed.",
     "Bring all members to one release. If they have one, check the memory of both machines."},

    {"Audit", Severity::kWarning,
     "A client asked for something that it may not do. With the level `info`, it was allowed.",
     "If the client should have the right, change the access file "
     "([security.md](../guide/security.md#who-may-do-what))."},
    {"AuthoritiesShared", Severity::kWarning,
     "Clients and members have the same certificate authority. So a client could join the cluster as a member, and get "
     "all data.",
     "Make an authority that signs the certificates of members only, and name it in `tls.peer_ca` "
     "([security.md](../guide/security.md#certificates))."},
    {"BackupFolderHangs", Severity::kWarning,
     "The directory `backup_dir` did not answer while the node stopped. The process ended without it.",
     "Repair the disk or the mount of that directory."},
    {"BackupWorkEnded", Severity::kWarning,
     "A step of a backup or a restore failed on this node. `status` says why. Nothing unfinished stays in the "
     "directory. Or some records are damaged in all parts of the backup: `damaged` says how many. Or too few parts can "
     "be read in some partitions: `unreadable` says in how many.",
     "Free space or fix the directory `backup_dir`, and repeat the command ([backup.md](../guide/backup.md)). An "
     "earlier backup "
     "may have what is damaged."},
    {"BindingWithout", Severity::kWarning, "An operator lets the new cluster begin without some of its first members.",
     kNothing},
    {"BlobMinRaised", Severity::kWarning,
     "Values below 8 KiB stay in the tables in spite of `store.blob_min`, since they may take more space outside than "
     "the disk has. Writes of such values are as fast as in release 0.6.",
     "Nothing is at risk. For faster writes, enlarge the disk by `missing_bytes`, or add a member."},
    {"BucketDisplaced", Severity::kWarning,
     "A local bucket got data while a shared one took its name or its Redis number. It is now named `bucket`.",
     "Export what you need of it, and drop it."},
    {"CertificateLapsed", Severity::kWarning,
     "The node has closed an open connection, because its certificate has expired, or its authority is no longer "
     "trusted.",
     "Nothing if `principal` has a new certificate: it connects again. Otherwise issue one "
     "([security.md](../guide/security.md#certificates))."},
    {"CertificateRefused", Severity::kWarning,
     "A connection failed because the certificate of a client or a member has expired, or no trusted authority has "
     "signed it.",
     "Find who can't connect: `henge status` shows members, and clients log an error. Issue a new certificate there "
     "([security.md](../guide/security.md#certificates))."},
    {"ClockOff", Severity::kWarning, "This machine's clock differs from those of most members by more than a minute.",
     "Set the clock ([clocks.md](clocks.md))."},
    {"CloseTimedOut", Severity::kWarning, "The process ended before the store was closed. The next start recovers it.",
     "If it happens at each stop, look for a slow disk."},
    {"ClusterRecovered", Severity::kWarning, "This node now belongs to the cluster that the survivors have made.",
     kNothing},
    {"ConnectionCut", Severity::kWarning,
     "The node closed the connection of a client that cancelled too many calls, or sent a message that is far too "
     "long.",
     "Give it longer deadlines or smaller values. If you don't know it, block its address "
     "([limits.md](limits.md#connections-that-are-cut))."},
    {"ConnectionsRefused", Severity::kWarning, "Clients have too many connections open. New ones are refused.",
     "As for [HengeFewFileDescriptors](runbooks.md#hengefewfiledescriptors)."},
    {"DataStaysReadable", Severity::kWarning,
     "Other users of this machine can read the data, and the node can't change that.",
     "Make the node's user the owner of the directory: `chown`, then `chmod 700`."},
    {"DrainTimedOut", Severity::kWarning, "Requests were still under way when `drain_timeout` was over.",
     "Nothing, or a longer `drain_timeout`."},
    {"ExchangeFailed", Severity::kWarning, "Anti-entropy with a member failed with an error that is not transient.",
     "Read `why`. Bring both members to one release."},
    {"ExchangeRefused", Severity::kWarning, "A member refuses anti-entropy with this node.",
     "Read `why`. Both need the same cluster state: `henge status` shows the versions."},
    {"ForeignPeerRefused", Severity::kWarning, "A node of another cluster or release, or no member at all, has called.",
     "If `why` names a release, do what it says. Otherwise compare `initial_cluster`, `join` and `peer_dial` of both "
     "nodes: one of them has an address of another cluster."},
    {"ForeignStateRefused", Severity::kWarning, "A node of another cluster took part in a decision, and was refused.",
     kSameCluster},
    {"ForgedIncarnation", Severity::kWarning,
     "A member gossiped an impossible incarnation number for another one. It is ignored.",
     "If it goes on, look at the member in `from`: it is faulty, or of another cluster."},
    {"GossipRefused", Severity::kWarning, "A gossip message can't be parsed.", "Bring all members to one release."},
    {"HintForNoMemberRefused", Severity::kWarning,
     "A node sent a hint whose target is not a member. The record goes to the current owners.",
     "If it goes on, that node has an old cluster state: `henge status`."},
    {"HintStoreFull", Severity::kWarning, "The hint store is full. Other nodes have to store further hints.",
     "Bring the absent members back, or raise `hints.bytes_max` ([HengeHintsWait](runbooks.md#hengehintswait))."},
    {"HintsForNoMember", Severity::kWarning,
     "There are hints for a member that was removed. They go to the current owners.", kNothing},
    {"HintsSaved", Severity::kWarning,
     "After `HintStoreDamaged`, the node has copied `hints` hints to the new store. It could not read all hints of "
     "`partitions_to_compare` partitions. Until their owners agree, no deleted record is erased there.",
     kNothing},
    {"HintsUnreadable", Severity::kWarning, "Hints for another member can't be read now.",
     "If it stays, check the disk."},
    {"JoinWaits", Severity::kWarning, "The new node is no member yet, and asks again.",
     "Read `why`. The address must be a member's peer port, which is 7401 by default."},
    {"LeafMended", Severity::kWarning, "Records that could not be read were replaced from the other owners.",
     kCheckDisk},
    {"LeafNotMended", Severity::kWarning, "Records that can't be read could not be replaced: an owner doesn't answer.",
     "Start all owners (`henge status`). The node tries again by itself."},
    {"LeavesRefused", Severity::kWarning, "A member asked for Merkle tree leaves that this node can't provide.",
     "Both need the same cluster state: `henge status` shows the versions."},
    {"LibraryMessage", Severity::kWarning, "A library logged a message, mostly about the network.",
     "Nothing, unless other events tell of a failure at that time."},
    {"ListensToEverybody", Severity::kWarning,
     "The port is encrypted, but asks clients for nothing. Whoever reaches it can read and write all data.",
     "Set `tls.ca` or `access_file` ([security.md](../guide/security.md#who-may-do-what)), or close the port to "
     "others."},
    {"ListensWithoutEncryption", Severity::kWarning, "Whoever reaches this port can read and write all data.",
     "Set up certificates ([security.md](../guide/security.md#certificates)), or close the port to others."},
    {"LogLinesDropped", Severity::kWarning,
     "`count` lines are missing: there were too many, or the disk of the log is full.",
     "Free space, or raise `log.level`."},
    {"LossAcknowledged", Severity::kWarning,
     "An operator has acknowledged lost partitions, at the member `by`. This node reports them no longer.", kNothing},
    {"MemberDead", Severity::kWarning, "A member has not answered for a while, and others don't reach it either.",
     "As for [HengeNodeDown](runbooks.md#hengenodedown)."},
    {"MintedAgain", Severity::kWarning,
     "The node had lost data without knowing it, and has written an acknowledged value again. Nothing is lost.",
     "Treat the disk as after `LifetimeClosed`."},
    {"NoHintCanGo", Severity::kWarning, "The hint store is nearly full, and all hints are still needed.",
     "As for [HengeHintsWait](runbooks.md#hengehintswait)."},
    {"NotServing", Severity::kWarning, "The node has stopped serving clients. `why` says for what reason.",
     "As for [HengeNodeNotServing](runbooks.md#hengenodenotserving)."},
    {"OldCopyDiscarded", Severity::kWarning,
     "The disk held an old copy of a partition. The node discards it, and copies the partition from the other owners.",
     "Nothing after a restored disk. Otherwise find out why the disk is old."},
    {"PartitionsUnconfirmed", Severity::kWarning,
     "The node has rebuilt partitions while an owner was down. Strict reads don't count its copies there yet.",
     "Start the member that is down. If it is lost for good, run `henge cluster remove NAME --force`."},
    {"PathTakenLiterally", Severity::kWarning,
     "A setting has a shell's notation, such as `~` or `$HOME`. A file or directory has that very name, and is used.",
     "Write `path` into the setting. Or stop the node, move the files to where you meant them, and name that place."},
    {"PeerCallRefused", Severity::kWarning, "A member made a call that this release doesn't know.",
     "Finish the upgrade: all members need one release."},
    {"PeerDataUnreadable", Severity::kWarning,
     "This node copies partitions, and the member `peer` can't read a part of them from its disk. A move goes on once "
     "the other owners agree on that part. A node that has lost its own data waits.",
     "Replace the disk of that member ([runbooks.md](runbooks.md#replace-a-disk))."},
    {"PeerDisconnected", Severity::kWarning,
     "The connection to a member broke, or can't be made. The node dials again.",
     "If `PeerConnected` doesn't follow, check that the member runs and that the network lets port 7401 through."},
    {"PeerDisqualified", Severity::kWarning,
     "A member answered late several times. Requests ask it last until it is quick again.",
     "If it happens often, look at that machine: disk, processor, network."},
    {"RecordMended", Severity::kWarning, "A damaged record was replaced from the copies of the other owners.",
     kCheckDisk},
    {"RecordNotMended", Severity::kWarning, "A damaged record could not be replaced yet. `status` says why.",
     "Start all owners (`henge status`). The node tries again when the record is used."},
    {"RecordReadableAgain", Severity::kWarning, "A record that seemed damaged can be read again, or was overwritten.",
     "If it happens again, check the memory and the disk of the machine."},
    {"RecoveringCluster", Severity::kWarning, "An operator makes a new cluster of the members that are left.",
     kNothing},
    {"RecoveryMet", Severity::kWarning, "This node has met the recovered cluster, and joins it.", kNothing},
    {"ReplicasSettingIgnored", Severity::kWarning,
     "The setting `replicas` differs from the one that founded the cluster. It counts only then, and is a part of the "
     "cluster's id.",
     "Set it back, or this node won't find its cluster after the loss of its disk. Change the number of copies with "
     "`henge cluster replicas N`, then plan and commit."},
    {"RestartWouldFail", Severity::kWarning,
     "This node runs, but could not start again now. `why` names the setting or the file.",
     "Fix that before the node stops. `henge doctor` lists what is left."},
    {"RootWritesOthersData", Severity::kWarning,
     "The node runs as root in a data directory of another user, who won't be able to read the new files.",
     "Run it as `owner`. Before that, give the files back: `chown -R OWNER: PATH`."},
    {"SchedulingStaysNormal", Severity::kWarning, "The system doesn't allow the setting `scheduling`.",
     "Nothing: the node works, somewhat slower under load."},
    {"SiteAddressLeft", Severity::kWarning,
     "Shipments to this address of the site have failed for two seconds. The node tries the next address.",
     "`henge site status` says why. If that node has left, name the others by `henge site address`."},
    {"SiteAway", Severity::kWarning,
     "The site has not answered this node for three seconds. Its writes wait in the journal.",
     "As for [HengeSiteAway](runbooks.md#hengesiteaway)."},
    {"SiteGivenUp", Severity::kWarning, "The site was away for longer than `sites.away_max`, and is removed.",
     "Stop its clients. To use it again, start it with empty data directories, and run `henge site add`."},
    {"SiteMapNotJoined", Severity::kWarning,
     "The site knows changes of sites or shared buckets that this one could not take. The node keeps trying.",
     "See `why`. Each site needs a majority of its members for that."},
    {"SiteRemoved", Severity::kWarning, "This cluster is no site any more. Its shared buckets are local now.",
     "Send its clients to another site. If it was removed by force, export the writes that only it has."},
    {"SplitCancelled", Severity::kWarning,
     "A disk had no room for the copy of a tablet, so its split was cancelled. No key is lost.",
     "Free space on the member that `why` names. The split then begins again by itself."},
    {"StaleHintDropped", Severity::kWarning,
     "A hint for another member is older than what its owners have erased. It is dropped.",
     "Nothing after a restored disk. Otherwise find out why the disk is old."},
    {"StampFloorIgnored", Severity::kWarning, "The last run had a clock that was far ahead. Its time is not used.",
     "[clocks.md](clocks.md) says what to do about keys written at that time."},
    {"StampTooFarAhead", Severity::kWarning, "A version has a time stamp far in the future.",
     "Find the node with the wrong clock, and set it ([clocks.md](clocks.md))."},
    {"StartWaitsForName", Severity::kWarning,
     "The name on which the node is to listen leads to no address yet. The node serves nobody, and starts as soon as "
     "the name is known.",
     "Add `host` to DNS or `/etc/hosts`. Or let the node listen on all addresses: set `client_listen` to "
     "`0.0.0.0:7400`, and `peer_listen` to `0.0.0.0:7401`."},
    {"StoreReplaced", Severity::kWarning,
     "This member has another data directory than before. It takes part again, and copies its data from the others.",
     "Nothing if you replaced the disk. Otherwise check `data_dir` and the mounts."},
    {"StrangerRefused", Severity::kWarning, "A node that is no member any more has called, and was refused.",
     "End that process."},
    {"TableNotIngested", Severity::kWarning,
     "A table of copied records could not be written or was damaged. Its records are merged one by one instead.",
     "If it repeats, check the disk and its free space."},
    {"TreesNotComparable", Severity::kWarning, "A member requested anti-entropy with a different cluster state.",
     "If it stays: `henge status` shows the versions of the state."},

    {"UnreadableSegmentDeleted", Severity::kWarning,
     "The node gave up a partition, and could not read a part of it. The owners hold the partition, so nothing is "
     "lost.",
     kCheckDisk},
    {"UpgradeNotFinalized", Severity::kWarning,
     "This node has got a further release before the last upgrade was finalized, and runs beside an earlier one.",
     "Run `henge cluster upgrade finish` before you upgrade another node. If a member is two releases behind, install "
     "the release in between on all nodes first ([upgrade.md](../guide/upgrade.md))."},
    {"UpgradeReady", Severity::kWarning,
     "All members have the new release. It becomes the cluster version in `in_s` seconds, and then no member can be "
     "downgraded.",
     "Nothing, or `henge cluster upgrade hold` to keep a rollback possible ([upgrade.md](../guide/upgrade.md))."},
    {"WritesThrottled", Severity::kWarning,
     "A bucket's keys are deleted or expire faster than they are erased. A shard limits its writes to "
     "`keys_per_second`.",
     "Add cores or nodes, or write fewer short-lived keys. The limit ends by itself "
     "([0015](../internals/design/0015-reaping.md))."},
    {"ZoneSettingIgnored", Severity::kWarning,
     "The setting `zone` differs from the zone that the cluster has for this member. It counts only when a node joins.",
     "Change the zone with `henge cluster zone NAME ZONE`, then plan and commit. Or correct the setting."},
    {"HintsMarked", Severity::kInfo, "To make room, hints were replaced by dirty marks, which anti-entropy repairs.",
     kNothing},
    {"LivenessRefuted", Severity::kInfo, "This node was declared dead, and has refuted it.",
     "If it happens often, look for pauses of this machine or its network."},
    {"MemberAlive", Severity::kInfo, "A member answers.", kNothing},
    {"MemberSuspected", Severity::kInfo, "A member doesn't answer. Others are asked whether they reach it.", kNothing},
    {"PeerQualified", Severity::kInfo, "A member that was late is quick again.", kNothing},
    {"ReachedByOthers", Severity::kInfo, "Others reach a member that this node doesn't reach. Logged as `debug`.",
     "Check the network between the two."},
};

}  // namespace

std::span<const EventRow> EventRows() { return kEventRows; }

std::string EventPage() {
  std::string out = kEventIntroduction;
  for (const Section& section : kSections) {
    absl::StrAppend(&out, "\n## ", section.title, "\n\n| Event | Meaning | What to do |\n|---|---|---|\n");
    for (const EventRow& row : kEventRows) {
      if (row.severity != section.severity) continue;
      absl::StrAppend(&out, "| `", row.name, "` | ", row.meaning, " | ", row.advice, " |\n");
    }
  }
  return out;
}

}  // namespace henge
