#include "sites/model/patches.h"

#include <algorithm>
#include <array>

#include "core/base/hash.h"

namespace henge {
namespace {

constexpr size_t kPatchChunkBytesMin = 32;

// The numbers of a gear hash, by SplitMix64. They are part of the format.
constexpr std::array<uint64_t, 256> kPatchGears = [] {
  std::array<uint64_t, 256> gears = {};
  uint64_t state = 0;
  for (uint64_t& gear : gears) {
    state += 0x9e3779b97f4a7c15;
    gear = (state ^ (state >> 30)) * 0xbf58476d1ce4e5b9;
    gear = (gear ^ (gear >> 27)) * 0x94d049bb133111eb;
    gear ^= gear >> 31;
  }
  return gears;
}();

struct PatchPiece {
  uint64_t hash = 0;  // of a chunk; 0: the bytes follow
  std::string bytes = {};
  static auto Fields(auto& m) { return std::tie(m.hash, m.bytes); }
};

// A chunk ends at the first low hash. A sparse bitmap or a pattern may have none, and then the lowest one counts.
size_t LengthOfFirstChunk(std::string_view bytes, size_t chunk_bytes) {
  constexpr size_t kWindowBytes = 64;
  const size_t shortest = chunk_bytes / 4;
  const size_t end = std::min(bytes.size(), 4 * chunk_bytes);
  const uint64_t boundary = UINT64_MAX / chunk_bytes;
  uint64_t rolling = 0;
  uint64_t lowest = UINT64_MAX;
  size_t length = end;
  for (size_t i = shortest - std::min(shortest, kWindowBytes); i < end; ++i) {
    rolling = (rolling << 1) + kPatchGears[static_cast<uint8_t>(bytes[i])];
    if (rolling > lowest || i < shortest) continue;
    if (rolling < boundary) return i + 1;
    lowest = rolling;
    length = i + 1;
  }
  return end == bytes.size() ? end : length;
}

uint64_t PatchDigest(std::string_view object) { return Hash64(object) | 1; }

}  // namespace

uint64_t HashOfName(const SharedRecord& record) {
  return Hash64(record.key, record.share.value() + (record.is_page ? 1 : 0));
}

std::vector<RecordChunk> ChunksOf(const SharedRecord& record, size_t chunk_bytes) {
  const uint64_t name = HashOfName(record);
  std::vector<RecordChunk> chunks;
  for (std::string_view rest = record.object; !rest.empty();) {
    const std::string_view bytes = rest.substr(0, LengthOfFirstChunk(rest, std::max(chunk_bytes, kPatchChunkBytesMin)));
    chunks.push_back({Hash64(bytes, name) | 1, bytes});
    rest.remove_prefix(bytes.size());
  }
  return chunks;
}

SharedRecord OutlineOf(const SharedRecord& record, std::span<const RecordChunk> chunks) {
  SharedRecord outline{record.share, record.is_page, record.key};
  ByteWriter out(&outline.object);
  for (const RecordChunk& chunk : chunks) out.Fixed64(chunk.hash);
  return outline;
}

SharedRecord PatchOf(const SharedRecord& record, std::span<const RecordChunk> chunks,
                     const std::unordered_set<uint64_t>& known) {
  const auto is_known = [&known](const RecordChunk& chunk) { return known.contains(chunk.hash); };
  if (std::ranges::none_of(chunks, is_known)) return record;
  std::vector<PatchPiece> pieces;
  for (const RecordChunk& chunk : chunks) {
    pieces.push_back(is_known(chunk) ? PatchPiece{chunk.hash} : PatchPiece{0, std::string(chunk.bytes)});
  }
  return {record.share, record.is_page, record.key, EncodeFields(pieces), PatchDigest(record.object)};
}

KnownChunks::KnownChunks(std::span<const SharedRecord> records, size_t chunk_bytes) {
  for (const SharedRecord& record : records) {
    for (const RecordChunk& chunk : ChunksOf(record, chunk_bytes)) chunks_.try_emplace(chunk.hash, chunk.bytes);
  }
}

std::vector<uint32_t> KnownChunks::Find(std::span<const SharedRecord> outlines) const {
  std::vector<uint32_t> known;
  uint32_t number = 0;
  for (const SharedRecord& outline : outlines) {
    for (ByteReader in(outline.object); in.remaining() >= sizeof(uint64_t); ++number) {
      if (chunks_.contains(in.Fixed64())) known.push_back(number);
    }
  }
  return known;
}

std::optional<std::string> KnownChunks::Rebuild(const SharedRecord& patch, size_t bytes_max) const {
  const auto pieces = DecodeFields<std::vector<PatchPiece>>(patch.object);
  if (!pieces.has_value()) return std::nullopt;
  std::string object;
  for (const PatchPiece& piece : *pieces) {
    const auto chunk = chunks_.find(piece.hash);
    object += chunk == chunks_.end() ? std::string_view(piece.bytes) : chunk->second;
    if (object.size() > bytes_max) return std::nullopt;
  }
  if (PatchDigest(object) != patch.digest) return std::nullopt;
  return object;
}

}  // namespace henge
