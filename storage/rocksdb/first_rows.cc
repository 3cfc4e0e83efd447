#include "storage/rocksdb/first_rows.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "storage/rocksdb/database/range_reader.h"

namespace henge {
namespace {

// These limit the rows that one visit to a sorted run adds to the result: kSharesPerVisit times the result's row limit
// divided by the number of runs, but at least kRowsPerVisitMin. Without a limit, the first runs would fill the result
// with keys that later runs displace. Few runs need a second visit.
constexpr size_t kSharesPerVisit = 3;
constexpr size_t kRowsPerVisitMin = 4;

class RowPicker {
 public:
  RowPicker(rocksdb::DB& db, const RecordRange& range, size_t bytes_max)
      : open_(range), bytes_max_(bytes_max), best_(Order{range.reverse}) {
    rocksdb::ReadOptions options;
    options.iterate_lower_bound = &lower_slice_;
    options.iterate_upper_bound = &upper_slice_;
    at_ = OpenIterator(db, options);
  }

  // Adds up to `rows_max` rows with the key prefix `run` to the result. `after` is the last key that the previous call
  // took from this run, or empty. Returns the last key taken if the run may have more rows for the result, and ""
  // otherwise.
  std::string Visit(const std::string& run, std::string_view after, size_t rows_max) {
    if (!after.empty() && !open_.Contains(after)) return {};
    Seek(run, after);
    for (size_t taken = 1; at_->Valid(); ++taken) {
      const std::string_view stored = at_->key().ToStringView();
      const std::string_view key = stored.substr(run.size());
      if (!open_.Contains(key)) break;
      Take(key, {std::string(stored), at_->value().ToString()});
      if (!open_.Contains(key)) break;
      if (taken == rows_max) return std::string(key);
      if (open_.reverse) {
        at_->Prev();
      } else {
        at_->Next();
      }
    }
    return {};
  }

  rocksdb::Status status() const { return at_->status(); }

  FirstRows Finish() && {
    FirstRows first;
    first.done = !has_more_;
    if (!best_.empty()) first.last = best_.rbegin()->first;
    first.rows.reserve(best_.size());
    for (auto& [key, rows] : best_) std::ranges::move(rows, std::back_inserter(first.rows));
    return first;
  }

 private:
  using Rows = absl::InlinedVector<FirstRows::Row, 1>;
  struct Order {
    bool reverse;
    bool operator()(const std::string& a, const std::string& b) const { return reverse ? b < a : a < b; }
  };

  static size_t BytesOf(const FirstRows::Row& row) { return row.key.size() + row.value.size(); }

  // One iterator serves all runs: RocksDB reads its bounds through pointers, and allows them to change before a seek.
  void Seek(const std::string& run, std::string_view after) {
    lower_.assign(run).append(open_.start);
    upper_.assign(run).append(open_.end);
    if (!after.empty() && open_.reverse) upper_.assign(run).append(after);
    if (!after.empty() && !open_.reverse) lower_.assign(run).append(after).push_back('\0');
    lower_slice_ = lower_;
    upper_slice_ = upper_;
    if (open_.reverse) {
      at_->SeekForPrev(upper_);
    } else {
      at_->Seek(lower_);
    }
  }

  void Take(std::string_view key, FirstRows::Row row) {
    bytes_ += BytesOf(row);
    best_[std::string(key)].push_back(std::move(row));
    while (best_.size() > 1) {
      const auto last = std::prev(best_.end());
      size_t last_bytes = 0;
      for (const FirstRows::Row& one : last->second) last_bytes += BytesOf(one);
      if (best_.size() <= open_.limit && bytes_ - last_bytes < bytes_max_) return;
      if (open_.reverse) {
        open_.start.assign(last->first).push_back('\0');
      } else {
        open_.end = last->first;
      }
      has_more_ = true;
      bytes_ -= last_bytes;
      best_.erase(last);
    }
  }

  RecordRange open_;  // The range of keys that may still enter the result.
  const size_t bytes_max_;
  std::map<std::string, Rows, Order> best_;
  size_t bytes_ = 0;  // The size of all rows in `best_`.
  bool has_more_ = false;
  std::string lower_;
  std::string upper_;
  rocksdb::Slice lower_slice_;
  rocksdb::Slice upper_slice_;
  std::unique_ptr<rocksdb::Iterator> at_;  // Declared last, because it points to the bounds above.
};

}  // namespace

FirstRows ReadFirstRows(rocksdb::DB& db, std::span<const std::string> runs, const RecordRange& range,
                        size_t bytes_max) {
  if (runs.empty() || range.start >= range.end) return {.done = true};
  const size_t rows_max = std::max(kRowsPerVisitMin, kSharesPerVisit * range.limit / runs.size());
  RowPicker picker(db, range, bytes_max);
  // Each run that still needs a visit, with the key after which the visit continues.
  std::vector<std::pair<const std::string*, std::string>> visits;
  visits.reserve(runs.size());
  for (const std::string& run : runs) visits.emplace_back(&run, "");
  while (!visits.empty()) {
    for (auto& [run, after] : visits) {
      after = picker.Visit(*run, after, rows_max);
      if (!picker.status().ok()) return {.status = picker.status()};
    }
    std::erase_if(visits, [](const auto& visit) { return visit.second.empty(); });
  }
  return std::move(picker).Finish();
}

}  // namespace henge
