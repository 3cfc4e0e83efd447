// The figures that components keep for operators: counters, gauges and histograms.
//
// A component declares each figure once, as a member of a struct that derives from FigureSet:
//
//   struct ScrubFigures : FigureSet {
//     Counter passes{this, "henge_scrub_passes_total", "Passes over all records."};
//   };
//
// The component owns the struct, and the node reads all figures of it (Shard::Figures): a new one appears in
// `henge status -o json` by itself. One thread changes a figure, at the price of a plain addition; any thread reads it.
// A set is a value: a copy keeps the numbers of its moment.
//
// Names follow Prometheus: henge_, the thing, its base unit, and _total for a counter. A label's values come from a
// short list, such as the members; never from keys or clients.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace henge {

// A kGaugeMax gauge is the greatest of its parts; all other figures are sums.
enum class FigureKind : uint8_t { kCounter, kGauge, kGaugeMax, kHistogram };

struct FigureLabel {
  std::string name;
  std::string value;
};

struct FigureInfo {
  FigureKind kind;
  const char* name;
  const char* help;   // of a name with several labels: only the first has it
  FigureLabel label;  // an empty name: none
  // For a histogram: Prometheus shows its bounds and its sum divided by this.
  double scale = 1e6;
};

// A number that one thread changes and any thread reads.
class FigureCell {
 public:
  FigureCell() = default;
  FigureCell(const FigureCell& other) : value_(other.Get()) {}
  FigureCell& operator=(const FigureCell& other) {
    Set(other.Get());
    return *this;
  }

  uint64_t Get() const { return value_.load(std::memory_order_relaxed); }
  void Set(uint64_t value) { value_.store(value, std::memory_order_relaxed); }
  void Add(uint64_t more) { Set(Get() + more); }
  void AddShared(uint64_t more) { value_.fetch_add(more, std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

class FigureSet {
 public:
  FigureSet() = default;
  // Adds the numbers of a set of the same type.
  void Add(const FigureSet& other);

  // Called by each figure of the set, with its `count` cells.
  void Declare(FigureInfo info, const FigureCell* cells, size_t count = 1);

 protected:
  // Only whole structs are copied: the places below are those of their members.
  FigureSet(const FigureSet&) = default;
  FigureSet& operator=(const FigureSet&) = default;

 private:
  friend class FigureList;
  struct Declared {
    FigureInfo info;
    ptrdiff_t place;  // of the first cell, in bytes from the set's begin
    size_t count;
  };

  std::span<const FigureCell> CellsOf(const Declared& figure) const;

  std::vector<Declared> declared_;
};

class Counter {
 public:
  Counter(FigureSet* set, const char* name, const char* help, FigureLabel label = {}) {
    set->Declare({FigureKind::kCounter, name, help, std::move(label)}, &cell_);
  }
  operator uint64_t() const { return cell_.Get(); }  // NOLINT(google-explicit-constructor): reads like a number
  Counter& operator++() { return *this += 1; }
  Counter& operator+=(uint64_t more) {
    cell_.Add(more);
    return *this;
  }

 protected:
  FigureCell cell_;
};

// For the few places where several threads count.
class SharedCounter : public Counter {
 public:
  using Counter::Counter;
  SharedCounter& operator++() { return *this += 1; }
  SharedCounter& operator+=(uint64_t more) {
    cell_.AddShared(more);
    return *this;
  }
};

class Gauge {
 public:
  Gauge(FigureSet* set, const char* name, const char* help, FigureKind kind = FigureKind::kGauge) {
    set->Declare({kind, name, help, {}}, &cell_);
  }
  Gauge(FigureSet* set, const char* name, const char* help, FigureLabel label, FigureKind kind = FigureKind::kGauge) {
    set->Declare({kind, name, help, std::move(label)}, &cell_);
  }
  operator uint64_t() const { return cell_.Get(); }  // NOLINT(google-explicit-constructor): reads like a number
  Gauge& operator=(uint64_t value) {
    cell_.Set(value);
    return *this;
  }

 private:
  FigureCell cell_;
};

// How long something takes.
class Histogram {
 public:
  // The upper bounds of all buckets but the last, in microseconds; of a CountHistogram in hundredths. A request may
  // take an hour, and a compaction of a large store many.
  static constexpr std::array<uint64_t, 23> kBounds = {
      100,        250,        500,         1000,        2500,          5000,           10'000,        25'000,
      50'000,     100'000,    250'000,     500'000,     1'000'000,     2'500'000,      5'000'000,     10'000'000,
      30'000'000, 60'000'000, 300'000'000, 900'000'000, 3'600'000'000, 21'600'000'000, 86'400'000'000};

  Histogram(FigureSet* set, const char* name, const char* help, FigureLabel label = {})
      : Histogram(set, FigureInfo{FigureKind::kHistogram, name, help, std::move(label)}, kBounds.size()) {}
  void Observe(Duration duration);

 protected:
  // Uses the first `bounds` of kBounds.
  Histogram(FigureSet* set, FigureInfo info, size_t bounds) : bounds_(bounds) {
    set->Declare(std::move(info), cells_.data(), bounds + 2);
  }
  void Count(uint64_t scaled);

 private:
  size_t bounds_;
  std::array<FigureCell, kBounds.size() + 2> cells_;  // a count for each bucket, then the sum, scaled as the bounds
};

// A histogram of numbers instead of durations.
class CountHistogram : private Histogram {
 public:
  CountHistogram(FigureSet* set, const char* name, const char* help)
      : Histogram(set, FigureInfo{FigureKind::kHistogram, name, help, {}, kScale}, kBoundsUsed) {}
  void Observe(uint64_t count) { Count(count * kScale); }

 private:
  static constexpr uint64_t kScale = 100;
  static constexpr size_t kBoundsUsed = 16;  // up to 100,000
};

// The numbers of many sets at one moment. Figures with the same name and label are one.
class FigureList {
 public:
  struct Reading {
    FigureInfo info;
    std::vector<uint64_t> values;  // one; of a histogram as in its cells
  };

  void Add(const FigureSet& set);
  void Add(const FigureList& other);

  const std::vector<Reading>& readings() const { return readings_; }
  // The sum of the counters or gauges of this name, of those with this value of their label if it isn't empty.
  uint64_t Of(std::string_view name, std::string_view label = "") const;

 private:
  void Add(const FigureInfo& info, std::vector<uint64_t> values);

  std::vector<Reading> readings_;
};

}  // namespace henge
