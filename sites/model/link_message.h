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
    // The joint floors of a few partitions, in rotation. They show a site that it has started from old disks (S19).
    std::vector<FloorOfPartition> floors;
    static auto Fields(auto& m) { return std::tie(m.map, m.now_ms, m.point, m.floors); }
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
  std::string object = {};  // The canonical encoding. Empty if `digest` stands for it.
  // The ObjectDigest of the record. In a cut, a nonzero digest means that `object` is a patch (patches.h).
  uint64_t digest = 0;
  static auto Fields(auto& m) { return std::tie(m.share, m.is_page, m.key, m.object, m.digest); }
};

// Records of one partition. Each holder merges them in one write.
struct Parcel {
  PartitionId partition;
  JointEra stamp;  // The sender's joint era from before it read the records (S17).
  std::vector<SharedRecord> records = {};

  size_t bytes() const {
    size_t sum = 0;
    for (const SharedRecord& record : records) sum += record.key.size() + record.object.size();
    return sum;
  }
  static auto Fields(auto& m) { return std::tie(m.partition, m.stamp, m.records); }
};

struct ParcelEnd {
  bool done = false;                  // True if a majority of the holders has stored the parcel, or compared the offer.
  std::vector<uint32_t> wanted = {};  // For an offer: the indexes of the records that differ, ascending.
  JointEra floor = {};                // If nonzero, the parcel's stamp lies below this joint floor.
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

// One part of a cut. A cut holds every typed record that a site lacks, out of those that one owner of a partition had
// at one instant. A cut takes effect atomically (S30).
struct CutPart {
  enum class Answer : uint8_t {
    kFailed,     // The sender should ask again.
    kDone,       // The part is staged. For the last part: the cut is applied.
    kWorking,    // The cut is complete, and is being applied.
    kMissing,    // The sender must send this part again.
    kLost,       // The sender must make a new cut.
    kUnpatched,  // A patch doesn't match, so the sender must send whole records.
    kLast = kUnpatched
  };
  struct End {
    Answer answer = Answer::kFailed;
    JointEra floor = {};  // If nonzero, the part's stamp lies below this joint floor.
    std::string why = {};
    std::vector<uint32_t> known = {};  // For an outline: the result of KnownChunks::Find.
    bool has_leftovers = false;        // For an outline: true if an unfinished cut may hold the records of later parts.
    static auto Fields(auto& m) { return std::tie(m.answer, m.floor, m.why, m.known, m.has_leftovers); }
  };
  // The sender's storage keys of a staged part's first and last record. The other site only compares them.
  struct Range {
    std::string first;
    std::string last;
    static auto Fields(auto& m) { return std::tie(m.first, m.last); }
  };

  SiteId site;
  MemberId sender;
  uint64_t cut = 0;    // The cut's random id.
  uint64_t after = 0;  // If nonzero, this cut omits the records of that cut, which must be applied first.
  uint32_t index = 0;
  bool is_last = false;
  // True if this only asks for the state of the part. It then has no records, and all earlier parts are done.
  bool only_asks = false;
  Parcel parcel = {};
  bool is_outline = false;    // True if this only asks which chunks of its records the site has (S36).
  uint32_t chunk_bytes = 0;   // The chunk size of outlines and patches.
  uint32_t record_bytes = 0;  // The size of the records that the outlines or patches stand for.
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

// The steps of a joint round. kRelease follows every round, however it has ended, and frees the partition for local
// rounds.
enum class JointStep : uint8_t { kProve, kFence, kErase, kRelease, kLast = kRelease };

// Asks one site to run its part of one step of a joint round (S16).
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
  uint64_t map = 0;                        // The digest of the leader's site map.
  JointEra floor = {};                     // The highest joint floor that the leader has heard of (S19).
  std::vector<SharedRecord> records = {};  // Set only for kProve.
  // Indexes into the records of kProve. In kProve: the live records, which are to be folded. In kErase: the proved
  // ones.
  std::vector<uint32_t> chosen = {};
  // A random id of the list of records. A leader that has abandoned a round may reuse its number for other records.
  uint64_t list = 0;
  static auto Fields(auto& m) {
    return std::tie(m.partition, m.step, m.round, m.map, m.floor, m.records, m.chosen, m.list);
  }
};

// Asks whether the callee could create the only shared bucket of `map` without displacing any data (S3).
struct ShareCheck {
  using Reply = NoFields;
  SiteMap map;
  static auto Fields(auto& m) { return std::tie(m.map); }
};

// Asks a bucket's home to change the home or the writers, which only the home may do (S4).
struct HomeChange {
  using Reply = MapExchange;
  ShareId share;
  SiteId home;  // The new home, or 0 to keep the current one.
  bool only_writer = false;
  static auto Fields(auto& m) { return std::tie(m.share, m.home, m.only_writer); }
};

struct LinkHeader {
  ReleaseLevel level;  // The sender's release level (S6).
  SiteId from;
  SiteId to;
  static auto Fields(auto& m) { return std::tie(m.level, m.from, m.to); }
};

struct LinkMessage {
  LinkHeader header;
  std::variant<Probe, Heartbeat, MapExchange, Shipment, JointCall, ShareCheck, HomeChange, CutShipment, CallPiece> call;
  static auto Fields(auto& m) { return std::tie(m.header, m.call); }
};

// Wraps the bytes of a reply, or a refusal. PERMISSION_DENIED means only that the caller's site was removed (S20).
std::string EncodeLinkAnswer(const absl::StatusOr<std::string>& answer);
absl::StatusOr<std::string> DecodeLinkAnswer(std::string_view bytes);

}  // namespace henge
