// The messages between sites (docs/internals/FORMAT.md, "Sites"). All are plain values, and each call names the type of
// its reply.
//
// Times are Unix milliseconds, and never negative.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/release_level.h"
#include "sites/model/fields.h"

namespace henge {

// Asks which cluster answers at an address. It is the only call whose sender needs no entry in the site map.
struct Probe : NoFields {
  struct Reply {
    uint64_t identity = 0;  // The cluster's ClusterIdentity() (site_changes.h).
    SiteId site;            // 0 if the cluster is not a site.
    std::string caller;     // The name in the caller's certificate. Empty without TLS.
    static auto Fields(auto& m) { return std::tie(m.identity, m.site, m.caller); }
  };
};

// Says that `site` has all writes that the reporting site had acknowledged by `at_ms` (S15).
struct RecoveryPoint {
  SiteId site;
  int64_t at_ms = 0;
  uint64_t map = 0;  // The digest of the site map under which the point was computed.
  static auto Fields(auto& m) { return std::tie(m.site, m.at_ms, m.map); }
};

struct FloorOfPartition {
  PartitionId partition;
  JointEra floor;
  static auto Fields(auto& m) { return std::tie(m.partition, m.floor); }
};

struct Heartbeat : NoFields {
  struct Reply {
    uint64_t map = 0;  // The digest of the callee's site map.
    int64_t now_ms = 0;
    RecoveryPoint point;  // The recovery point of the caller's site.
    // The joint floors of a few partitions, in rotation. Each names the last round of tombstone collection by all
    // sites. A caller that doesn't know that round has started from outdated disks (S19).
    std::vector<FloorOfPartition> floors;
    // What keeps the callee's site from its part in the erasure of tombstones, such as "n3 is down". It is empty if
    // nothing does, and until all sites have kLevelOfSiteReports.
    std::string hindrance = {};
    static auto Fields(auto& m) {
      return field::List(m.map, m.now_ms, m.point, m.floors, field::LastIfAny(m.hindrance));
    }
  };
};

// Carries a site map in each direction. Each side merges the other's map into its own.
struct MapExchange {
  using Reply = MapExchange;
  SiteMap map;
  static auto Fields(auto& m) { return std::tie(m.map); }
};

// A record of a shared bucket, named by the share id that all sites know.
struct SharedRecord {
  ShareId share;
  bool is_page = false;
  std::string key;
  std::string object = {};  // The record's canonical encoding. Empty if only its `digest` is sent.
  // The ObjectDigest of the record. In a CutPart, a nonzero digest means that `object` holds a patch (patches.h)
  // instead of the whole record.
  uint64_t digest = 0;
  static auto Fields(auto& m) { return std::tie(m.share, m.is_page, m.key, m.object, m.digest); }
};

// Records of one partition on their way to another site. Each replica there merges them in one write.
struct Parcel {
  PartitionId partition;
  // The last round of tombstone collection by all sites that the sender knew before it read the records (S17).
  JointEra stamp;
  std::vector<SharedRecord> records = {};

