#include "storage/backup/range_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr size_t kReadAheadBytesFirst = size_t{16} << 10;
constexpr size_t kReadAheadBytesMax = size_t{2} << 20;
constexpr size_t kDownloadBytesMax = size_t{8} << 20;

}  // namespace

RangeCache::RangeCache(ObjectStore& store, const Options& options)
    : store_(store),
      options_(options),
      read_ahead_max_(std::min(options.window_bytes / std::max<size_t>(options.windows, 1), kReadAheadBytesMax)) {}

size_t RangeCache::Add(std::string key, uint64_t bytes) {
  const uint64_t footer = bytes - std::min<uint64_t>(bytes, options_.footer_bytes);
  sources_.push_back({.key = std::move(key), .bytes = bytes, .tail = footer, .read_ahead = read_ahead_max_});
  return sources_.size() - 1;
}

absl::StatusOr<size_t> RangeCache::Read(size_t number, uint64_t offset, std::span<char> out) {
  HENGE_CHECK(number < sources_.size());
  Source& source = sources_[number];
  size_t got = 0;
  while (got < out.size() && offset + got < source.bytes) {
    const uint64_t at = offset + got;
    const auto found = source.ranges.upper_bound(at);
    if (found == source.ranges.end() || found->second->offset > at) {
      HENGE_RETURN_IF_ERROR(Fetch(source, at, out.size() - got));
      continue;
    }
    const RangeRef range = found->second;
    got += range->bytes.copy(out.data() + got, out.size() - got, at - range->offset);
    const bool is_spent = range->queue == &windows_ && offset + got == range->end();
    MoveToFront(range, is_spent ? spent_ : *range->queue);
    Evict();
  }
  return got;
}

absl::Status RangeCache::Fetch(Source& source, uint64_t offset, size_t bytes) {
  const auto next = source.ranges.upper_bound(offset);
  const uint64_t gap_begin = next == source.ranges.begin() ? 0 : std::prev(next)->first;
  const uint64_t gap_end = next == source.ranges.end() ? source.bytes : next->second->offset;
  const uint64_t footer = source.bytes - std::min<uint64_t>(source.bytes, options_.footer_bytes);
  if (offset >= footer) return Download(source, std::max(footer, gap_begin), gap_end, ends_);
  uint64_t end = std::min(gap_end, offset < source.tail ? source.tail : footer);
  if (offset < options_.header_bytes) {
    return Download(source, gap_begin, std::min<uint64_t>(end, options_.header_bytes), ends_);
  }
  // A read before the end of the last download resets the read-ahead size. Either the object isn't read in order, or
  // the bytes that were read ahead have been evicted.
  source.read_ahead =
      std::min(offset < source.last_end ? kReadAheadBytesFirst : 2 * source.read_ahead, read_ahead_max_);
  end = std::min<uint64_t>(end, offset + std::clamp(bytes, source.read_ahead, kDownloadBytesMax));
  source.last_end = end;
  if (end == source.tail) source.tail = offset;
  if (end <= offset + bytes) return Download(source, offset, end, spent_);
  if (source.window.has_value()) MoveToFront(*source.window, spent_);
  return Download(source, offset, end, windows_);
}

absl::Status RangeCache::Download(Source& source, uint64_t begin, uint64_t end, Queue& queue) {
  HENGE_ASSIGN_OR_RETURN(std::string bytes, store_.GetRange(source.key, begin, end - begin));
  if (bytes.size() < end - begin) source.bytes = std::min<uint64_t>(source.bytes, begin + bytes.size());
  if (bytes.empty()) return absl::OkStatus();
  bytes.shrink_to_fit();
  queue.bytes += bytes.size();
  const auto range = queue.ranges.insert(queue.ranges.begin(), {&source, &queue, begin, std::move(bytes)});
  source.ranges.emplace(range->end(), range);
  if (&queue == &windows_) source.window = range;
  return absl::OkStatus();
}

void RangeCache::MoveToFront(RangeRef range, Queue& queue) {
  if (range->queue == &windows_ && &queue != &windows_) range->source->window.reset();
  range->queue->bytes -= range->bytes.size();
  queue.ranges.splice(queue.ranges.begin(), range->queue->ranges, range);
  queue.bytes += range->bytes.size();
  range->queue = &queue;
}

void RangeCache::Evict() {
  // If the read-ahead ranges (windows) exceed their capacity, treat the oldest as already read. A scan may leave a
  // table early, and that table's window would otherwise stay forever.
  while (windows_.bytes > options_.window_bytes) MoveToFront(std::prev(windows_.ranges.end()), spent_);
  while (spent_.bytes + windows_.bytes > options_.spent_bytes + options_.window_bytes) {
    HENGE_CHECK(!spent_.ranges.empty());
    const Range& oldest = spent_.ranges.back();
    oldest.source->ranges.erase(oldest.end());
    spent_.bytes -= oldest.bytes.size();
    spent_.ranges.pop_back();
  }
}

}  // namespace henge
