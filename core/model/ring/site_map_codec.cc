// Encodes and decodes SiteMap and SiteState (docs/internals/FORMAT.md, "Sites").
#include <algorithm>

#include "absl/strings/ascii.h"
#include "core/base/limits.h"
#include "core/model/ring/site_map.h"

namespace henge {
namespace {

// The flags of a site.
constexpr uint8_t kSiteIsBehind = 1;
constexpr uint8_t kSiteHasColdStart = 2;

bool ReadMapFlag(ByteReader* in) { return in->VarintUpTo(1) == 1; }

uint32_t ReadGeneration(ByteReader* in) { return static_cast<uint32_t>(in->VarintUpTo(INT32_MAX)); }

template <class Value>
void WriteChanges(const SiteSetting<Value>& setting, ByteWriter* out) {
  out->Varint(setting.changes);
  out->Fixed64(setting.by.value());
}

template <class Value>
void ReadSettingChanges(ByteReader* in, SiteSetting<Value>* setting) {
  setting->changes = in->VarintUpTo(INT64_MAX);
  setting->by = SiteId(in->Fixed64());
}

void WriteSite(const Site& site, ByteWriter* out) {
  out->Fixed64(site.id.value());
  out->String(site.name);
  out->Varint(site.generation);
  out->Byte(static_cast<uint8_t>(site.phase));
  out->Byte((site.behind ? kSiteIsBehind : 0) | (site.cold_start_ms != 0 ? kSiteHasColdStart : 0));
  if (site.cold_start_ms != 0) out->Varint(site.cold_start_ms);
  out->Varint(site.losses);
  WriteChanges(site.addresses, out);
  out->Varint(site.addresses.value.size());
  for (const std::string& address : site.addresses.value) out->String(address);
}

Site ReadSite(ByteReader* in) {
  Site site;
  site.id = SiteId(in->Fixed64());
  site.name = in->String();
  site.generation = ReadGeneration(in);
  site.phase = static_cast<SitePhase>(in->VarintUpTo(static_cast<uint8_t>(SitePhase::kRemoved)));
  const uint64_t flags = in->VarintUpTo(kSiteIsBehind | kSiteHasColdStart);
  site.behind = (flags & kSiteIsBehind) != 0;
  if ((flags & kSiteHasColdStart) != 0) {
    site.cold_start_ms = in->VarintUpTo(INT64_MAX);
    if (site.cold_start_ms == 0) in->Fail();
  }
  site.losses = in->VarintUpTo(INT64_MAX);
  ReadSettingChanges(in, &site.addresses);
  site.addresses.value.resize(in->VarintUpTo(kSiteAddressesMax));
  for (std::string& address : site.addresses.value) {
    address = in->String();
    if (address.empty() || address.size() > kAddressBytesMax) in->Fail();
  }
  if (!IsSiteName(site.name) || site.generation == 0 || site.addresses.value.empty()) in->Fail();
  return site;
}

void WriteShare(const Share& share, ByteWriter* out) {
  out->Fixed64(share.id.value());
  out->String(share.name);
  out->Byte(static_cast<uint8_t>(share.conflict));
  out->Byte(share.typed ? 1 : 0);
  share.tablets.Write(out);
  out->Byte(share.strict ? 1 : 0);
  out->Fixed64(share.origin.value());
  out->Varint(share.generation);
  out->Byte(share.had_data ? 1 : 0);
  out->Byte(share.dropped ? 1 : 0);
  WriteChanges(share.defaults, out);
  out->Varint(share.defaults.value.ttl_ms);
  const std::optional<int> number = share.defaults.value.redis_db;
  out->Varint(number.has_value() ? static_cast<uint64_t>(*number) + 1 : 0);
  WriteChanges(share.home, out);
  out->Fixed64(share.home.value.site.value());
  out->Fixed64(share.home.value.next.value());
  out->Byte(share.home.value.only_writer ? 1 : 0);
}

bool IsShareName(std::string_view name) {
  const auto fits = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.'; };
  return !name.empty() && name.size() <= kBucketNameBytesMax && absl::ascii_isalnum(name.front()) &&
         std::ranges::all_of(name, fits);
}

Share ReadShare(ByteReader* in) {
  Share share;
  share.id = ShareId(in->Fixed64());
  share.name = in->String();
  share.conflict = static_cast<ConflictPolicy>(in->VarintUpTo(static_cast<uint8_t>(ConflictPolicy::kLastWriterWins)));
  share.typed = in->VarintUpTo(share.conflict == ConflictPolicy::kSiblings ? 1 : 0) == 1;
  share.tablets = TabletMap::Read(in);
  if (!share.typed && !share.tablets.is_per_slot()) in->Fail();
  share.strict = ReadMapFlag(in);
  share.origin = SiteId(in->Fixed64());
  share.generation = ReadGeneration(in);
  share.had_data = ReadMapFlag(in);
  share.dropped = ReadMapFlag(in);
  ReadSettingChanges(in, &share.defaults);
  share.defaults.value.ttl_ms = in->VarintUpTo(kTtlMsMax);
  if (const uint64_t number = in->VarintUpTo(share.typed ? kRedisDatabases : 0); number != 0) {
    share.defaults.value.redis_db = static_cast<int>(number - 1);
  }
  ReadSettingChanges(in, &share.home);
  share.home.value.site = SiteId(in->Fixed64());
  share.home.value.next = SiteId(in->Fixed64());
  share.home.value.only_writer = ReadMapFlag(in);
  if (!IsShareName(share.name)) in->Fail();
  return share;
}

// Reads a list of sites or of shared buckets. Fails `in` unless their ids ascend and none is 0.
template <class Entry>
std::vector<Entry> ReadMapEntries(ByteReader* in, size_t count_max, Entry (*read)(ByteReader*)) {
  std::vector<Entry> entries;
  for (size_t left = in->VarintUpTo(count_max); left > 0 && in->ok(); --left) {
    Entry entry = read(in);
    if (entry.id.value() <= (entries.empty() ? 0 : entries.back().id.value())) in->Fail();
    entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

void SiteMap::Write(ByteWriter* out) const {
  out->Varint(sites.size());
  for (const Site& site : sites) WriteSite(site, out);
  out->Varint(shares.size());
  for (const Share& share : shares) WriteShare(share, out);
}

SiteMap SiteMap::Read(ByteReader* in) {
  SiteMap map;
  map.sites = ReadMapEntries(in, kSiteEntriesMax, ReadSite);
  map.shares = ReadMapEntries(in, kShareEntriesMax, ReadShare);
  return map;
}

void SiteState::Write(ByteWriter* out) const {
  out->Fixed64(self.value());
  map.Write(out);
  out->Varint(paused.size());
  for (const SiteId site : paused) out->Fixed64(site.value());
  out->Varint(displaced.size());
  for (const BucketId bucket : displaced) out->Varint(bucket.value());
  out->String(former_name);
  out->Varint(former_generation);
}

SiteState SiteState::Read(ByteReader* in) {
  SiteState state;
  state.self = SiteId(in->Fixed64());
  state.map = SiteMap::Read(in);
  state.paused.resize(in->VarintUpTo(kSiteEntriesMax));
  for (SiteId& site : state.paused) site = SiteId(in->Fixed64());
  state.displaced.resize(in->VarintUpTo(kBucketsMax));
  for (BucketId& bucket : state.displaced) bucket = BucketId(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX)));
  state.former_name = in->String();
  state.former_generation = ReadGeneration(in);
  const Site* const own = state.map.Find(state.self);
  if (state.is_site() ? own == nullptr || own->is_removed() : state.map != SiteMap()) in->Fail();
  return state;
}

}  // namespace henge
