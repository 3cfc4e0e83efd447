// The messages between sites (docs/internals/FORMAT.md, "Sites"). Plain values; each call names the type of its reply.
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

// Asks who answers at an address. It is the only call that needs no entry in the map.
struct Probe : NoFields {
  struct Reply {
    uint64_t identity = 0;  // ClusterIdentity (site_changes.h)
    SiteId site;            // 0: the cluster is none
    std::string caller;     // the name in the caller's certificate; empty without TLS
    static auto Fields(auto& m) { return std::tie(m.identity, m.site, m.caller); }
  };
};

// The other site has all writes that this one had acknowledged by then (S15).
struct RecoveryPoint {
  SiteId site;
  int64_t at_ms = 0;
  uint64_t map = 0;  // the digest of the map by which that was found
  static auto Fields(auto& m) { return std::tie(m.site, m.at_ms, m.map); }
};

struct FloorOfPartition {
  PartitionId partition;
  JointEra floor;
  static auto Fields(auto& m) { return std::tie(m.partition, m.floor); }
};

struct Heartbeat : NoFields {
  struct Reply {
    uint64_t map = 0;  // its digest
    int64_t now_ms = 0;
    RecoveryPoint point;                   // of the caller
    std::vector<FloorOfPartition> floors;  // a few in turn, so that a site from old disks finds that out (S19)
    static auto Fields(auto& m) { return std::tie(m.map, m.now_ms, m.point, m.floors); }
  };
};

// Each side joins the other's map into its own.
struct MapExchange {
  using Reply = MapExchange;
  SiteMap map;
  static auto Fields(auto& m) { return std::tie(m.map); }
};

// A record under the name that all sites know.
struct SharedRecord {
  ShareId share;
  bool is_page = false;
  std::string key;
  std::string object = {};  // canonical bytes; empty where the digest stands for them
  uint64_t digest = 0;      // ObjectDigest. In a cut, it says that `object` is a patch (patches.h)
  static auto Fields(auto& m) { return std::tie(m.share, m.is_page, m.key, m.object, m.digest); }
};

// Records of one partition. Each holder merges them in one write.
struct Parcel {
  PartitionId partition;
  JointEra stamp;  // from before they were read (S17)
  std::vector<SharedRecord> records = {};

  size_t bytes() const {
    size_t sum = 0;
    for (const SharedRecord& record : records) sum += record.key.size() + record.object.size();
    return sum;
  }
  static auto Fields(auto& m) { return std::tie(m.partition, m.stamp, m.records); }
};

struct ParcelEnd {
  bool done = false;                  // a majority of the holders has stored it, or has compared the offer
  std::vector<uint32_t> wanted = {};  // of an offer: the records that differ, ascending
  JointEra floor = {};                // not 0: the stamp lies below it
  static auto Fields(auto& m) { return std::tie(m.done, m.wanted, m.floor); }
};

struct Shipment {
  struct Reply {
    std::vector<ParcelEnd> ends;  // one for each parcel
    std::string why = {};         // of the first that is not done
    static auto Fields(auto& m) { return std::tie(m.ends, m.why); }
  };
  bool is_offer = false;  // it has digests instead of records
  std::vector<Parcel> parcels = {};
  static auto Fields(auto& m) { return std::tie(m.is_offer, m.parcels); }
};