  size_t bytes() const {
    size_t sum = 0;
    for (const SharedRecord& record : records) sum += record.key.size() + record.object.size();
    return sum;
  }
  static auto Fields(auto& m) { return std::tie(m.partition, m.stamp, m.records); }
};

struct ParcelEnd {
  // True if a majority of the replicas has stored the parcel or, if it has only digests, has compared them.
  bool done = false;
  // If the parcel has only digests: the indexes of the records that the receiver needs in full, ascending.
  std::vector<uint32_t> wanted = {};
  // Nonzero if the parcel was refused as too old. It is then the lowest Parcel::stamp that the receiver accepts.
  JointEra floor = {};
  static auto Fields(auto& m) { return std::tie(m.done, m.wanted, m.floor); }
};

struct Shipment {
  struct Reply {
    std::vector<ParcelEnd> ends;  // Has one element for each parcel.
    std::string why = {};         // Why the first failed parcel has failed.
    static auto Fields(auto& m) { return std::tie(m.ends, m.why); }
  };
  bool is_offer = false;  // True if the parcels hold digests instead of records.
  std::vector<Parcel> parcels = {};
  static auto Fields(auto& m) { return std::tie(m.is_offer, m.parcels); }
};

// One part of a *cut*, which brings a partition at another site up to a consistent state. A cut is read from one
// owner's copy at one instant, and holds every typed record of that copy that the other site lacks. It takes effect
// atomically (S30).
struct CutPart {
  enum class Answer : uint8_t {
    kFailed,     // The sender should ask again.
    kDone,       // The part is stored. For the last part: the whole cut is applied.
    kWorking,    // The cut is complete, and is being applied.
    kMissing,    // The sender must send this part again.
    kLost,       // The sender must make a new cut.
    kUnpatched,  // A patch doesn't match, so the sender must send whole records.
    kLast = kUnpatched
  };
  struct End {
    Answer answer = Answer::kFailed;
    // Nonzero if the part was refused as too old. It is then the lowest Parcel::stamp that the receiver accepts.
    JointEra floor = {};
    std::string why = {};
    // If the part `is_outline`: the chunks that the receiver has, as KnownChunks::Find numbers them.
    std::vector<uint32_t> known = {};
    // If the part `is_outline`: true if an interrupted transfer may have left the records of later parts at the
    // receiver.
    bool has_leftovers = false;
    static auto Fields(auto& m) { return std::tie(m.answer, m.floor, m.why, m.known, m.has_leftovers); }
  };
  // The sender's storage keys of the first and the last record in one part of a multi-part cut. The receiver never
  // decodes these keys, and only compares their order.
  struct Range {
    std::string first;
    std::string last;
    static auto Fields(auto& m) { return std::tie(m.first, m.last); }
  };

  SiteId site;
  MemberId sender;
  uint64_t cut = 0;  // The random id of the cut (the snapshot) that this part belongs to.
  // If nonzero, the id of an earlier cut that must be applied first, because this cut omits its records.
  uint64_t after = 0;
  uint32_t index = 0;
  bool is_last = false;
  // True if this only asks for the state of the part. It then has no records, and all earlier parts are done.
  bool only_asks = false;
  Parcel parcel = {};
  // True if the part has only the hashes of its records' chunks, and asks which of the chunks the receiver has (S36).
  bool is_outline = false;
  uint32_t chunk_bytes = 0;   // The average size of the chunks into which the records were divided for hashing.
  uint32_t record_bytes = 0;  // The full size of the records that this part carries only as chunk hashes or patches.
  Range range = {};

