// What the members of one site ask each other about the others (ControlKind::kSites; docs/internals/FORMAT.md,
// "Sites"). Plain values; each call names the type of its reply.
#pragma once

#include <variant>
#include <vector>

#include "sites/model/link_message.h"
#include "sites/model/marks.h"

namespace henge {

// A parcel on its way from the node that has got it to one of the holders.
struct RoutedParcel {
  Parcel parcel;
  LayoutEpoch epoch;
  Era era;              // of that node: a holder that doesn't know it has an old disk (P24)
  bool stores = false;  // it has a value, so the disk needs room
  static auto Fields(auto& m) { return std::tie(m.parcel, m.epoch, m.era, m.stores); }
};

struct Delivery {
  using Reply = Shipment::Reply;
  SiteId from;
  bool is_offer = false;
  std::vector<RoutedParcel> parcels = {};
  static auto Fields(auto& m) { return std::tie(m.from, m.is_offer, m.parcels); }
};

// The callee lacks typed records of these partitions that a majority has taken from another site (S24).
struct MissedParcels {
  using Reply = NoFields;
  std::vector<PartitionId> partitions;
  static auto Fields(auto& m) { return std::tie(m.partitions); }
};

// An owner tells another what it has shipped, and how far it is (S11).
struct Receipt {
  using Reply = NoFields;
  struct Record {
    PartitionId partition;
    uint64_t hash = 0;  // RecordHash
    static auto Fields(auto& m) { return std::tie(m.partition, m.hash); }
  };
  SiteId site;
  uint32_t lag_ms = 0;  // the age of its oldest entry that has yet to get a first answer
  bool walks = false;
  std::vector<Record> records = {};
  static auto Fields(auto& m) { return std::tie(m.site, m.lag_ms, m.walks, m.records); }
};

// The first step of a flush (S14).
struct BarrierOpening : NoFields {
  struct Reply {
    StateVersion settled;  // all requests that began under earlier states have ended
    std::vector<MemberId> hint_targets;
    static auto Fields(auto& m) { return std::tie(m.settled, m.hint_targets); }
  };
};

// Stands for all that one shard held at an instant.
struct BarrierTicket {
  uint64_t life = 0;  // it is void once the shard has another; 0 = none
  uint64_t number = 0;
  StateVersion state = {};
  static auto Fields(auto& m) { return std::tie(m.life, m.number, m.state); }
};

// The second step. The callee answers within a second, and is then asked again with its tickets.
struct BarrierCall {
  struct Reply {
    bool done = false;
    std::vector<BarrierTicket> tickets = {};  // of each shard
    static auto Fields(auto& m) { return std::tie(m.done, m.tickets); }
  };
  SiteId site;
  MarkKind marks = MarkKind::kOwn;  // it waits for those of this kind and of the kinds before it
  std::vector<BarrierTicket> tickets = {};
  static auto Fields(auto& m) { return std::tie(m.site, m.marks, m.tickets); }
};

// The result of a flush, which each member then tells the site's heartbeats.
struct PointNews {
  using Reply = NoFields;
  RecoveryPoint point;
  static auto Fields(auto& m) { return std::tie(m.point); }
};

struct FeedReport {
  SiteId site;
  uint64_t lag_ms = 0;
  uint64_t entries = 0;
  uint64_t marked_segments = 0;
  uint64_t shipped_records = 0;
  uint64_t shipped_bytes = 0;
  uint64_t walked_records = 0;
  uint64_t check_shipped = 0;
  bool connected = false;
  int64_t recovery_point_ms = 0;
  int64_t shipped_until_ms = 0;
  std::string failure = {};  // why its last shipment has failed, if that was lately
  static auto Fields(auto& m) {
    return std::tie(m.site, m.lag_ms, m.entries, m.marked_segments, m.shipped_records, m.shipped_bytes,
                    m.walked_records, m.check_shipped, m.connected, m.recovery_point_ms, m.shipped_until_ms, m.failure);
  }

  // Adds that of another shard or member.
  void Add(const FeedReport& other);
};

struct MemberBacklog {
  bool has_link_port = false;
  uint64_t journal_bytes = 0;
  uint64_t journal_bytes_max = 0;
  std::vector<FeedReport> feeds = {};
  std::string reaping_waits_for = {};  // what has ended its last joint round early, if that was lately
  static auto Fields(auto& m) {
    return std::tie(m.has_link_port, m.journal_bytes, m.journal_bytes_max, m.feeds, m.reaping_waits_for);
  }

  // Makes one if there is none.
  FeedReport& Of(SiteId site);
};

struct ReportCall : NoFields {
  using Reply = MemberBacklog;
};

// Begins a check of all records.
struct CheckCall {
  using Reply = NoFields;
  SiteId site;  // 0: all
  static auto Fields(auto& m) { return std::tie(m.site); }
};

struct StampCall {
  using Reply = JointEra;  // that the callee would put on a shipment
  PartitionId partition;
  static auto Fields(auto& m) { return std::tie(m.partition); }
};

// Asks for the Merkle roots of partitions (S30).
struct RootCall {
  struct Root {
    PartitionId partition;
    uint64_t hash = 0;
    static auto Fields(auto& m) { return std::tie(m.partition, m.hash); }
  };
  using Reply = std::vector<Root>;  // of those that the callee owns, and has lost nothing of
  std::vector<PartitionId> partitions;
  static auto Fields(auto& m) { return std::tie(m.partitions); }
};

// The caller is sending parts of a staged cut. Other owners hold those of younger cuts back (S37).
struct StagingNews {
  using Reply = NoFields;
  SiteId site;
  PartitionId partition;
  uint32_t age_ms = 0;
  static auto Fields(auto& m) { return std::tie(m.site, m.partition, m.age_ms); }
};

// Asks whether the callee knows that its site has not lost records by starting from old disks (S40).
struct StartCall : NoFields {
  struct Reply {
    bool is_checked = false;
    uint64_t cold_start_ms = 0;  // that its map has for the site
    static auto Fields(auto& m) { return std::tie(m.is_checked, m.cold_start_ms); }
  };
};

using MemberMessage = std::variant<Delivery, MissedParcels, Receipt, BarrierOpening, BarrierCall, PointNews, ReportCall,
                                   CheckCall, StampCall, JointCall, RootCall, StagingNews, StartCall>;

// With it, the next two give the bytes of a message without a copy of its call.
template <class Variant, class Call, size_t kIndex = 0>
constexpr size_t IndexOfCall() {
  if constexpr (std::is_same_v<std::variant_alternative_t<kIndex, Variant>, Call>) {
    return kIndex;
  } else {
    return IndexOfCall<Variant, Call, kIndex + 1>();
  }
}

template <class Call>
std::string EncodeMemberCall(const Call& call) {
  return EncodeFields(IndexOfCall<MemberMessage, Call>(), call);
}

template <class Call>
std::string EncodeLinkCall(const LinkHeader& header, const Call& call) {
  return EncodeFields(header, IndexOfCall<decltype(LinkMessage::call), Call>(), call);
}

}  // namespace henge
