// The messages that the members of one site exchange about other sites (ControlKind::kSites; docs/internals/FORMAT.md,
// "Sites"). All are plain values, and each call names the type of its reply.
#pragma once

#include <variant>
#include <vector>

#include "sites/model/link_message.h"
#include "sites/model/marks.h"

namespace henge {

// Another site's records for one partition, on their way from the node that received them to one of the partition's
// replicas.
struct RoutedParcel {
  Parcel parcel;
  LayoutEpoch epoch;
  // The last round of tombstone collection that the forwarding node knows. A replica that doesn't know this round has
  // an outdated disk (P24).
  Era era;
  bool stores = false;  // True if the parcel has a value, and so needs disk space.
  static auto Fields(auto& m) { return std::tie(m.parcel, m.epoch, m.era, m.stores); }
};

struct Delivery {
  using Reply = Shipment::Reply;
  SiteId from;
  bool is_offer = false;
  std::vector<RoutedParcel> parcels = {};
  static auto Fields(auto& m) { return std::tie(m.from, m.is_offer, m.parcels); }
};

// Tells the callee that it lacks typed records of these partitions, which a majority has received from another site
// (S24).
struct MissedParcels {
  using Reply = NoFields;
  std::vector<PartitionId> partitions;
  static auto Fields(auto& m) { return std::tie(m.partitions); }
};

// Tells another owner which records the sender has shipped to `site`, so that the owner needn't ship them too. It also
// tells how far the sender lags (S11).
struct Receipt {
  using Reply = NoFields;
  struct Record {
    PartitionId partition;
    uint64_t hash = 0;  // The RecordHash of the shipped record.
    static auto Fields(auto& m) { return std::tie(m.partition, m.hash); }
  };
  SiteId site;
  uint32_t lag_ms = 0;  // The age of the sender's oldest journal entry whose first shipment is unanswered.
  bool walks = false;
  std::vector<Record> records = {};
  static auto Fields(auto& m) { return std::tie(m.site, m.lag_ms, m.walks, m.records); }
};

// The first step of a barrier, the wait until another site has this site's earlier writes. It asks for which members
// the callee holds hints (S14).
struct BarrierOpening : NoFields {
  struct Reply {
    StateVersion settled;  // The callee has no request left that began under a cluster state before this version.
    std::vector<MemberId> hint_targets;
    static auto Fields(auto& m) { return std::tie(m.settled, m.hint_targets); }
  };
};

// A position in one shard's journal. It stands for all changes that the shard had yet to ship to other sites at one
// instant.
struct BarrierTicket {
  // The value of JournalKeeper::life() when the ticket was issued, or 0 for no ticket. That value changes when the
  // shard discards unshipped changes, which makes the ticket invalid.
  uint64_t life = 0;
  uint64_t number = 0;
  StateVersion state = {};
  static auto Fields(auto& m) { return std::tie(m.life, m.number, m.state); }
};

// The second step of a barrier: it waits until the callee has shipped its earlier writes to `site`. The callee answers
// within a second. Unless it is done, it is asked again with the tickets from its reply.
struct BarrierCall {
  struct Reply {
    bool done = false;
    std::vector<BarrierTicket> tickets = {};  // Has one ticket for each shard.
    static auto Fields(auto& m) { return std::tie(m.done, m.tickets); }
  };
  SiteId site;
  // Besides journal entries, the barrier waits for the segments that are marked for comparison with this MarkKind or a
  // more urgent one.
  MarkKind marks = MarkKind::kOwn;
  std::vector<BarrierTicket> tickets = {};
  static auto Fields(auto& m) { return std::tie(m.site, m.marks, m.tickets); }
};

// Tells a member up to which time another site has this site's writes. The member reports that time in its replies to
// the other site's heartbeats.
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
  std::string failure = {};  // Why the last shipment failed, if it failed recently.
  static auto Fields(auto& m) {
    return std::tie(m.site, m.lag_ms, m.entries, m.marked_segments, m.shipped_records, m.shipped_bytes,
                    m.walked_records, m.check_shipped, m.connected, m.recovery_point_ms, m.shipped_until_ms, m.failure);
  }

  // Adds the report of another shard or member.
  void Add(const FeedReport& other);
};

struct MemberBacklog {
  bool has_link_port = false;
  uint64_t journal_bytes = 0;
  uint64_t journal_bytes_max = 0;
  std::vector<FeedReport> feeds = {};
  // Why the last round of tombstone collection by all sites ended early, if it did so recently.
  std::string reaping_waits_for = {};
  static auto Fields(auto& m) {
    return std::tie(m.has_link_port, m.journal_bytes, m.journal_bytes_max, m.feeds, m.reaping_waits_for);
  }

  // Returns the report for `site`, and adds an empty one if there is none.
  FeedReport& Of(SiteId site);
};

struct ReportCall : NoFields {
  using Reply = MemberBacklog;
};

// Starts a check that compares all records with another site.
struct CheckCall {
  using Reply = NoFields;
  SiteId site;  // 0 means all sites.
  static auto Fields(auto& m) { return std::tie(m.site); }
};

struct StampCall {
  using Reply = JointEra;  // The Parcel::stamp that the callee would put on the partition's records now.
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
  // Covers only the partitions that the callee owns, and in which it has lost no records.
  using Reply = std::vector<Root>;
  std::vector<PartitionId> partitions;
  static auto Fields(auto& m) { return std::tie(m.partitions); }
};

// Announces that the caller is sending a multi-part cut (a consistent set of a partition's changes) to another site.
// The other owners hold back their own later cuts, which would send the same bytes again (S37).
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
    // When all members of the site last restarted together, according to the callee's site map.
    uint64_t cold_start_ms = 0;
    static auto Fields(auto& m) { return std::tie(m.is_checked, m.cold_start_ms); }
  };
};

using MemberMessage = std::variant<Delivery, MissedParcels, Receipt, BarrierOpening, BarrierCall, PointNews, ReportCall,
                                   CheckCall, StampCall, JointCall, RootCall, StagingNews, StartCall>;

// Returns the index of `Call` in `Variant`. The two encoders below use it to encode a message without copying its call.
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