// A cut is all that a site lacks of the typed records which an owner of one partition had at an instant. It takes
// effect as a whole (S30).
struct CutPart {
  enum class Answer : uint8_t {
    kFailed,     // ask again
    kDone,       // it is staged; after the last part, the cut is applied
    kWorking,    // the cut is complete, and is being applied
    kMissing,    // send this part again
    kLost,       // make a new cut
    kUnpatched,  // a patch doesn't fit: send whole records
    kLast = kUnpatched
  };
  struct End {
    Answer answer = Answer::kFailed;
    JointEra floor = {};  // not 0: the stamp lies below it
    std::string why = {};
    std::vector<uint32_t> known = {};  // of an outline: KnownChunks::Find
    bool has_leftovers = false;        // of an outline: an unfinished cut may have the records of later parts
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
  uint64_t cut = 0;    // random
  uint64_t after = 0;  // not 0: it leaves out the records of that cut, which has to come first
  uint32_t index = 0;
  bool is_last = false;
  bool only_asks = false;  // what has become of it. It has no records, and all earlier parts are done
  Parcel parcel = {};
  bool is_outline = false;    // it only asks which chunks of its records the site has (S36)
  uint32_t chunk_bytes = 0;   // of outlines and patches
  uint32_t record_bytes = 0;  // of the records that these stand for
  Range range = {};

  bool is_whole() const { return index == 0 && is_last; }
  static auto Fields(auto& m) {
    return std::tie(m.site, m.sender, m.cut, m.after, m.index, m.is_last, m.only_asks, m.parcel, m.is_outline,
                    m.chunk_bytes, m.record_bytes, m.range);
  }
};

struct CutShipment {
  struct Reply {
    std::vector<CutPart::End> ends;  // one for each part
    static auto Fields(auto& m) { return std::tie(m.ends); }
  };
  std::vector<CutPart> parts;
  static auto Fields(auto& m) { return std::tie(m.parts); }
};

// Some bytes of a call that is too large to travel at once (S35). One without bytes has the call run, and asks for its
// answer.
struct CallPiece {
  struct Reply {
    std::string answer;  // as EncodeLinkAnswer gives it; empty until there is one
    static auto Fields(auto& m) { return std::tie(m.answer); }
  };
  uint64_t call = 0;  // random
  uint64_t size = 0;  // of the call
  uint64_t offset = 0;
  std::string bytes = {};
  static auto Fields(auto& m) { return std::tie(m.call, m.size, m.offset, m.bytes); }
};

// The last one follows each round, however that has ended. It frees the partition for local rounds.
enum class JointStep : uint8_t { kProve, kFence, kErase, kRelease, kLast = kRelease };

// One site's part in a step of a joint round (S16).
struct JointCall {
  struct Reply {
    enum class Answer : uint8_t {
      kRefused,
      kDone,
      kWorking,  // ask again, without the records
      kAgain,    // begin again, with a round above `known`
      kLast = kAgain
    };
    Answer answer = Answer::kRefused;
    Era known = {};
    JointEra floor = {};
    std::vector<uint32_t> proved = {};  // which of the records all owners hold in that form, ascending
    std::string why = {};
    static auto Fields(auto& m) { return std::tie(m.answer, m.known, m.floor, m.proved, m.why); }
  };
  PartitionId partition;
  JointStep step = JointStep::kProve;
  Era round = {};
  uint64_t map = 0;                        // its digest
  JointEra floor = {};                     // the highest that the leader has heard of (S19)
  std::vector<SharedRecord> records = {};  // of kProve
  std::vector<uint32_t> chosen = {};       // of these. kProve: the live ones, to be folded. kErase: the proved ones
  uint64_t list = 0;  // random; a leader that has given a round up may use its number for other records
  static auto Fields(auto& m) {
    return std::tie(m.partition, m.step, m.round, m.map, m.floor, m.records, m.chosen, m.list);
  }
};

// Asks whether the one share of this map could be created there without displacing any data (S3).
struct ShareCheck {
  using Reply = NoFields;
  SiteMap map;
  static auto Fields(auto& m) { return std::tie(m.map); }
};

// Asks a bucket's home for a change that is its own to make (S4).
struct HomeChange {
  using Reply = MapExchange;
  ShareId share;
  SiteId home;  // 0: it stays
  bool only_writer = false;
  static auto Fields(auto& m) { return std::tie(m.share, m.home, m.only_writer); }
};

struct LinkHeader {
  ReleaseLevel level;  // of the sender (S6)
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