  bool is_whole() const { return index == 0 && is_last; }
  static auto Fields(auto& m) {
    return std::tie(m.site, m.sender, m.cut, m.after, m.index, m.is_last, m.only_asks, m.parcel, m.is_outline,
                    m.chunk_bytes, m.record_bytes, m.range);
  }
};

struct CutShipment {
  struct Reply {
    std::vector<CutPart::End> ends;  // Has one element for each part.
    static auto Fields(auto& m) { return std::tie(m.ends); }
  };
  std::vector<CutPart> parts;
  static auto Fields(auto& m) { return std::tie(m.parts); }
};

// A piece of a call that is too large to send at once (S35). A piece without bytes tells the callee to run the call,
// and asks for its answer.
struct CallPiece {
  struct Reply {
    std::string answer;  // The result of EncodeLinkAnswer. Empty until the call has an answer.
    static auto Fields(auto& m) { return std::tie(m.answer); }
  };
  uint64_t call = 0;  // The call's random id.
  uint64_t size = 0;  // The size of the whole call.
  uint64_t offset = 0;
  std::string bytes = {};
  static auto Fields(auto& m) { return std::tie(m.call, m.size, m.offset, m.bytes); }
};

// The steps of a joint round, in which all sites erase the same tombstones together. kRelease follows every round,
// however it has ended, and unlocks the partition for the site's own rounds.
enum class JointStep : uint8_t { kProve, kFence, kErase, kRelease, kLast = kRelease };

// Asks one site to run one step of a joint round, in which all sites erase the same tombstones together (S16).
struct JointCall {
  struct Reply {
    enum class Answer : uint8_t {
      kRefused,
      kDone,
      kWorking,  // The step is still running. Ask again, without the records.
      kAgain,    // Restart with a round above `known`.
      kLast = kAgain
    };
    Answer answer = Answer::kRefused;
    Era known = {};
    JointEra floor = {};
    std::vector<uint32_t> proved = {};  // The indexes of the records that all owners hold in the given form, ascending.
    std::string why = {};
    static auto Fields(auto& m) { return std::tie(m.answer, m.known, m.floor, m.proved, m.why); }
  };
  PartitionId partition;
  JointStep step = JointStep::kProve;
  Era round = {};
  uint64_t map = 0;  // The digest of the leader's site map.
  // The last completed joint round that the leader has heard of. A callee that doesn't know it has an outdated disk
  // (S19).
  JointEra floor = {};
  std::vector<SharedRecord> records = {};  // Set only for kProve.
  // Indexes into the `records` of the kProve call. In kProve, they select the live records, which are to be compacted
  // instead of erased. In kErase, they select the records that all sites have proved to hold.
  std::vector<uint32_t> chosen = {};
  // A random id for this round's `records`. The round's number can't identify them, because a leader that has abandoned
  // a round may reuse the number for other records.
  uint64_t list = 0;
  static auto Fields(auto& m) {
    return std::tie(m.partition, m.step, m.round, m.map, m.floor, m.records, m.chosen, m.list);
  }
};

// Asks whether the callee could create the one shared bucket in `map` without replacing a local bucket that has data
// (S3).
struct ShareCheck {
  using Reply = NoFields;
  SiteMap map;
  static auto Fields(auto& m) { return std::tie(m.map); }
};

// Asks a shared bucket's home site to change which site is the home, or which sites may write. Only the home may do
// that (S4).
struct HomeChange {
  using Reply = MapExchange;
  ShareId share;
  SiteId home;  // The new home, or 0 to keep the current one.
  bool only_writer = false;
  static auto Fields(auto& m) { return std::tie(m.share, m.home, m.only_writer); }
};

// Asks how far the callee's site is with comparing its records with those of the caller's site (S41). It is sent only
// once all sites have kLevelOfSiteReports.
struct ReverseCheck {
  // The counts are sums over the members that have answered, as in FeedReport.
  struct Reply {
    uint64_t marked_segments = 0;
    uint64_t walked_records = 0;
    uint64_t check_shipped = 0;
    std::vector<std::string> silent_members = {};
    static auto Fields(auto& m) {
      return std::tie(m.marked_segments, m.walked_records, m.check_shipped, m.silent_members);
    }
  };
  bool begins = false;  // True if the site is to begin a comparison of all records. The reply is then empty.
  static auto Fields(auto& m) { return std::tie(m.begins); }
};

struct LinkHeader {
  ReleaseLevel level;  // The sender's release level (S6).
  SiteId from;
  SiteId to;
  static auto Fields(auto& m) { return std::tie(m.level, m.from, m.to); }
};

struct LinkMessage {
  LinkHeader header;
  std::variant<Probe, Heartbeat, MapExchange, Shipment, JointCall, ShareCheck, HomeChange, CutShipment, CallPiece,
               ReverseCheck>
      call;
  static auto Fields(auto& m) { return std::tie(m.header, m.call); }
};

// Wraps the bytes of a reply, or a refusal. PERMISSION_DENIED means only that the caller's site was removed (S20).
std::string EncodeLinkAnswer(const absl::StatusOr<std::string>& answer);
absl::StatusOr<std::string> DecodeLinkAnswer(std::string_view bytes);

}  // namespace henge
